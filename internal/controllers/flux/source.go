// Package flux reads the sources of Flux, and downloads their artifacts into memory. It needs none of Flux's code or CRDs.
//
// # Guarantees
//
//   - The files of an artifact are returned only if its digest is the one that the source states.
//   - The download, its unpacked size, the number of its files and the memory that they take are limited.
//   - Nothing is written to disk, and no link is followed.
package flux

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
)

// GitRepository is the kind of source that may have a configuration file for Radius.
const GitRepository = "GitRepository"

// Kinds are the kinds of sources that have an artifact with files.
var Kinds = []string{GitRepository, "OCIRepository", "Bucket"}

// versions are the API versions of sources, the newest first. Their statuses are alike. source-controller serves v1 of a Bucket only
// since 1.4, and of an OCIRepository since 1.6.
var versions = []string{"v1", "v1beta2"}

// Resource returns the API resource of a kind of source, in the newest version.
func Resource(kind string) schema.GroupVersionResource {
	plural, _ := meta.UnsafeGuessKindToResource(schema.GroupVersionKind{Group: "source.toolkit.fluxcd.io", Version: versions[0], Kind: kind})
	return plural
}

// InAnyVersion sends a request for each API version of a kind of source, until the answer is not NotFound.
func InAnyVersion[T any](kind string, request func(schema.GroupVersionResource) (T, error)) (answer T, err error) {
	for _, version := range versions {
		if answer, err = request(Resource(kind).GroupResource().WithVersion(version)); !apierrors.IsNotFound(err) {
			break
		}
	}
	return answer, err
}

// Ref names a source.
type Ref struct{ Kind, Namespace, Name string }

// String returns the kind, the namespace and the name, for messages.
func (r Ref) String() string { return r.Kind + " " + r.Namespace + "/" + r.Name }

// Source is a source as it was read from the cluster.
type Source struct {
	Ref
	Object *unstructured.Unstructured
	// Artifact is the last one that was published. It remains while a newer revision cannot be fetched, and is nil before the first.
	Artifact *Artifact
	// Problem is the message of the condition Ready, unless that is true.
	Problem string
}

// Artifact describes an archive of files.
type Artifact struct {
	URL      string `json:"url"`
	Digest   string `json:"digest"`
	Revision string `json:"revision"`
	Size     int64  `json:"size"`
}

// Read reads a source from the API server. The error is NotFound also if Flux is not installed.
func Read(ctx context.Context, cluster dynamic.Interface, ref Ref) (*Source, error) {
	o, err := InAnyVersion(ref.Kind, func(resource schema.GroupVersionResource) (*unstructured.Unstructured, error) {
		return cluster.Resource(resource).Namespace(ref.Namespace).Get(ctx, ref.Name, metav1.GetOptions{})
	})
	if err != nil {
		return nil, err
	}
	var read struct {
		Status struct {
			Artifact   *Artifact          `json:"artifact"`
			Conditions []metav1.Condition `json:"conditions"`
		} `json:"status"`
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &read); err != nil {
		return nil, fmt.Errorf("cannot read the status of %s: %w", ref, err)
	}
	s := &Source{Ref: ref, Object: o, Artifact: read.Status.Artifact}
	if ready := meta.FindStatusCondition(read.Status.Conditions, "Ready"); ready != nil && ready.Status != metav1.ConditionTrue {
		s.Problem = ready.Message
	}
	return s, nil
}
