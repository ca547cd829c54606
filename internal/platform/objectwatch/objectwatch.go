// Package objectwatch waits for a state of one Kubernetes object. Unlike the waits of client-go that retry, it starts
// from the state that its caller already has, and returns the error of a failed request instead of logging it.
package objectwatch

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/watch"
	watchtools "k8s.io/client-go/tools/watch"

	"github.com/radial-project/radial/internal/core"
)

// Client is the part of a dynamic client that [Until] uses.
type Client interface {
	Get(ctx context.Context, name string, options metav1.GetOptions, subresources ...string) (*unstructured.Unstructured, error)
	Watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error)
}

// Condition reports whether a wait is over. Its argument is nil while the object does not exist.
type Condition func(*unstructured.Unstructured) bool

var restartBackoff = core.Backoff{Initial: 100 * time.Millisecond, Max: 5 * time.Second}

// Until calls done with known and then with every later state of the named object, until it returns true. It sends
// no request if known is enough, and otherwise one watch. A broken watch restarts from a fresh read, with backoff.
// The operation of ctx occupies no worker meanwhile.
func Until(ctx context.Context, client Client, name string, known *unstructured.Unstructured, done Condition) error {
	for attempt := 0; !done(known); attempt++ {
		if attempt > 0 {
			if err := core.Pause(ctx, restartBackoff.Delay(attempt-1)); err != nil {
				return err
			}
		}
		var met bool
		err := core.Wait(ctx, func(ctx context.Context) (err error) {
			met, err = watchOnce(ctx, client, name, known, done)
			return err
		})
		if met || err != nil {
			return err
		}
		if known, err = client.Get(ctx, name, metav1.GetOptions{}); apierrors.IsNotFound(err) {
			known = nil
		} else if err != nil {
			return err
		}
	}
	return nil
}

// watchOnce calls done with each state after known, until it returns true or the watch breaks.
func watchOnce(ctx context.Context, client Client, name string, known *unstructured.Unstructured, done Condition) (met bool, err error) {
	options := metav1.ListOptions{FieldSelector: fields.OneTermEqualSelector("metadata.name", name).String()}
	if known != nil {
		options.ResourceVersion = known.GetResourceVersion()
	}
	w, err := client.Watch(ctx, options)
	if err != nil {
		return false, err
	}
	_, err = watchtools.UntilWithoutRetry(ctx, w, func(event watch.Event) (bool, error) {
		switch event.Type {
		case watch.Error:
			return false, apierrors.FromObject(event.Object)
		case watch.Bookmark:
			return false, nil
		case watch.Deleted:
			return done(nil), nil
		}
		seen, _ := event.Object.(*unstructured.Unstructured)
		return done(seen), nil
	})
	if err != nil {
		return false, context.Cause(ctx) // It is nil if the watch has only expired or was closed.
	}
	return true, nil
}
