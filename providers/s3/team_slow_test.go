//go:build integration && slow

package s3

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// newUser returns the platform of a user without roles, as whom helm, kubectl and radial act.
func (p *platform) newUser(name string) *platform {
	user, kubeconfig := *p, filepath.Join(p.dir, name+".kubeconfig")
	user.env = append(slices.Clone(p.env), "RADIAL_CONTEXTS="+filepath.Join(p.dir, name+".contexts"))
	user.signIn(name)

	clustertest.WriteKubeconfig(p.t, kubeconfig, p.cluster.ConfigFor(p.t, ankkatest.Account{Namespace: "default", Name: name}))
	user.env = append(user.env, "KUBECONFIG="+kubeconfig)
	return &user
}

func TestMemberGetsABucketAndASecondTeamIsRefused(t *testing.T) {
	p := newPlatform(t)
	member, outsider := p.newUser("cyd"), p.newUser("dan")
	p.run("radial env create production")
	p.run("radial recipe register default -e production --resource-type Radius.Storage/objectStorage --template-path builtin:cloudbucket")
	p.run("radial team create billing -e production --member serviceAccount:default/dan")

	// Both ann and bob administer the cluster, the environment and the team's group, but only ann owns the project.
	p.run("radial group create production-shop")
	for _, user := range []string{"ann", "bob"} {
		p.run("radial role assign serviceAccount:default/" + user + " Owner -g default")
		p.run("radial role assign serviceAccount:default/" + user + " Owner -g production-shop")
	}
	const create = "radial team create shop -e production -n ankka-shop -a shop --member serviceAccount:default/cyd --context "
	p.expect(false, create+"bob --use-existing", "only an owner of project shop")
	p.run("ann organizations members add ann serviceAccount:default/bob")
	p.expect(false, create+"bob --use-existing", "only a member of organization ann")
	p.expect(false, create+"ann", "will read the Secrets")
	p.expect(true, create+"ann --use-existing --dry-run", "will read the Secrets")
	member.expect(false, "kubectl get secrets -n ankka-shop", "forbidden")
	p.expect(true, create+"root --use-existing", "will read the Secrets")

	take := func(step, refusal string) {
		t.Helper()
		outsider.expect(false, step, refusal)
		member.expect(true, step, "")
	}
	outsider.expect(false, "helm install album ./album -n ankka-shop", "forbidden")
	first := member.install("ankka-shop", "")
	if out := p.request(first, "--request", "PUT", "--data-binary", "meow"); out != "" {
		t.Fatalf("the pod cannot write: %s", out)
	}
	take("radial resource show photos", "does not exist")
	take("radial show photos", "does not exist")
	take("radial logs web -e production", "does not exist")
	take("radial run web -e production -- printenv "+keyVariable, "does not exist")
	take("radial drift check photos -e production --exit-code", "does not exist")
	take(`kubectl -n ankka-shop patch recipe photos --type merge -p {"spec":{"parameters":{"credentialGeneration":2}}}`, "forbidden")
	if rotated := p.podAfter("ankka-shop", first.name); rotated.env[keyVariable] == first.env[keyVariable] {
		t.Error("the new pod has the old key")
	}

	take("helm uninstall album -n ankka-shop --wait", "forbidden")
	if got := p.request(member.install("ankka-shop", "")); got != "meow" {
		t.Errorf("after another installation, the pod reads %q", got)
	}
}
