package kubernetes

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// clusterScoped lists the common kinds that have no namespace, since there is no discovery without a cluster.
var clusterScoped = sets.New("Namespace", "PersistentVolume", "StorageClass", "ClusterRole", "ClusterRoleBinding",
	"CustomResourceDefinition", "PriorityClass", "RuntimeClass", "IngressClass", "GatewayClass", "APIService", "CSIDriver",
	"MutatingWebhookConfiguration", "ValidatingWebhookConfiguration", "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding")

// Offline is a resolver that collects objects in memory, for tests of recipes. It prepares them as a [Target] does,
// but nothing defaults, admits or runs them. The zero value is ready to use.
type Offline struct {
	objects sync.Map // from the text of an ID to an object that is never modified
}

// Resolve implements [extension.Resolver].
func (m *Offline) Resolve(_ context.Context, _ *extension.RunCache, s extension.Scope, _ extension.Secrets) (extension.Target, error) {
	if !strings.EqualFold(s.Extension, "Kubernetes") {
		return nil, core.Errorf(core.CodeTarget, "the extension %q is not available in recipe tests", s.Extension)
	}
	return offlineTarget{Offline: m, target: (&Cluster{name: core.LocalCluster}).Target(s.Namespace)}, nil
}

// Object returns a copy of the object with an ID, or nil if there is none.
func (m *Offline) Object(id core.ID) *unstructured.Unstructured { return m.stored(id.String()) }

func (m *Offline) ids() (all []string) {
	for id := range m.objects.Range {
		all = append(all, id.(string))
	}
	slices.Sort(all)
	return all
}

func (m *Offline) stored(id string) *unstructured.Unstructured {
	if o, ok := m.objects.Load(id); ok {
		return o.(*unstructured.Unstructured).DeepCopy()
	}
	return nil
}

type offlineTarget struct {
	extension.Unsupported
	*Offline
	target *Target
}

// Identify implements [extension.Target].
func (t offlineTarget) Identify(ctx context.Context, r extension.Resource) (extension.State, error) {
	return t.Preview(ctx, r)
}

// Preview implements [extension.Target].
func (t offlineTarget) Preview(_ context.Context, r extension.Resource) (extension.State, error) {
	gvk, err := groupVersionKind(r.Type, r.APIVersion)
	if err != nil {
		return extension.State{}, err
	}
	if gvk.Version == preferredVersion {
		gvk.Version = "v1"
	}
	o, err := t.target.object(gvk, kind{namespaced: !clusterScoped.Has(gvk.Kind)}, r.Properties)
	if err != nil {
		return extension.State{}, err
	}
	return extension.State{Ref: t.target.c.ref(o, r.Owner), Properties: o.Object}, nil
}

// Apply implements [extension.Target].
func (t offlineTarget) Apply(ctx context.Context, r extension.Resource) (extension.State, error) {
	s, err := t.Preview(ctx, r)
	if err != nil {
		return s, err
	}
	o := &unstructured.Unstructured{Object: s.Properties}
	if err := prepareSecret(o, t.Object(s.Ref.ID)); err != nil {
		return extension.State{}, core.Errorf(core.CodeInvalidTemplate, "Secret %s: %w", o.GetName(), err)
	}
	s.Ref.UID = uuid.NewSHA1(uuid.NameSpaceURL, []byte(s.Ref.ID.String())).String()
	o.SetUID(types.UID(s.Ref.UID))
	t.objects.Store(s.Ref.ID.String(), o.DeepCopy())
	return s, nil
}

// Get implements [extension.Target].
func (t offlineTarget) Get(_ context.Context, ref extension.Ref) (extension.State, error) {
	o := t.Object(ref.ID)
	if o == nil {
		return extension.State{}, core.Errorf(core.CodeNotFound, "%s %s does not exist", ref.Type, ref.ID.Name())
	}
	return extension.State{Ref: t.target.c.ref(o, ref.Owner), Properties: o.Object}, nil
}

// Delete implements [extension.Target].
func (t offlineTarget) Delete(_ context.Context, ref extension.Ref) error {
	t.objects.Delete(ref.ID.String())
	return nil
}

// ConfigID implements [extension.Target].
func (offlineTarget) ConfigID(context.Context) (string, error) { return "", nil }

// Examine implements [extension.Target].
func (offlineTarget) Examine(_ context.Context, ref extension.Ref, _ extension.Inquiry) (extension.Finding, error) {
	return extension.Unexamined(ref), nil
}

// Capabilities implements [ReleaseTarget].
func (offlineTarget) Capabilities(context.Context) (Capabilities, error) { return Capabilities{}, nil }

// Reference implements [ReleaseTarget].
func (t offlineTarget) Reference(ctx context.Context, o *unstructured.Unstructured, owner core.ID) (extension.Ref, error) {
	return t.target.Reference(ctx, o, owner)
}

// Lookup implements [ReleaseTarget].
func (t offlineTarget) Lookup(_ context.Context, apiVersion, kind, namespace, name string) (map[string]any, error) {
	if clusterScoped.Has(kind) {
		namespace = ""
	}
	items := []any{}
	for _, id := range t.ids() {
		o := t.stored(id)
		if o == nil || o.GetAPIVersion() != apiVersion || o.GetKind() != kind || namespace != "" && o.GetNamespace() != namespace {
			continue
		}
		if o.GetName() == name {
			return o.Object, nil
		}
		items = append(items, o.Object)
	}
	if name != "" {
		return nil, nil
	}
	return map[string]any{"items": items}, nil
}

// Await implements [ReleaseTarget].
func (offlineTarget) Await(_ context.Context, applied extension.State, _ Wait) (map[string]any, error) {
	return applied.Properties, nil
}

// CheckCreation implements [ReleaseTarget].
func (offlineTarget) CheckCreation(context.Context, extension.Resource) error { return nil }

// CheckValues implements [ReleaseTarget].
func (offlineTarget) CheckValues(context.Context, extension.Resource) error { return nil }

// AwaitIdle implements [ReleaseTarget].
func (offlineTarget) AwaitIdle(context.Context, extension.Ref, Wait) error { return nil }

// Poll implements [ReleaseTarget]. Nothing would change while it waited.
func (offlineTarget) Poll(_ context.Context, _ time.Duration, done func() bool) error {
	done()
	return nil
}

// Ready reports whether an object is ready by the rules of [Target.Apply], and otherwise why it is not.
func Ready(o *unstructured.Unstructured) (ready bool, reason string) {
	result, err := computeStatus(o)
	if err != nil {
		return false, err.Error()
	}
	return result.Status == status.CurrentStatus, result.Message
}
