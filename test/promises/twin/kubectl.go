package twin

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	applyv1 "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func (r *run) kubectl(s *side, args ...string) verdict {
	args = slices.Concat(args, []string{"--namespace=" + s.namespace})
	out, err := r.command(wait.Context(r.t), proctest.Program(r.t, "kubectl"), args...).CombinedOutput()

	message := strings.TrimSpace(string(out))
	r.record("kubectl %s\n#   %s", strings.Join(args, " "), message)
	return verdict{succeeded: err == nil, message: message}
}

// editTemplate changes the pod templates with kubectl. If that is refused for want of the controller or its webhook, the team
// bypasses the hold.
func (r *run) editTemplate(args func(*side) []string) {
	time.Sleep(time.Second) // Kubernetes records writes by the second, and kubectl refuses two restarts within one.
	if before := r.look(r.radial); r.day.ControllerDown && !before.Held {
		r.heldByHand = before.Replicas > 0 && !before.Template.Crashes()
	}

	r.mustSucceed(r.twin, r.kubectl(r.twin, args(r.twin)...))
	result := r.kubectl(r.radial, args(r.radial)...)
	if !result.succeeded && r.needsLabel() {
		r.bypass("")
		result = r.kubectl(r.radial, args(r.radial)...)
	}
	r.mustSucceed(r.radial, result)
}

// scale also bypasses a hold of which the manual says that it does not scale from zero without the controller.
func (r *run) scale(step Step) {
	if r.day.Excuse() != "" && !r.heldByHand && r.look(r.radial).Replicas == 0 {
		r.bypass(step)
	}

	for _, s := range r.sides() {
		r.mustSucceed(s, r.kubectl(s, "scale", r.values.web(), "--replicas="+step.argument()))
	}
}

func (r *run) restart(Step) {
	r.editTemplate(func(*side) []string { return []string{"rollout", "restart", r.values.web()} })
}

// hotfix is kubectl set image, together with the annotation that makes the simulated node run that image.
func (r *run) hotfix(Step) {
	r.edited = true
	patch := fmt.Sprintf(`--patch={"spec": {"template": {"metadata": {"annotations": {"fakenode/fate": null}}, `+
		`"spec": {"containers": [{"name": "web", "image": %q}]}}}}`, r.newImage("hotfix"))
	r.editTemplate(func(*side) []string { return []string{"patch", r.values.web(), patch} })
}

// undo names the revision, because new connection data makes revisions that the twin does not have.
func (r *run) undo(Step) {
	current := r.look(r.twin).Template.Image
	images := slices.DeleteFunc(slices.Clone(r.goodImages), func(image string) bool { return image == current })
	if len(images) == 0 || r.day.ExcuseForUndo() != "" || r.values.kind != "Deployment" {
		return
	}

	r.edited = true
	r.editTemplate(func(s *side) []string {
		sets, err := r.Admin.AppsV1().ReplicaSets(s.namespace).List(r.t.Context(), metav1.ListOptions{})
		r.must(err)

		revision := 0
		for _, set := range sets.Items {
			if set.Spec.Template.Spec.Containers[0].Image == images[len(images)-1] {
				revision = max(revision, number(set.Annotations["deployment.kubernetes.io/revision"]))
			}
		}
		return []string{"rollout", "undo", r.values.web(), fmt.Sprint("--to-revision=", revision)}
	})
}

func (r *run) needsLabel() bool { return r.day.ControllerDown || r.down["webhook"] }

// endBypass is the manual's step after an outage, for a label that no change has used up.
func (r *run) endBypass() {
	if r.labeled && !r.needsLabel() {
		r.mustSucceed(r.radial, r.kubectl(r.radial, "label", r.values.web(), "radapp.io/bypass-hold-"))
		r.labeled = false
	}
}

func (r *run) bypass(Step) {
	if !r.needsLabel() {
		return
	}

	r.mustSucceed(r.radial, r.kubectl(r.radial, "label", r.values.web(), "radapp.io/bypass-hold=true", "--overwrite"))
	r.day.Bypassed()
	r.labeled = true
	r.heldByHand = false
}

func (r *run) rotate(Step) {
	r.day.Password = fmt.Sprintf("password-%03d", len(r.steps))
	for _, s := range r.sides() {
		secret := applyv1.Secret("cache", s.namespace).WithData(map[string][]byte{"password": []byte(r.day.Password)})
		_, err := r.Admin.CoreV1().Secrets(s.namespace).Apply(r.t.Context(), secret, metav1.ApplyOptions{FieldManager: "team"})
		r.must(err)
	}
}

// crashPods checks that the status follows the pods.
func (r *run) crashPods(Step) {
	for _, s := range r.sides() {
		var crashed []corev1.Pod
		r.eventually(func() error {
			ready := slices.DeleteFunc(r.pods(s, "app=web"), func(p corev1.Pod) bool { return !isReady(p) })
			if len(ready) == 0 {
				return asError(r.day.CheckStatus(r.look(s)))
			}

			r.simulate(s, ready, "crash")
			crashed = append(crashed, ready...)
			return fmt.Errorf("%d pods do not crash", len(ready))
		})
		r.simulate(s, crashed, "")
	}
}

// simulate tells the simulated node how pods behave from now on.
func (r *run) simulate(s *side, pods []corev1.Pod, behaviour string) {
	patch := fmt.Appendf(nil, `{"metadata": {"annotations": {"fakenode/fate": %q}}}`, behaviour)
	for _, p := range pods {
		_, err := r.Admin.CoreV1().Pods(s.namespace).Patch(r.t.Context(), p.Name, types.MergePatchType, patch, metav1.PatchOptions{})
		r.must(client.IgnoreNotFound(err))
	}
}
