package helmstorage

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"io"
	"iter"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/text/document"
)

const (
	// maxReleaseBytes limits a decompressed revision.
	maxReleaseBytes = 16 << 20
	// maxObjectText is the size of the largest document of a release that is parsed.
	maxObjectText = 256 << 10
)

// Record is the content of a revision.
type Record struct {
	Revision    Revision `json:"-"`
	Namespace   string   `json:"namespace"`
	Manifest    string   `json:"manifest"`
	ApplyMethod string   `json:"apply_method"`
	Hooks       []Hook   `json:"hooks"`
}

// Hook is a hook in a revision. Helm stores the phase Running before it creates the hook's object.
type Hook struct {
	Kind     string   `json:"kind"`
	Name     string   `json:"name"`
	Events   []string `json:"events"`
	Manifest string   `json:"manifest"`
	LastRun  struct {
		Phase string `json:"phase"`
	} `json:"last_run"`
}

// Read returns the content of a revision. It is unknown if the Secret is gone, cannot be decoded or belongs to a release in another
// namespace.
func (h *History) Read(ctx context.Context, v Revision) (Record, error) {
	unknown := Record{Revision: v}
	if !v.Known() {
		return unknown, nil
	}

	var secret corev1.Secret
	if err := h.reader.Get(ctx, client.ObjectKey{Namespace: v.Namespace, Name: v.Name}, &secret); client.IgnoreNotFound(err) != nil {
		return unknown, h.readError(err)
	}

	record := unknown
	text, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(secret.Data["release"])))
	if err != nil || json.NewDecoder(io.LimitReader(text, maxReleaseBytes)).Decode(&record) != nil || record.Namespace != h.release.Namespace {
		return unknown, nil
	}
	return record, nil
}

// Known reports whether the content could be read.
func (r Record) Known() bool { return r.Namespace != "" }

// WithHooks returns the record with its hooks among the objects of its manifest.
func (r Record) WithHooks() Record {
	documents := []string{r.Manifest}
	for _, k := range r.Hooks {
		documents = append(documents, k.Manifest)
	}
	r.Manifest = strings.Join(documents, "\n---\n")
	return r
}

func (k Hook) isJob(name string) bool { return k.Kind == "Job" && k.Name == name }

// HasHook reports whether a Job is one of the revision's hooks.
func (r Record) HasHook(job string) bool {
	return slices.ContainsFunc(r.Hooks, func(k Hook) bool { return k.isJob(job) })
}

// Awaits reports whether the revision waits for a hook Job. A rollback copies the phases of its target, so the hook's events must fit
// the revision's state too.
func (r Record) Awaits(job string) bool {
	operation := cmp.Or(r.Revision.Operation(), "test")
	return slices.ContainsFunc(r.Hooks, func(k Hook) bool {
		isDue := slices.ContainsFunc(k.Events, func(e string) bool { return strings.HasSuffix(e, operation) })
		return k.isJob(job) && k.LastRun.Phase == "Running" && isDue
	})
}

// Objects yields the key and the JSON of each object of a kind in a revision.
func (r Record) Objects(kind schema.GroupKind) iter.Seq2[client.ObjectKey, json.RawMessage] {
	return func(yield func(client.ObjectKey, json.RawMessage) bool) {
		var yaml document.KubernetesYAML
		for text := range strings.SplitSeq(r.Manifest, "\n---") {
			var raw json.RawMessage
			if len(text) > maxObjectText || !strings.Contains(text, kind.Kind) || yaml.Unmarshal([]byte(text), &raw) != nil {
				continue
			}

			var o struct {
				metav1.TypeMeta
				Metadata struct{ Namespace, Name string }
			}
			if json.Unmarshal(raw, &o) != nil || o.GroupVersionKind().GroupKind() != kind {
				continue
			}
			if !yield(client.ObjectKey{Namespace: cmp.Or(o.Metadata.Namespace, r.Namespace), Name: o.Metadata.Name}, raw) {
				return
			}
		}
	}
}
