package listwatch

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/radial-project/radial/internal/core"
)

// Client is the part of a dynamic client that [Until] uses.
type Client interface {
	Get(ctx context.Context, name string, options metav1.GetOptions, subresources ...string) (*unstructured.Unstructured, error)
	Watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error)
}

// Condition reports whether a wait is over. Its argument is nil while the object does not exist.
type Condition func(*unstructured.Unstructured) bool

// Until calls done with known and then with every later state of the named object, until it returns true. It sends no request if
// known is enough, and otherwise one watch. A broken watch restarts from a fresh read, and a failed request ends the wait. The
// operation of ctx occupies no worker meanwhile.
func Until(ctx context.Context, client Client, name string, known *unstructured.Unstructured, done Condition) error {
	if done(known) {
		return nil
	}
	check := func(_ context.Context, seen *unstructured.Unstructured, deleted bool) error {
		if deleted {
			seen = nil
		}
		if done(seen) {
			return ErrDone
		}
		return nil
	}
	stale := false
	return core.Wait(ctx, Loop[*unstructured.Unstructured]{
		List: func(ctx context.Context) (version string, err error) {
			if stale {
				if known, err = client.Get(ctx, name, metav1.GetOptions{}); apierrors.IsNotFound(err) {
					return "", check(ctx, nil, true)
				} else if err != nil {
					return "", err
				}
				err = check(ctx, known, false)
			}
			if stale = true; known != nil {
				version = known.GetResourceVersion()
			}
			return version, err
		},
		Watch: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			options.FieldSelector = fields.OneTermEqualSelector("metadata.name", name).String()
			return client.Watch(ctx, options)
		},
		Changed: check,
		Failed:  func(f Failure) error { return f.Err },
	}.Run)
}
