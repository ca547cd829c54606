//go:build integration && slow

package terraform

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/testenv/authoritytest"
	"github.com/radial-project/radial/internal/testenv/cloudauthtest"
)

// countedTokens issues assertions that differ.
type countedTokens struct {
	cloudauth.Tokens
	issued atomic.Int64
}

func (c *countedTokens) Assertion(context.Context) (string, error) {
	return fmt.Sprint("assertion-", c.issued.Add(1)), nil
}

// cloudModule returns a fixture whose module requires providers and runs a script. The providers are copies of random under
// these names, because only the names decide what a run gets.
func cloudModule(t *testing.T, settings, script string, providers ...string) *fixture {
	source := "terraform {\nrequired_providers {\n"
	for _, name := range providers {
		source += name + " = { source = \"hashicorp/" + name + "\" }\n"
	}
	f := newFixture(t, source+"}\n}\nresource \"terraform_data\" \"x\" {\nprovisioner \"local-exec\" {\n"+
		"command = <<EOT\nset -ex\n"+script+"\nEOT\n}\n}")
	const registry = "registry.opentofu.org/hashicorp"
	random, _ := filepath.Glob(filepath.Join(f.options.Mirror, registry, "random/*/*/terraform-provider-random*"))
	program, err := os.ReadFile(random[0])
	check(t, err)
	f.options.Mirror, f.options.RenewTokens = publicDir(t), 50*time.Millisecond
	for _, name := range providers {
		dir := filepath.Join(f.options.Mirror, registry, name, "1.0.0", filepath.Base(filepath.Dir(random[0])))
		check(t, os.MkdirAll(dir, 0o755))
		check(t, os.WriteFile(filepath.Join(dir, "terraform-provider-"+name), program, 0o755))
	}
	tokens := &countedTokens{}
	identity := func(c cloudauth.Credential) cloudauth.Identity {
		return cloudauth.Identity{Credential: c, Tokens: tokens}
	}
	granted := cloudauthtest.Programs{
		cloudauth.InAzure: identity(cloudauth.Credential{Cloud: cloudauth.InAzure, Kind: arm.CredentialWorkloadIdentity, ClientID: "client"}),
		cloudauth.InAWS:   identity(cloudauth.Credential{Cloud: cloudauth.InAWS, Kind: arm.CredentialAccessKey, AccessKeyID: "id", Key: "key"}),
		cloudauth.InGoogle: identity(
			cloudauth.Credential{Cloud: cloudauth.InGoogle, Kind: arm.CredentialWorkloadIdentityFederation, Provider: "pool"}),
	}
	environment := core.Resource{
		ID: core.GroupID("team").Resource("Applications.Core/environments", "test"), Properties: []byte(`{"recipeConfig":` + settings + `}`),
	}
	f.run.Execution.Authority = authoritytest.WithClouds(t, granted, &recipeconfig.Reader{}, environment, f.run.Scope, f.guard)
	return f
}

func TestProvidersGetRenewedTokensOnlyOfTheirOwnClouds(t *testing.T) {
	f := cloudModule(t, `{}`, `
test "$ARM_CLIENT_ID $ARM_USE_OIDC" = "client true"
curl --silent --noproxy '*' "$ARM_OIDC_REQUEST_URL" | grep -q '"value":"assertion-'
grep -q '"audience":"//iam.googleapis.com/pool"' "$GOOGLE_APPLICATION_CREDENTIALS"
file=$(sed 's/.*"file":"\([^"]*\)".*/\1/' "$GOOGLE_APPLICATION_CREDENTIALS")
first=$(cat "$file")
timeout 60 sh -c "while grep -qx $first $file; do sleep 0.05; done"
grep -q assertion- "$file"
test -z "$AWS_SECRET_ACCESS_KEY"`, "azapi", "google")
	f.apply()
	if got := fmt.Sprint(f.run.Execution.Authority.Record().Clouds); !strings.Contains(got, "pool") || strings.Contains(got, "aws") {
		t.Errorf("the record has %s, want the credentials of Azure and Google Cloud", got)
	}
}

func TestOwnKeysWinAndMetadataServicesNeedToBeAskedFor(t *testing.T) {
	f := cloudModule(t, `{"env":{"AWS_ACCESS_KEY_ID":"own","ARM_USE_MSI":"true"}}`, `
test "$AWS_ACCESS_KEY_ID $AWS_SECRET_ACCESS_KEY" = "own "
test "$AWS_EC2_METADATA_DISABLED $ARM_USE_MSI" = "true true"
echo "$GCE_METADATA_HOST" | grep -q ^127.0.0.1:`, "aws")
	f.apply()
}
