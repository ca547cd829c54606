package installation

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/core/workload"
)

// kindRule has the fields of the rules of a role, an admission policy and a webhook.
type kindRule struct{ APIGroups, Resources, Verbs, Operations []string }

// rulesOf returns the rules of the objects with a name in a file.
func rulesOf(t *testing.T, files fs.FS, file, name string) (all []kindRule) {
	t.Helper()
	raw, err := fs.ReadFile(files, file)
	if err != nil {
		t.Fatal(err)
	}
	for document := range strings.SplitSeq(string(raw), "\n---\n") {
		var o struct {
			Metadata struct{ Name string }
			Rules    []kindRule
			Webhooks []struct{ Rules []kindRule }
			Spec     struct {
				MatchConstraints struct{ ResourceRules []kindRule }
			}
		}
		if err := yaml.Unmarshal([]byte(document), &o); err != nil {
			t.Fatal(err)
		}
		if o.Metadata.Name == name {
			all = slices.Concat(all, o.Rules, o.Spec.MatchConstraints.ResourceRules)
			for _, webhook := range o.Webhooks {
				all = append(all, webhook.Rules...)
			}
		}
	}
	return all
}

func TestAdmissionRulesAndRolesCoverEveryKindOfWorkload(t *testing.T) {
	immutable := func(k *workload.Kind) bool { return k.Runs == workload.ToCompletion }
	for _, c := range []struct {
		files            fs.FS
		file, name, want string
		// only selects the kinds. Nil selects all.
		only func(*workload.Kind) bool
	}{
		{Files, "holding.yaml", "holding.radapp.io", "CREATE UPDATE", nil},
		{Files, "holding.yaml", "giving-way.radapp.io", "UPDATE", func(k *workload.Kind) bool { return !immutable(k) }},
		{Files, "holding.yaml", "bypass-hold.radapp.io", "UPDATE", func(k *workload.Kind) bool { return !immutable(k) }},
		{Files, "holding.yaml", "opting-out.radapp.io", "UPDATE", func(k *workload.Kind) bool { return k.Runs == workload.Continuously }},
		{Files, "holding.yaml", "job-connections.radapp.io", "CREATE UPDATE", immutable},
		{WebhookFiles, "webhook/configuration.yaml", "holding.radapp.io", "CREATE UPDATE", nil},
		{Files, "controller.yaml", "radial-controller", "get list watch patch", nil},
		{Files, "server.yaml", "radial-server", "get list watch", nil},
		{MemberFiles, "member/calls.yaml", "radial-calls", "get list watch", nil},
	} {
		rules := rulesOf(t, c.files, c.file, c.name)
		for _, k := range workload.Kinds {
			for verb := range strings.FieldsSeq(c.want) {
				covered := slices.ContainsFunc(rules, func(r kindRule) bool {
					return slices.Contains(r.APIGroups, k.Group) && slices.Contains(r.Resources, k.Resource) &&
						slices.Contains(slices.Concat(r.Verbs, r.Operations), verb)
				})
				if want := c.only == nil || c.only(k); covered != want {
					t.Errorf("%s in %s covers %s of %s: %t, want %t", c.name, c.file, verb, k.Resource, covered, want)
				}
			}
		}
		for _, r := range rules {
			for _, resource := range r.Resources {
				if len(r.Operations) > 0 && workload.ParseKind(strings.TrimSuffix(resource, "/status")) == nil {
					t.Errorf("%s in %s admits %s, which are not workloads", c.name, c.file, resource)
				}
			}
		}
	}
}

func TestHoldingPolicySetsThePauseFieldOfEveryKind(t *testing.T) {
	raw, err := fs.ReadFile(Files, "holding.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range workload.Kinds {
		if path := "path: '/" + strings.Join(k.Pause, "/") + "'"; !strings.Contains(string(raw), path) {
			t.Errorf("holding.yaml has no patch with %s for a %s", path, k.Name)
		}
	}
}
