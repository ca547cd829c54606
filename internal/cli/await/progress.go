package await

import (
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// followRecipe shows why a Recipe is not ready. reason is the result of [recipeProgress].
func (f *waitReporter) followRecipe(ctx context.Context, subject string, r *radapp.Recipe, reason string) {
	if reason != unseen && hasReason(r, radapp.ReasonWaitingForApproval) {
		f.stop()
		f.factory.Term.ReportApproval(subject + ": " + reason)
		return
	}
	if reason != unseen && hasReason(r, radapp.ReasonProvisioning) {
		reason = beingProvisioned
	}
	operation := ""
	if op := r.Status.Operation; op != nil {
		operation = client.OperationName(op.ResumeToken)
	}
	f.follow(ctx, subject, reason, operation)
}

// hasReason reports whether the Ready condition of a Recipe has a reason.
func hasReason(r *radapp.Recipe, reason string) bool {
	ready := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionReady)
	return ready != nil && ready.Reason == reason
}

// followWorkload shows why a workload is not ready. While it is held for a Recipe, that is what the Recipe waits for.
func (f *waitReporter) followWorkload(
	ctx context.Context, k *cmdutil.KubernetesFlags, subject string, w *workload.Workload, reason string,
) {
	blockers := w.Assess().Blockers
	if len(blockers) == 0 {
		f.follow(ctx, subject, reason, "")
		return
	}
	key := blockers[0].Key(w.GetNamespace())
	if _, err := readRecipe(ctx, k, key); err != nil {
		f.follow(ctx, subject, reason, "")
		return
	}

	subject += " needs Recipe " + key.Name
	if subject == f.subject {
		return
	}
	f.stop()
	f.subject = subject
	recipes, _ := recipesIn(k, key.Namespace) // It has just been used.
	log := waitReporter{factory: f.factory}
	f.cancel = ui.Background(ctx, func(ctx context.Context) {
		defer log.stop()
		// The wait for the workload goes on without this one.
		_ = setup.WatchObject(ctx, recipes, key.Name, func(_ watch.EventType, u *unstructured.Unstructured) (bool, error) {
			r := new(radapp.Recipe)
			if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, r); err != nil {
				return false, err
			}
			switch done, reason, err := recipeProgress(r); {
			case err != nil:
				log.follow(ctx, subject, err.Error(), "")
			case !done:
				log.followRecipe(ctx, subject, r, reason)
			}
			return false, nil
		})
	})
}

// followHealth shows why an application or a workload is not ready. reason is the result of [judge].
func (f *waitReporter) followHealth(ctx context.Context, api *client.Client, subject string, list arm.HealthList, reason string) {
	m, found := awaitedMember(list)
	if !found {
		f.follow(ctx, subject, clause(reason), "")
		return
	}

	state, operation := clause(m.Reason), ""
	if m.Layer == arm.LayerResource {
		if id, err := core.ParseID(m.ID); err == nil {
			operation = liveOperation(ctx, api, id)
		}
	}
	if operation != "" {
		state = beingProvisioned
	}
	f.follow(ctx, subject+": "+ui.KindOf(m.Type, m.Owner)+" "+m.Name, state, operation)
}

// awaitedMember returns a member that is on its way. A resource comes first, because workloads are held for it.
func awaitedMember(list arm.HealthList) (arm.MemberHealth, bool) {
	for _, report := range list.Value {
		for _, layer := range []string{arm.LayerResource, arm.LayerWorkload} {
			i := slices.IndexFunc(report.Members, func(m arm.MemberHealth) bool { return m.Layer == layer && m.Health == arm.HealthProgressing })
			if i >= 0 && report.Health == arm.HealthProgressing {
				return report.Members[i], true
			}
		}
	}
	return arm.MemberHealth{}, false
}

// clause turns a sentence of the server into the end of a line.
func clause(sentence string) string {
	sentence = strings.TrimSuffix(sentence, ".")
	if strings.HasPrefix(sentence, "It") {
		return "i" + sentence[1:]
	}
	return sentence
}
