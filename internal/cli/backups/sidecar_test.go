package backups

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/cli/ui"
)

// followBesideSidecar follows a Job that never ends, and whose step store has ended with a code.
func followBesideSidecar(t *testing.T, code int) (log string, deleted bool, err error) {
	pod := fmt.Sprintf(`{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p", "namespace": "shop"},
		"spec": {"containers": [{"name": "store"}, {"name": "proxy"}]}, "status": {"phase": "Running", "containerStatuses": [
		{"name": "proxy", "state": {"running": {}}}, {"name": "store", "state": {"terminated": {"exitCode": %d}}}]}}`, code)
	deletions := make(chan struct{}, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch last := path.Base(r.URL.Path); {
		case r.Method == http.MethodDelete:
			deletions <- struct{}{}
			fmt.Fprint(w, `{"apiVersion": "v1", "kind": "Status", "status": "Success"}`)
		case last == "log":
			fmt.Fprint(w, "log of ", r.URL.Query().Get("container"))
		case last == "pods" && !r.URL.Query().Has("watch"):
			fmt.Fprintf(w, `{"apiVersion": "v1", "kind": "PodList", "items": [%s]}`, pod)
		default:
			if last == "pods" {
				fmt.Fprintf(w, `{"type": "MODIFIED", "object": %s}`, pod)
			}
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		}
	}))
	defer server.Close()

	config, output := &rest.Config{Host: server.URL}, &strings.Builder{}
	c := &Cluster{
		typed: kubernetes.NewForConfigOrDie(config), dynamic: dynamic.NewForConfigOrDie(config),
		term: &ui.Terminal{IOStreams: ui.IOStreams{Out: output, Err: output}},
	}
	job := newJob("shop", Server{}.pod(corev1.Container{Name: "dump"}, corev1.Container{Name: "store"}))
	job.Name, job.ResourceVersion = "backup", "1"
	log, err = c.Follow(t.Context(), job, "backing up")
	return log, len(deletions) > 0, err
}

func TestAJobEndsWithItsOwnContainersBesideASidecar(t *testing.T) {
	log, deleted, err := followBesideSidecar(t, 0)
	if err != nil {
		t.Fatal(err)
	}
	if log != "log of store" || !deleted {
		t.Errorf("got the log %q and deleted = %v, want that of the last step and a deletion", log, deleted)
	}

	if _, _, err := followBesideSidecar(t, 3); !strings.Contains(fmt.Sprint(err), "The step store ended with code 3") {
		t.Errorf("got %v, want the failure of the step", err)
	}
}

func TestOnlyAStepBeforeAnOrdinarySidecarNamesIt(t *testing.T) {
	template := Server{}.pod(corev1.Container{Name: "dump"}, corev1.Container{Name: "store"})
	job, plain := newJob("shop", template), &corev1.Pod{Spec: template.Spec}
	meshed := plain.DeepCopy()
	meshed.Spec.Containers = append(meshed.Spec.Containers, corev1.Container{Name: "istio-proxy"})

	if got := sidecarAdvice(job, meshed, "dump"); !strings.Contains(got, "before the sidecar istio-proxy") {
		t.Errorf("got %q, want the name of the sidecar", got)
	}
	if got := sidecarAdvice(job, meshed, "store") + sidecarAdvice(job, plain, "dump"); got != "" {
		t.Errorf("got %q, want no advice", got)
	}
}
