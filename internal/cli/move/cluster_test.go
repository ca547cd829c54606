package move

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic/fake"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

func TestWithdrawKeepsOnlyMovesThatHaveBegun(t *testing.T) {
	for _, c := range []struct{ status, reason, want string }{
		{"True", "Ready", ""},
		{"False", radapp.ReasonWaitingForApproval, "production"},
	} {
		recipe := &unstructured.Unstructured{Object: map[string]any{"status": map[string]any{
			"environment": environment("default").String(),
			"conditions":  []any{map[string]any{"type": radapp.ConditionReady, "status": c.status, "reason": c.reason}},
		}}}
		recipe.SetGroupVersionKind(radapp.GroupVersion.WithKind(KindRecipe))
		recipe.SetNamespace("shop")
		recipe.SetName("db")
		cluster := Cluster{Client: fake.NewSimpleDynamicClient(runtime.NewScheme(), recipe), Namespace: "shop"}
		o := Object{Kind: KindRecipe, Name: "db"}

		if err := cluster.Request(t.Context(), o, environment("production")); err != nil {
			t.Fatal(err)
		}
		if err := cluster.Withdraw(t.Context(), o, environment("production")); err != nil {
			t.Fatal(err)
		}

		after, err := cluster.objects(KindRecipe).Namespace("shop").Get(t.Context(), "db", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if got := after.GetAnnotations()[workload.AnnotationMoveTo]; got != c.want {
			t.Errorf("with the reason %s, the request is %q, want %q", c.reason, got, c.want)
		}
	}
}
