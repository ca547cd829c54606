// Package clusterrecords implements [stack.Records] in a cluster, for teams without a control plane. Like a
// Helm release, each stack is stored in one Secret. A record has no secret values, but Secrets are the best
// protected objects of a cluster.
//
// The Secret also stores the lock: a holder and an expiry time, which the holder renews. Every write is
// conditional on the previous resourceVersion, so a process that lost the lock cannot write, even if its clock
// is wrong.
package clusterrecords

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/google/uuid"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
)

// DefaultNamespace is the default namespace of the records.
const DefaultNamespace = "radial-stacks"

const (
	secretType = "radapp.io/stack"
	// label marks the record of a stack.
	//
	//radial:label on Secrets that store a local stack; by `radial stack`
	label = "radapp.io/stack-record"
	// holderKey identifies the run that has locked the stack.
	//
	//radial:annotation on Secrets that store a local stack; by `radial stack`
	holderKey = "radapp.io/lock-holder"
	// untilKey holds the time at which the lock expires unless it is renewed.
	//
	//radial:annotation on Secrets that store a local stack; by `radial stack`
	untilKey    = "radapp.io/lock-until"
	documentKey = "stack"
	// maxPacked is the size limit of a Secret in bytes, less an allowance for metadata.
	maxPacked = 1000 << 10
)

// defaultLease is how long a lock lasts without renewal.
const defaultLease = 60 * time.Second

// Options configures Records. Client is required.
type Options struct {
	Client    kubernetes.Interface
	Namespace string
	// Lease is how long the lock of a killed process blocks other processes.
	Lease time.Duration
	// Holder identifies this process to others. It defaults to the process id and host name.
	Holder string
	Now    func() time.Time
}

// Records stores stack records in one namespace.
type Records struct {
	o       Options
	secrets typedcorev1.SecretInterface
}

var _ stack.Records = (*Records)(nil)

// New returns the Records of a namespace. The namespace is created with the first record.
func New(o Options) *Records {
	o.Namespace = cmp.Or(o.Namespace, DefaultNamespace)
	o.Lease = cmp.Or(o.Lease, defaultLease)
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Holder == "" {
		host, err := os.Hostname()
		if err != nil {
			host = "an unknown host"
		}
		o.Holder = fmt.Sprintf("process %d on %s", os.Getpid(), host)
	}
	return &Records{o, o.Client.CoreV1().Secrets(o.Namespace)}
}

// secretName returns a readable Secret name that is unique to id.
func secretName(id core.ID) string {
	readable := strings.Map(func(c rune) rune {
		if c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '-' {
			return c
		}
		return '-'
	}, strings.ToLower(id.Name()))
	sum := sha256.Sum256([]byte(id.Key()))
	return "radial-stack-" + strings.Trim(readable, "-") + "-" + hex.EncodeToString(sum[:5])
}

func (r *Records) apiError(err error, verb string) error {
	code := core.CodeTarget
	if apierrors.IsForbidden(err) {
		code = core.CodeForbidden
	}
	return core.Errorf(code, "cannot %s the stack record in namespace %s: %w", verb, r.o.Namespace, err)
}

// Read implements [stack.Records].
func (r *Records) Read(ctx context.Context, id core.ID) (stack.Record, error) {
	s, err := r.secrets.Get(ctx, secretName(id), metav1.GetOptions{})
	if apierrors.IsNotFound(err) || err == nil && len(s.Data[documentKey]) == 0 {
		return stack.Record{}, stack.NotFoundError(id, "in namespace "+r.o.Namespace)
	}
	if err != nil {
		return stack.Record{}, r.apiError(err, "read")
	}
	d, err := stack.Decode(s.Data[documentKey])
	return d.Record, err
}

// List implements [stack.Records].
func (r *Records) List(ctx context.Context) ([]stack.Record, error) {
	found, err := r.secrets.List(ctx, metav1.ListOptions{LabelSelector: label})
	if err != nil {
		return nil, r.apiError(err, "list")
	}
	var documents [][]byte
	for _, s := range found.Items {
		if raw := s.Data[documentKey]; len(raw) > 0 { // A new stack has only its lock.
			documents = append(documents, raw)
		}
	}
	return stack.DecodeRecords(documents)
}

// Open implements [stack.Records].
func (r *Records) Open(ctx context.Context, id core.ID) (stack.Session, error) {
	api := r.secrets
	holder := r.o.Holder + " (" + uuid.NewString()[:8] + ")"
	for {
		s, err := api.Get(ctx, secretName(id), metav1.GetOptions{})
		missing := apierrors.IsNotFound(err)
		if err != nil && !missing {
			return nil, r.apiError(err, "read")
		}
		if missing {
			s = &corev1.Secret{Type: secretType, ObjectMeta: metav1.ObjectMeta{Name: secretName(id), Labels: map[string]string{label: "true"}}}
		}
		if other := s.Annotations[holderKey]; other != "" {
			until, err := time.Parse(time.RFC3339, s.Annotations[untilKey])
			if err == nil && r.o.Now().Before(until) {
				return nil, stack.LockedError(id, fmt.Sprintf("%s, which holds its lock until %s", other, until.UTC().Format(time.RFC3339)))
			}
		}
		r.setLock(s, holder)
		if missing {
			s, err = r.create(ctx, s)
		} else {
			s, err = api.Update(ctx, s, metav1.UpdateOptions{})
		}
		if apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) {
			continue // Another process wrote first, so read the lock again.
		}
		if err != nil {
			return nil, r.apiError(err, "lock")
		}
		session := &session{r: r, id: id, holder: holder, secret: s, stop: make(chan struct{}), stopped: make(chan struct{})}
		if err := session.Load(id, s.Data[documentKey]); err != nil {
			return nil, err
		}
		session.ctx, session.cancel = context.WithCancelCause(ctx)
		go session.renew()
		return session, nil
	}
}

func (r *Records) setLock(s *corev1.Secret, holder string) {
	if s.Annotations == nil {
		s.Annotations = map[string]string{}
	}
	s.Annotations[holderKey] = holder
	s.Annotations[untilKey] = r.o.Now().Add(r.o.Lease).UTC().Format(time.RFC3339)
}

// create creates the Secret and, if necessary, its namespace.
func (r *Records) create(ctx context.Context, s *corev1.Secret) (*corev1.Secret, error) {
	created, err := r.secrets.Create(ctx, s, metav1.CreateOptions{})
	if !apierrors.IsNotFound(err) {
		return created, err
	}
	_, err = r.o.Client.CoreV1().Namespaces().Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: r.o.Namespace}},
		metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return nil, err
	}
	return r.secrets.Create(ctx, s, metav1.CreateOptions{})
}

type session struct {
	r      *Records
	id     core.ID
	ctx    context.Context
	cancel context.CancelCauseFunc
	holder string

	stack.WorkingCopy // Its lock also guards the fields below.
	secret            *corev1.Secret
	removed           bool
	// flushTimer writes the pending journal changes. It is nil if there are none.
	flushTimer *time.Timer

	stop, stopped chan struct{}
}

func (s *session) Context() context.Context { return s.ctx }

// renew periodically extends the lock. If renewal fails for most of the lease, it cancels the session before
// another process can acquire the lock.
func (s *session) renew() {
	defer close(s.stopped)
	tick := time.NewTicker(s.r.o.Lease / 4)
	defer tick.Stop()
	last := time.Now()
	for {
		select {
		case <-s.stop:
			return
		case <-tick.C:
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), s.r.o.Lease/4)
		err := s.write(ctx, nil)
		cancel()
		switch {
		case err == nil:
			last = time.Now()
		case core.IsCode(err, core.CodeFenced):
			return
		case time.Since(last) > s.r.o.Lease*3/5:
			s.cancel(core.Errorf(core.CodeFenced, "cannot renew the lock of stack %s: %w", s.id.Name(), err))
			return
		}
	}
}

// write applies change, which may be nil, to the document, stores it and extends the lock.
func (s *session) write(ctx context.Context, change func(*stack.Document)) error {
	s.Lock()
	defer s.Unlock()
	if s.removed {
		return nil
	}
	next, secret := s.Merge(), s.secret.DeepCopy()
	if change != nil || s.flushTimer != nil {
		if s.flushTimer != nil {
			s.flushTimer.Stop()
			s.flushTimer = nil
		}
		if change != nil {
			change(&next)
		}
		packed, err := next.Pack()
		if err != nil {
			return err
		}
		if len(packed) > maxPacked {
			return core.Errorf(core.CodeTooLarge, "the record of stack %s is %d KiB, which is too large for a Secret: "+
				"store it in a file (--record file:PATH), or split the stack", s.id.Name(), len(packed)>>10)
		}
		if secret.Data == nil {
			secret.Data = map[string][]byte{}
		}
		secret.Data[documentKey] = packed
	}
	s.r.setLock(secret, s.holder)
	written, err := s.update(ctx, secret)
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		lost := stack.LostError(s.id)
		s.cancel(lost)
		return lost
	}
	if err != nil {
		return s.r.apiError(err, "write")
	}
	s.secret, s.Doc = written, next
	return nil
}

// update writes the Secret and retries conflicts while this session is still the holder. A conflict can also
// come from a lost response to an earlier write or from an edit such as a new label.
func (s *session) update(ctx context.Context, secret *corev1.Secret) (*corev1.Secret, error) {
	api := s.r.secrets
	for {
		written, err := api.Update(ctx, secret, metav1.UpdateOptions{})
		if !apierrors.IsConflict(err) {
			return written, err
		}
		current, getErr := api.Get(ctx, secret.Name, metav1.GetOptions{})
		switch {
		case getErr != nil:
			return nil, getErr
		case current.Annotations[holderKey] != s.holder:
			return nil, err
		}
		secret.ResourceVersion = current.ResourceVersion
	}
}

// SaveOutputs writes new entries and removals immediately. It batches updates of existing entries, because each write
// replaces the whole Secret. If the process is killed before a flush, the objects are still recorded as planned
// and are recognized by the stack's owner label.
func (s *session) SaveOutputs(ctx context.Context, put []core.Output, drop []core.ID) error {
	s.Lock()
	known := map[string]bool{}
	for _, o := range s.Doc.Journal {
		known[o.ID.Key()] = true
	}
	deferrable := len(drop) == 0
	for _, o := range put {
		deferrable = deferrable && known[o.ID.Key()]
	}
	if !deferrable {
		s.Unlock()
		return s.write(ctx, func(d *stack.Document) {
			d.Journal = stack.ApplyChanges(d.Journal, stack.JournalChange{Put: put, Drop: drop})
		})
	}
	defer s.Unlock()
	if cause := context.Cause(s.ctx); cause != nil {
		return cause
	}
	s.Pending = append(s.Pending, stack.JournalChange{Put: put})
	if s.flushTimer == nil {
		s.flushTimer = time.AfterFunc(flushDelay, func() {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), s.r.o.Lease/4)
			defer cancel()
			_ = s.write(ctx, func(*stack.Document) {}) // Losing the lock cancels the session's context.
		})
	}
	return nil
}

// flushDelay is how long journal updates are batched.
const flushDelay = 500 * time.Millisecond

func (s *session) Save(ctx context.Context, r stack.Record) error {
	return s.write(ctx, func(d *stack.Document) { d.Record = r })
}

func (s *session) Remove(ctx context.Context) error {
	s.Lock()
	defer s.Unlock()
	err := s.r.secrets.Delete(ctx, s.secret.Name, *metav1.NewRVDeletionPrecondition(s.secret.ResourceVersion))
	switch {
	case apierrors.IsConflict(err):
		lost := stack.LostError(s.id)
		s.cancel(lost)
		return lost
	case err != nil && !apierrors.IsNotFound(err):
		return s.r.apiError(err, "delete")
	}
	s.removed = true
	return nil
}

// Close unlocks the stack. It deletes the Secret if nothing was recorded.
func (s *session) Close() error {
	close(s.stop)
	<-s.stopped
	s.Lock()
	pending := s.flushTimer != nil
	s.Unlock()
	if pending && s.ctx.Err() == nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), s.r.o.Lease/4)
		defer cancel()
		if err := s.write(ctx, nil); err != nil && !core.IsCode(err, core.CodeFenced) {
			return err
		}
	}
	defer s.cancel(errors.New("the session is closed"))
	s.Lock()
	defer s.Unlock()
	if s.removed || s.ctx.Err() != nil && core.IsCode(context.Cause(s.ctx), core.CodeFenced) {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), s.r.o.Lease/4)
	defer cancel()
	var err error
	if len(s.secret.Data[documentKey]) == 0 {
		err = s.r.secrets.Delete(ctx, s.secret.Name, *metav1.NewRVDeletionPrecondition(s.secret.ResourceVersion))
	} else {
		unlocked := s.secret.DeepCopy()
		delete(unlocked.Annotations, holderKey)
		delete(unlocked.Annotations, untilKey)
		_, err = s.r.secrets.Update(ctx, unlocked, metav1.UpdateOptions{})
	}
	if err != nil && !apierrors.IsConflict(err) && !apierrors.IsNotFound(err) {
		return s.r.apiError(err, "unlock")
	}
	return nil
}
