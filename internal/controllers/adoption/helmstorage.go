package adoption

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/lru"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Helm stores each revision of a release in a Secret. The controller may not list Secrets, so it asks for them by number.

const (
	annotationHelmNamespace = "meta.helm.sh/release-namespace"
	// labelFluxNamespace is the namespace of a HelmRelease, where Flux stores the revisions by default.
	labelFluxNamespace = "helm.toolkit.fluxcd.io/namespace"

	// maxPrunedRevisions limits the search for the oldest revision that Helm has kept.
	maxPrunedRevisions = 1000
	// maxRevisionGap limits the search for the next revision. Helm prunes failed revisions that follow the deployed one.
	maxRevisionGap = 10
	// absentReleaseRecheck is how long a release without Secrets, such as one that is stored in a database, is not searched again.
	absentReleaseRecheck = 10 * time.Minute
	// maxReleaseBytes limits a decompressed revision, and knownReleases the releases whose newest revision is remembered.
	maxReleaseBytes = 16 << 20
	knownReleases   = 4096
)

// helmReleaseID identifies the release that an object belongs to. Its name is empty for other objects.
type helmReleaseID struct{ namespace, name, fluxNamespace string }

func helmReleaseOf(o metav1.Object) helmReleaseID {
	annotations := o.GetAnnotations()
	return helmReleaseID{annotations[annotationHelmNamespace], annotations[annotationHelmRelease], o.GetLabels()[labelFluxNamespace]}.orZero()
}

// orZero returns the zero id in place of one that no release can have.
func (id helmReleaseID) orZero() helmReleaseID {
	isNamespace := func(name string) bool { return len(validation.IsDNS1123Label(name)) == 0 }
	if len(validation.IsDNS1123Subdomain(id.name)) > 0 || !isNamespace(id.namespace) || !isNamespace(cmp.Or(id.fluxNamespace, id.namespace)) {
		return helmReleaseID{}
	}
	return id
}

// helmHistory finds the revisions of one release, and remembers where it found the newest.
type helmHistory struct {
	reader client.Reader
	id     helmReleaseID

	mu          sync.Mutex
	newest      int
	absentUntil time.Time
}

// helmHistory returns the history of a release, which all of its workloads share.
func (r *Reconciler) helmHistory(id helmReleaseID) *helmHistory {
	if r.parent != nil {
		return r.parent.helmHistory(id)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.helmHistories == nil {
		r.helmHistories = lru.New(knownReleases)
	}
	if h, ok := r.helmHistories.Get(id); ok {
		return h.(*helmHistory)
	}
	h := &helmHistory{reader: r.Reader, id: id}
	r.helmHistories.Add(id, h)
	return h
}

// helmRevision is the metadata of the Secret with one revision of a release.
type helmRevision struct {
	metav1.PartialObjectMetadata
	number int
}

func (v *helmRevision) status() string { return v.Labels["status"] }
func (v *helmRevision) pending() bool  { return strings.HasPrefix(v.status(), "pending-") }

// revision returns nil if the revision does not exist.
func (h *helmHistory) revision(ctx context.Context, number int) (*helmRevision, error) {
	for _, namespace := range slices.Compact([]string{h.id.namespace, h.id.fluxNamespace}) {
		if namespace == "" {
			continue
		}
		v := &helmRevision{number: number}
		v.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Secret"))
		key := client.ObjectKey{Namespace: namespace, Name: fmt.Sprintf("sh.helm.release.v1.%s.v%d", h.id.name, number)}
		if err := h.reader.Get(ctx, key, &v.PartialObjectMetadata); !apierrors.IsNotFound(err) {
			return v, err
		}
	}
	return nil, nil
}

// latest returns the newest revision, or nil if it finds none.
func (h *helmHistory) latest(ctx context.Context, now time.Time) (v *helmRevision, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if now.Before(h.absentUntil) {
		if first, err := h.revision(ctx, 1); first == nil || err != nil { // The release may have been installed since.
			return nil, err
		}
		h.absentUntil = time.Time{}
	}
	if h.newest > 0 {
		v, err = h.search(ctx, h.newest, h.newest+maxRevisionGap)
	}
	if v == nil && err == nil { // The release may also have been installed again.
		v, err = h.search(ctx, 1, h.newest+maxPrunedRevisions)
	}
	if v != nil {
		h.newest = v.number
	} else if err == nil {
		h.absentUntil = now.Add(absentReleaseRecheck)
	}
	return v, err
}

// search looks for a revision between first and last, and returns the newest that follows it.
func (h *helmHistory) search(ctx context.Context, first, last int) (newest *helmRevision, _ error) {
	for number := first; number <= last; number++ {
		v, err := h.revision(ctx, number)
		switch {
		case err != nil:
			return nil, err
		case v == nil:
		case v.status() == "deployed":
			newest, last = v, number+maxRevisionGap
		default:
			newest, last = v, number+1
		}
	}
	return newest, nil
}

// revisions yields v and then the recent revisions before it.
func (h *helmHistory) revisions(ctx context.Context, v *helmRevision) iter.Seq2[*helmRevision, error] {
	return func(yield func(*helmRevision, error) bool) {
		more := yield(v, nil)
		for number := v.number - 1; more && number >= max(1, v.number-2*maxRevisionGap); number-- {
			if earlier, err := h.revision(ctx, number); earlier != nil || err != nil {
				more = yield(earlier, err)
			}
		}
	}
}

// records yields the content of v and of the recent revisions before it.
func (h *helmHistory) records(ctx context.Context, v *helmRevision) iter.Seq2[helmRecord, error] {
	return func(yield func(helmRecord, error) bool) {
		for revision, err := range h.revisions(ctx, v) {
			var record helmRecord
			if err == nil {
				record, err = h.read(ctx, revision)
			}
			if !yield(record, err) {
				return
			}
		}
	}
}

// preceding returns the revisions before v, from the newest down to the one that Helm compares v with.
func (h *helmHistory) preceding(ctx context.Context, v *helmRevision) (all []*helmRevision, _ error) {
	for earlier, err := range h.revisions(ctx, v) {
		if err != nil {
			return nil, err
		}
		if earlier == v {
			continue
		}

		all = append(all, earlier)
		if earlier.status() == "deployed" || v.status() == "pending-rollback" {
			break
		}
	}
	return all, nil
}

// helmRecord is what the controller needs of a revision.
type helmRecord struct {
	Namespace   string           `json:"namespace"`
	Manifest    string           `json:"manifest"`
	ApplyMethod string           `json:"apply_method"`
	Hooks       []helmHookRecord `json:"hooks"`
}

// read returns an empty record for a Secret that is gone, cannot be decoded or belongs to a release in another namespace.
func (h *helmHistory) read(ctx context.Context, v *helmRevision) (record helmRecord, _ error) {
	var secret corev1.Secret
	if err := h.reader.Get(ctx, client.ObjectKeyFromObject(v), &secret); err != nil {
		return record, client.IgnoreNotFound(err)
	}
	text, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(secret.Data["release"])))
	if err != nil || json.NewDecoder(io.LimitReader(text, maxReleaseBytes)).Decode(&record) != nil || record.Namespace != h.id.namespace {
		return helmRecord{}, nil
	}
	return record, nil
}
