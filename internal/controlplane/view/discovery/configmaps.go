package discovery

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/internal/core/address"
	"github.com/radial-project/radial/internal/platform/listwatch"
)

const (
	// maxConfigMaps limits the ConfigMaps of one workload.
	maxConfigMaps = 64
	// maxCached limits the bytes of ConfigMaps that a reading keeps for its next workloads.
	maxCached = 4 << 20
)

var (
	configMapKind = schema.GroupKind{Kind: "ConfigMap"}
	errOverLimit  = errors.New("the tenant has its share of the watches")
)

// configMap is the watch of one ConfigMap. It keeps no content: a change has the workloads that name it read again.
type configMap struct {
	changes int
	// failed is true while changes may go unnoticed.
	failed bool
	stop   func()
}

// content is the result of reading a ConfigMap. A ConfigMap that does not exist has no data.
type content struct {
	data map[string]string
	size int
	// changes is the count of its watch before the read.
	changes int
	err     error
}

type configMapCache struct {
	contents map[string]content
	size     int
}

// readerFor returns the reader of the settings of one workload, which records in s what it has read and what it could not.
func (r *reading) readerFor(s *scan) address.Reader {
	if r.cache.size > maxCached {
		r.cache = configMapCache{}
	}

	read, size := map[string]bool{}, 0
	return func(o address.Object) (map[string]string, bool) {
		if o.Kind != address.KindConfigMap || len(validation.IsDNS1123Subdomain(o.Name)) > 0 {
			return nil, false
		}
		if !read[o.Name] && (len(read) == maxConfigMaps || size > maxText) {
			s.gap = "It has too many or too large ConfigMaps, so Radial has not read all of them."
			return nil, false
		}

		c := r.content(o.Name)
		if !read[o.Name] {
			read[o.Name] = true
			size += c.size
		}

		switch {
		case errors.Is(c.err, errOverLimit):
			s.fail(overLimit)
		case apierrors.IsForbidden(c.err):
			s.fail(fmt.Sprintf("Radial may not read %s. An administrator can grant it list and watch.", o))
		case c.err != nil:
			s.fail(fmt.Sprintf("Radial cannot read %s. It keeps trying.", o))
		case s.configMaps == nil:
			s.configMaps = map[string]int{o.Name: c.changes}
		default:
			s.configMaps[o.Name] = c.changes
		}
		return c.data, c.err == nil
	}
}

func (r *reading) content(name string) content {
	c, cached := r.cache.contents[name]
	if cached {
		return c
	}

	c = r.readConfigMap(name)
	if r.cache.contents == nil {
		r.cache.contents = map[string]content{}
	}
	r.cache.contents[name] = c
	r.cache.size += c.size
	return c
}

// readConfigMap reads a ConfigMap, and has it watched from then on.
func (r *reading) readConfigMap(name string) (c content) {
	f, ns := r.f, r.ns
	f.mu.Lock()
	watched, affordable := ns.configMaps[name], f.watches.Left(ns.tenant) > 0
	if watched != nil {
		c.changes = watched.changes
	}
	f.mu.Unlock()
	if watched == nil && !affordable {
		return content{err: errOverLimit}
	}

	s := selection{in: ns.id, kind: configMapKind, name: name}
	version, err := f.list(r.ctx, s, func(u *unstructured.Unstructured) { c.data, _, _ = unstructured.NestedStringMap(u.Object, "data") })
	if err != nil {
		return content{err: err}
	}
	for key, value := range c.data {
		c.size += len(key) + len(value)
	}
	if watched != nil {
		return c
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	watched = &configMap{}
	watched.stop = f.startWatch(r.ctx, ns.tenant, func(ctx context.Context) { f.watchConfigMap(ctx, s, watched, version) })
	if watched.stop == nil {
		return content{err: errOverLimit}
	}
	ns.configMaps[name] = watched
	return c
}

// watchConfigMap counts the changes of a ConfigMap after a version.
func (f *Finder) watchConfigMap(ctx context.Context, s selection, watched *configMap, version string) {
	changed := func() {
		f.update(ctx, func() {
			watched.changes++
			watched.failed = false
		})
	}

	_ = listwatch.Loop[*unstructured.Unstructured]{ // It ends only with ctx.
		List: func(ctx context.Context) (from string, err error) {
			if from, version = version, ""; from != "" { // The reading has just listed it.
				return from, nil
			}

			err = f.withSlot(ctx, s.in, func() error {
				from, err = f.list(ctx, s, func(*unstructured.Unstructured) {})
				return err
			})
			if err == nil {
				changed()
			}
			return from, err
		},
		Watch: f.opener(s),
		Changed: func(context.Context, *unstructured.Unstructured, bool) error {
			changed()
			return nil
		},
		Failed: func(listwatch.Failure) error {
			f.update(ctx, func() { watched.failed = true })
			return nil
		},
	}.Run(ctx)
}

func (ns *namespace) stopUnusedConfigMaps() {
	if len(ns.configMaps) == 0 {
		return
	}

	used := map[string]bool{}
	for _, w := range ns.workloads {
		if w.scan == nil {
			continue
		}
		for name := range w.scan.configMaps {
			used[name] = true
		}
	}
	for name, watched := range ns.configMaps {
		if !used[name] {
			watched.stop()
			delete(ns.configMaps, name)
		}
	}
}
