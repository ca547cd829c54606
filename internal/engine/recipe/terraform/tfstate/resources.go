package tfstate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// HelmReleaseType is the type of the resources whose Kubernetes objects are not in the state.
const HelmReleaseType = "helm_release"

// HelmRelease identifies a release of Helm.
type HelmRelease struct{ Namespace, Name string }

// instance is a managed resource in a state.
type instance struct {
	address, resourceType, provider string
	// uid or id identifies the Kubernetes object that the instance is, if it is one.
	uid        string
	id         core.ID
	release    HelmRelease
	attributes json.RawMessage
}

type instances []instance

// instancesOf returns the managed resources in a state whose objects are in the given cluster.
func instancesOf(state []byte, cluster string) (all instances) {
	var s struct {
		Resources []struct {
			Module, Mode, Type, Name, Provider string
			Instances                          []struct {
				Key        json.RawMessage `json:"index_key"`
				Attributes json.RawMessage
			}
		}
	}
	_ = json.Unmarshal(state, &s)
	for _, r := range s.Resources {
		for _, stored := range r.Instances {
			if r.Mode != "managed" {
				break
			}
			i := instance{address: strings.TrimPrefix(r.Module+"."+r.Type+"."+r.Name, "."), resourceType: r.Type, provider: r.Provider}
			if stored.Key != nil {
				i.address += fmt.Sprintf("[%s]", stored.Key)
			}
			i.attributes = stored.Attributes
			i.identify(stored.Attributes, cluster)
			all = append(all, i)
		}
	}
	return all
}

// identify reads the attributes in which the providers kubernetes, kubectl and helm say what a resource is.
func (i *instance) identify(attributes []byte, cluster string) {
	var a struct {
		Name, Namespace, UID string
		Metadata             []struct{ UID string }
		Manifest             struct {
			Value struct {
				APIVersion, Kind string
				Metadata         struct{ Name, Namespace string }
			}
		}
	}
	_ = json.Unmarshal(attributes, &a) // An attribute of another type is skipped.
	switch manifest := a.Manifest.Value; {
	case i.resourceType == HelmReleaseType:
		i.release = HelmRelease{a.Namespace, a.Name}
	case manifest.Kind != "" && manifest.Metadata.Name != "":
		group := schema.FromAPIVersionAndKind(manifest.APIVersion, manifest.Kind).Group
		i.id = core.KubernetesID(cluster, manifest.Metadata.Namespace, group, manifest.Kind, manifest.Metadata.Name)
	case len(a.Metadata) == 1:
		i.uid = cmp.Or(a.Metadata[0].UID, a.UID)
	default:
		i.uid = a.UID
	}
}

func (i instance) is(ref extension.Ref) bool {
	return i.uid != "" && i.uid == ref.UID || !i.id.IsZero() && i.id.Equal(ref.ID)
}

func (all instances) include(ref extension.Ref) bool {
	return slices.ContainsFunc(all, func(i instance) bool { return i.is(ref) })
}

// mention reports whether a resource has the UID of an object in any attribute, as those of other providers may.
func (all instances) mention(ref extension.Ref) bool {
	return ref.UID != "" && slices.ContainsFunc(all, func(i instance) bool {
		return i.resourceType != "terraform_data" && bytes.Contains(i.attributes, []byte(ref.UID))
	})
}

func (s *Session) instances() instances { return instancesOf(s.state, s.run.Scope.Cluster) }

// Manages reports whether the state has a resource of the provider with the given full address, in any registry.
func (s *Session) Manages(source string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, provider, _ := strings.Cut(source, "/")
	return slices.ContainsFunc(s.instances(), func(i instance) bool { return strings.Contains(i.provider, "/"+provider+`"]`) })
}
