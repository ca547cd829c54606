package tfstate

import (
	"context"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/testenv/authoritytest"
	"github.com/radial-project/radial/internal/testenv/cloudauthtest"
)

// storageTokens has a token only for storage, unless it has an error.
type storageTokens struct {
	cloudauth.Tokens
	err error
}

func (s *storageTokens) AccessToken(_ context.Context, scope string) (string, error) {
	if !strings.Contains(scope, "storage") {
		return "", nil
	}
	return "granted", s.err
}

func TestBackendWithoutASecretUsesTheEnvironmentsIdentityWhileItIsGranted(t *testing.T) {
	for cloud, fields := range map[cloudauth.Cloud]string{
		cloudauth.InAzure: `"type":"azurerm","storageAccountName":"a","containerName":"c"`, cloudauth.InGoogle: `"type":"gcs","bucket":"b"`,
	} {
		f, service, tokens := newFixture(t), &objectService{azure: cloud == cloudauth.InAzure}, &storageTokens{}
		server := httptest.NewServer(service)
		defer server.Close()
		use := func(granted cloudauthtest.Programs, settings string) {
			environment := core.Resource{
				ID:         core.GroupID("g").Resource("Applications.Core/environments", "e"),
				Properties: []byte(`{"recipeConfig":{"terraform":{` + settings + `}}}`),
			}
			f.run.Execution.Authority = authoritytest.WithClouds(
				t, granted, &recipeconfig.Reader{}, environment, extension.Scope{}, extension.Unrestricted)
		}
		granted, backend := cloudauthtest.Programs{cloud: {Tokens: tokens}}, fmt.Sprintf(`"backend":{%s,"endpoint":%q}`, fields, server.URL)
		use(granted, backend)
		if f.apply(1); service.version == 0 {
			t.Fatalf("%s: the backend has no state: %s", cloud, f.log)
		}
		wantForbidden := func(when string) {
			if _, err := f.delete(); !core.IsCode(err, core.CodeForbidden) || strings.Contains(err.Error(), "reset-state") {
				t.Errorf("%s %s: got %v, want a refusal that keeps the state", cloud, when, err)
			}
		}
		tokens.err = core.Errorf(core.CodeForbidden, "expired")
		wantForbidden("when the cloud refuses the credential")
		tokens.err = nil
		use(nil, backend)
		wantForbidden("after a revocation")
		use(nil, "")
		wantForbidden("after a revocation and a change of the backend")
		use(granted, "")
		if _, err := f.delete(); err != nil || service.version != 0 {
			t.Errorf("%s: got %v, want the state deleted from the former backend", cloud, err)
		}
	}
}
