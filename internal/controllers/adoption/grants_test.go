package adoption

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/core/workload"
)

func TestRolloutWaitsForEveryRoleThatItsConnectionsNeed(t *testing.T) {
	source := core.GroupID("g").Resource("A.B/c", "files")
	has := func(account, source, role, scope string) *arm.WorkloadIdentity {
		return &arm.WorkloadIdentity{
			ServiceAccount: account, Grants: []arm.ConnectionGrant{{Connection: "c", Source: source, Role: role, Scope: scope}},
		}
	}
	stated := []arm.Grant{{Kind: arm.GrantAzure, Role: "Reader", Scope: "/new"}}
	for name, c := range map[string]struct {
		iam      string
		stated   []arm.Grant
		identity *arm.WorkloadIdentity
		want     string
	}{
		"nothing is needed":         {"", nil, nil, ""},
		"declined":                  {"None", stated, nil, ""},
		"no identity yet":           {"", stated, nil, "a cloud identity for ServiceAccount web"},
		"granted":                   {"", stated, has("web", source.String(), "reader", "/NEW"), ""},
		"for another account":       {"", stated, has("old", source.String(), "Reader", "/new"), "a cloud identity for"},
		"on a replaced resource":    {"", stated, has("web", source.String(), "Reader", "/old"), "the role 'Reader' on /new for connection c"},
		"for an earlier Recipe":     {"Reader", nil, has("web", "/earlier", "Reader", "/old"), "the role 'Reader' for connection c"},
		"one of two roles":          {"Reader, Owner,", nil, has("web", source.String(), "Reader", "/any"), "the role 'Owner' for"},
		"another than the recipe's": {"Owner", stated, has("web", source.String(), "Owner", "/new"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			in := workload.ParseIntent(map[string]string{radapp.AnnotationConnection + "c": "files", radapp.AnnotationIAM + "c": c.iam})
			needs := needsOf(in, []recipeView{{Connection: in.Connections[0], id: source}}, map[string][]arm.Grant{"c": c.stated})
			if got := missingFrom(c.identity, "web", needs); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
				t.Errorf("missing %q, want %q", got, c.want)
			}
		})
	}
}

func TestServiceAccountIsNotTakenFromAnotherIdentity(t *testing.T) {
	bound := map[string]string{identity.AzureClientID: "x", radapp.AnnotationIdentityOf: "Deployment/other"}
	optedOut := &appsv1.Deployment{}
	optedOut.Spec.Template.Labels = map[string]string{identity.AzureLabel: "false"}
	for name, c := range map[string]struct {
		workload           client.Object
		annotations        map[string]string
		holder, kind, want string
	}{
		"unbound":                {&appsv1.Deployment{}, nil, "", arm.GrantAzure, ""},
		"bound by its user":      {&appsv1.Deployment{}, map[string]string{identity.AzureClientID: "x"}, "", arm.GrantAzure, "another identity"},
		"shared":                 {&appsv1.Deployment{}, bound, "Deployment other", arm.GrantAzure, ""},
		"shared with a Job":      {&batchv1.Job{}, bound, "Deployment other", arm.GrantAzure, "of its own"},
		"shared with a provider": {&appsv1.Deployment{}, bound, "Deployment other", arm.GrantProvider, "of its own"},
		"a role of its user": {
			&appsv1.Deployment{}, map[string]string{"eks.amazonaws.com/role-arn": "x"}, "", identity.GrantRecipe, "another identity",
		},
		"bound in another cloud": {&appsv1.Deployment{}, bound, "Deployment other", identity.GrantRecipe, "of its own"},
		"its holder is gone":     {&batchv1.Job{}, bound, "", arm.GrantAzure, ""},
		"the label is false":     {optedOut, nil, "", arm.GrantAzure, "remove its label"},
	} {
		t.Run(name, func(t *testing.T) {
			account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "web", Annotations: c.annotations}}
			if got := accountProblem(observe(c.workload), account, c.holder, c.kind); !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
