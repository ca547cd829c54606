package why

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// Canary is in every text of a fault that a container or a user's secret could have supplied.
const Canary = "canary-hunter2"

const (
	extenders  = "Applications.Core/extenders"
	apiVersion = "2023-10-01-preview"
)

var environment = core.GroupID("default").Resource("Applications.Core/environments", "default")

// Fault is a problem and the root cause that must be named for it.
type Fault struct {
	// Name is also the name of the fault's namespace, resource group, project and recipe.
	Name string
	// Reason is that of the root cause, and Object is the beginning of its description, as in "Pod crash/web-".
	// Says is a part of the text output, and Next a part of the next step.
	Reason, Object, Says, Next string

	// subject is the argument of radial why, and defaults to deployment/web.
	subject string
	// labels are those of the namespace. Its objects in before take effect before the manifests are applied.
	labels            string
	before, manifests []string
	// template is the content of the fault's recipe.
	template string
	// then completes the fault after the manifests are applied.
	then func(context.Context, *Stack, Fault) error
}

// Args returns the arguments of radial why for the fault.
func (f Fault) Args() []string {
	if f.group() != f.Name || strings.HasPrefix(f.subject, extenders) {
		return []string{"why", f.subject, "-p", f.Name, "-g", f.group()}
	}
	return []string{"why", cmp.Or(f.subject, "deployment/web"), "-n", f.Name}
}

func (f Fault) group() string {
	if strings.HasPrefix(f.subject, "service/") || strings.HasPrefix(f.subject, "Radial.Services/") {
		return "ankka-" + f.Name
	}
	return f.Name
}

// ID returns the id of the fault's subject.
func (f Fault) ID() core.ID {
	subject := cmp.Or(f.subject, "deployment/web")
	i := strings.LastIndexByte(subject, '/')
	kind, name := subject[:i], subject[i+1:]
	switch kind {
	case "service":
		return core.GroupID(f.group()).Resource(diagnose.TypeService, name)
	case "deployment", "statefulset", "daemonset":
		return core.KubernetesID(core.LocalCluster, f.Name, "apps", kind, name)
	case "job", "cronjob":
		return core.KubernetesID(core.LocalCluster, f.Name, "batch", kind, name)
	case "recipe":
		return core.KubernetesID(core.LocalCluster, f.Name, "radapp.io", kind, name)
	}
	return core.GroupID(f.group()).Resource(kind, name)
}

// Check returns an error unless the explanation names the fault's root cause and next step.
func (f Fault) Check(e arm.Explanation) error {
	if text := diagnose.Text(e); !e.Ready && len(e.Chain) > 0 && strings.Contains(text, f.Says) && strings.Contains(e.NextStep, f.Next) {
		if root := e.Chain[len(e.Chain)-1]; root.Reason == f.Reason && strings.HasPrefix(diagnose.Describe(root), f.Object) {
			return nil
		}
	}
	return fmt.Errorf("want the root cause %s of %s, %q in the text and %q in the next step, but got:\n%s",
		f.Reason, f.Object, f.Says, f.Next, diagnose.Text(e))
}

// Route asks the server to explain an id.
func (s *Stack) Route(ctx context.Context, id core.ID) (e arm.Explanation, err error) {
	err = s.API.CallJSON(ctx, http.MethodGet, arm.ExplanationPath, url.Values{"id": {id.String()}}, nil, &e)
	return e, err
}

// Command runs radial with the arguments and decodes its explanation. The exit code must agree with it.
func (s *Stack) Command(ctx context.Context, args ...string) (e arm.Explanation, _ error) {
	out, err := s.Radial(ctx, append(args, "-o", "json")...)
	if json.Unmarshal([]byte(out), &e) != nil {
		return e, cmp.Or(err, fmt.Errorf("radial printed no explanation: %s", out))
	}
	if exit, failed := errors.AsType[*exec.ExitError](err); failed == e.Ready || failed && exit.ExitCode() != 1 {
		return e, fmt.Errorf("want the exit code 0 if ready and 1 if not, but got %v for:\n%s", err, out)
	}
	return e, nil
}

// Inject injects the faults in parallel. Some take effect only after it has returned.
func (s *Stack) Inject(ctx context.Context, faults []Fault) error {
	var before, manifests []string
	for _, f := range faults {
		before = append(before, fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {%s}}}", f.Name, f.labels))
		before, manifests = append(before, f.inNamespace(f.before)...), append(manifests, f.inNamespace(f.manifests)...)
	}
	if err := s.registerRecipes(ctx, faults); err != nil {
		return err
	}
	if _, err := s.Kubectl(ctx, "create -f -", before...); err != nil {
		return err
	}
	for _, f := range faults {
		if err := Eventually(ctx, func() error { return s.checkNamespace(ctx, f.Name) }); err != nil {
			return err
		}
	}
	if _, err := s.Kubectl(ctx, "create -f -", manifests...); err != nil {
		return err
	}
	var group errgroup.Group
	for _, f := range faults {
		if f.then != nil {
			group.Go(func() error {
				if err := Eventually(ctx, func() error { return f.then(ctx, s, f) }); err != nil {
					return fmt.Errorf("cannot inject the fault %s: %w", f.Name, err)
				}
				return nil
			})
		}
	}
	return group.Wait()
}

func (f Fault) inNamespace(manifests []string) (all []string) {
	for _, m := range manifests {
		all = append(all, strings.Replace(m, "metadata: {", "metadata: {namespace: "+f.Name+", ", 1))
	}
	return all
}

// checkNamespace returns an error until the namespace admits pods and enforces its quotas.
func (s *Stack) checkNamespace(ctx context.Context, name string) error {
	if _, err := s.Kube.CoreV1().ServiceAccounts(name).Get(ctx, "default", metav1.GetOptions{}); err != nil {
		return err
	}
	quotas, err := s.Kube.CoreV1().ResourceQuotas(name).List(ctx, metav1.ListOptions{})
	if err == nil && len(quotas.Items) > 0 && len(quotas.Items[0].Status.Used) == 0 {
		return fmt.Errorf("the quota of namespace %s has no status", name)
	}
	return err
}

func (s *Stack) registerRecipes(ctx context.Context, faults []Fault) error {
	env, _, err := s.API.Get(ctx, environment, apiVersion)
	if err != nil {
		return err
	}
	recipes := map[string]any{}
	for _, f := range faults {
		if f.template == "" {
			continue
		}
		path := filepath.Join(s.Dir, f.Name+".json")
		recipes[f.Name] = map[string]any{"templateKind": "template", "templatePath": "file://" + path}
		if f.template != absent {
			err = errors.Join(err, os.WriteFile(path, []byte(f.template), 0o600))
		}
	}
	env.Properties["recipes"].(map[string]any)[extenders] = recipes
	_, putErr := s.API.Put(ctx, environment, apiVersion, env)
	return errors.Join(err, putErr)
}

// firstPod returns a pod of the fault's namespace.
func (s *Stack) firstPod(ctx context.Context, f Fault) (*corev1.Pod, error) {
	pods, err := s.Kube.CoreV1().Pods(f.Name).List(ctx, metav1.ListOptions{})
	if err != nil || len(pods.Items) == 0 {
		return nil, cmp.Or(err, errors.New("it has no pod"))
	}
	return &pods.Items[0], nil
}

// kubelet returns a step that writes a pod's status and records its events, as a kubelet would. Each event is a reason
// and a message, separated by a colon. The pod must not be on the simulated node, which would revert the status.
func kubelet(status corev1.PodStatus, events ...string) func(context.Context, *Stack, Fault) error {
	return func(ctx context.Context, s *Stack, f Fault) error {
		pod, err := s.firstPod(ctx, f)
		if err != nil {
			return err
		}
		status := *status.DeepCopy()
		status.QOSClass = pod.Status.QOSClass
		pod.Status = status
		if _, err = s.Kube.CoreV1().Pods(f.Name).UpdateStatus(ctx, pod, metav1.UpdateOptions{}); err != nil {
			return err
		}
		for _, event := range events {
			reason, message, _ := strings.Cut(event, ": ")
			_, eventErr := s.Kube.CoreV1().Events(f.Name).Create(ctx, &corev1.Event{
				ObjectMeta:     metav1.ObjectMeta{GenerateName: pod.Name + "-"},
				InvolvedObject: corev1.ObjectReference{Kind: "Pod", Namespace: pod.Namespace, Name: pod.Name, UID: pod.UID},
				Type:           corev1.EventTypeWarning, Reason: reason, Message: message, LastTimestamp: metav1.NewTime(time.Now()), Count: 1,
			}, metav1.CreateOptions{})
			err = errors.Join(err, eventErr)
		}
		return err
	}
}

// kubectl returns a step that runs kubectl in the fault's namespace.
func kubectl(args string) func(context.Context, *Stack, Fault) error {
	return func(ctx context.Context, s *Stack, f Fault) error {
		_, err := s.Kubectl(ctx, "-n "+f.Name+" "+args)
		return err
	}
}

// onceReady returns a step that runs another one after the fault's subject has been ready.
func onceReady(step func(context.Context, *Stack, Fault) error) func(context.Context, *Stack, Fault) error {
	return func(ctx context.Context, s *Stack, f Fault) error {
		if e, err := s.Route(ctx, f.ID()); err != nil || !e.Ready {
			return cmp.Or(err, errors.New(diagnose.Text(e)))
		}
		return step(ctx, s, f)
	}
}

// putExtender writes a resource in the fault's group. properties are members of a JSON object, in which $GROUP is the
// beginning of the ids of such resources.
func (s *Stack) putExtender(ctx context.Context, f Fault, name, properties string) error {
	group := core.GroupID(f.Name)
	if _, err := s.API.Put(ctx, group, apiVersion, json.RawMessage(`{"location": "global"}`)); err != nil {
		return err
	}
	properties = strings.ReplaceAll(properties, "$GROUP", group.String()+"/providers/"+extenders)
	_, err := s.API.Put(ctx, group.Resource(extenders, name), apiVersion,
		json.RawMessage(fmt.Sprintf(`{"location": "global", "properties": {"environment": %q, %s}}`, environment, properties)))
	return err
}
