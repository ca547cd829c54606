package helm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
	lang "github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// object is an object of a chart.
type object struct {
	wire.Manifest
	*unstructured.Unstructured
	ref extension.Ref
	// symbol is its name in the inventory and in messages.
	symbol string
}

func (o *object) String() string { return o.GetKind() + " " + o.GetName() }

func (o *object) is(kinds ...string) bool {
	return slices.Contains(kinds, o.GroupVersionKind().GroupKind().String())
}

func (o *object) isHook() bool { return strings.HasPrefix(o.symbol, applier.HookPrefix) }

// sameName reports whether two objects of one cluster are the same.
func (o *object) sameName(other *object) bool {
	return o.GetName() == other.GetName() && o.GetNamespace() == other.GetNamespace() &&
		o.GroupVersionKind().GroupKind() == other.GroupVersionKind().GroupKind()
}

// runsToEnd reports whether the object is a piece of work, which does not run again while it exists.
func (o *object) runsToEnd() bool { return o.is("Job.batch", "Pod") }

const definitionKind = "CustomResourceDefinition.apiextensions.k8s.io"

// customStage is the stage of the kinds that Helm does not know.
const customStage = 5

// stage returns the object's place in the order of an installation, which is Helm's wherever that matters. The objects of one stage are
// written in parallel, and the stages are deleted in reverse.
func (o *object) stage() int {
	if workload.KindNamed(o.GetKind()) != nil {
		return 3
	}
	switch o.GetKind() {
	case "Namespace", "CustomResourceDefinition", "PriorityClass", "StorageClass":
		return 0
	case "NetworkPolicy", "ResourceQuota", "LimitRange", "PodDisruptionBudget", "ServiceAccount", "Secret", "ConfigMap", "PersistentVolume",
		"PersistentVolumeClaim", "ClusterRole", "Role", "Service", "IngressClass":
		return 1
	case "ClusterRoleBinding", "RoleBinding":
		return 2
	case "Pod", "ReplicationController", "ReplicaSet", "HorizontalPodAutoscaler", "Ingress":
		return 3
	case "APIService", "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration":
		return 4
	}
	return customStage
}

// reader turns the manifests of one release into objects.
type reader struct {
	cluster   kubernetes.ReleaseTarget
	served    kubernetes.Capabilities
	namespace string
	owner     core.ID
	// defined says for each kind that the chart defines whether it is cluster-scoped.
	defined map[schema.GroupKind]bool
}

// define notes the kinds that manifests define.
func (r *reader) define(manifests []wire.Manifest) {
	r.defined = map[schema.GroupKind]bool{}
	for _, m := range manifests {
		if d, ok := wire.ReadDefinition(m.Object); ok {
			r.defined[schema.GroupKind{Group: d.Group, Kind: d.Names.Kind}] = d.Scope == "Cluster"
		}
	}
}

// decode returns the object of a manifest, with the namespace that Helm would give it.
func (r *reader) decode(ctx context.Context, m wire.Manifest) (*object, error) {
	o := &object{Manifest: m, Unstructured: &unstructured.Unstructured{}}
	err := utiljson.Unmarshal(m.Object, &o.Unstructured.Object)
	registerObject(ctx, o.Unstructured.Object)
	switch gvk := o.GroupVersionKind(); {
	case err != nil || gvk.Kind == "" || gvk.Version == "":
		return nil, invalid("%s has an object without a valid apiVersion and kind", m.Source)
	case o.GetName() == "" && o.GetGenerateName() != "":
		return nil, invalid("%s has a %s with metadata.generateName, which is not supported: set metadata.name", m.Source, gvk.Kind)
	case o.GetName() == "":
		return nil, invalid("%s has a %s without metadata.name", m.Source, gvk.Kind)
	case r.defined[gvk.GroupKind()] || r.served.IsClusterScoped(gvk.GroupKind()):
		o.SetNamespace("")
	default:
		o.SetNamespace(cmp.Or(o.GetNamespace(), r.namespace))
	}
	for _, field := range []string{"labels", "annotations"} {
		entries, _, _ := unstructured.NestedFieldNoCopy(o.Unstructured.Object, "metadata", field)
		if err := checkTexts(entries); err != nil {
			return nil, invalid("%s: metadata.%s of %s %w", m.Source, field, o, err)
		}
	}
	return o, nil
}

// checkTexts checks labels or annotations, all of which would be lost over one that is no text. A null becomes empty, as in Helm.
func checkTexts(v any) error {
	entries, ok := v.(map[string]any)
	if !ok && v != nil {
		return errors.New("is not an object")
	}
	for key, value := range entries {
		if _, isText := value.(string); value == nil {
			entries[key] = ""
		} else if !isText {
			return fmt.Errorf("has a value for %.80q that is not a string: quote it", key)
		}
	}
	return nil
}

var notInSymbol = lazyregexp.New(`[^\w.-]+`)

func symbolOf(o *object) string {
	return notInSymbol().ReplaceAllString(o.GetKind()+"_"+o.GetName(), "_")
}

// read returns the objects of manifests, if the run may write all of them.
func (r *reader) read(ctx context.Context, manifests []wire.Manifest, symbolPrefix string) (all []*object, _ error) {
	if limit := lang.DefaultLimits().Resources; len(manifests) > limit {
		return nil, invalid("the chart has more than %d objects: divide it into several recipes", limit)
	}
	symbols := map[string]int{}
	for _, m := range manifests {
		o, err := r.decode(ctx, m)
		if err != nil {
			return nil, err
		}
		if o.ref, err = r.cluster.Reference(ctx, o.Unstructured, r.owner); err != nil {
			return nil, core.Errorf(core.CodeOf(err), "%s: %w", m.Source, err)
		}
		redact.From(ctx).Name(o.ref.ID.String())
		o.symbol = symbolPrefix + symbolOf(o)
		key := strings.ToLower(o.symbol)
		if symbols[key]++; symbols[key] > 1 {
			o.symbol = fmt.Sprintf("%s__%d", o.symbol, symbols[key])
		}
		all = append(all, o)
	}
	return all, nil
}

// lastOfEach drops each object that a later one of the same name would overwrite.
func lastOfEach(objects []*object) []*object {
	last := map[string]*object{}
	for _, o := range objects {
		last[o.ref.ID.Key()] = o
	}
	return slices.DeleteFunc(objects, func(o *object) bool { return last[o.ref.ID.Key()] != o })
}
