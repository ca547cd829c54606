// Package scripted is a cloud provider backed by a simulated account. The account supports every request kind
// and records every call and every credential issued or revoked. Tests can script refusals, delays and lost
// responses.
//
// The account is stored in memory, in a file, or in another process that serves it over loopback, so that it
// can outlive a killed provider as a real cloud does. The provider runs with the same permissions as any other.
package scripted

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/provider"
)

// These are the operations of an account. Each corresponds to one cloud call.
const (
	OpEnsureIdentity     = "ensure-identity"
	OpOwnsIdentity       = "owns-identity"
	OpEnsureSecretAccess = "ensure-secret-access"
	OpSecretValues       = "secret-values"
	OpEnsureBucket       = "ensure-bucket"
	OpOwnsBucket         = "owns-bucket"
	OpEnsureBucketAccess = "ensure-bucket-access"
	OpIssue              = "issue"
	OpUsable             = "usable"
	OpEnd                = "end"
	OpList               = "list"
	OpEnsureWrappingKey  = "ensure-wrapping-key"
)

// Call is an operation with its arguments.
type Call struct {
	Op      string
	Request provider.Request
	// Name is the ServiceAccount, identity, bucket, key or credential's id.
	Name     string
	Bucket   *provider.BucketAsk       `json:",omitempty"`
	Access   *v1alpha1.SecretAccessAsk `json:",omitempty"`
	IDs      []string                  `json:",omitempty"`
	Identity string                    `json:",omitempty"`
}

// Answer is the result of a call.
type Answer struct {
	Text        string            `json:",omitempty"`
	Annotations map[string]string `json:",omitempty"`
	Thing       provider.Thing
	Yes         bool              `json:",omitempty"`
	Values      map[string][]byte `json:",omitempty"`
	// ID, AccessKey and SecretKey are separate fields because [provider.Credential] does not encode its keys.
	ID, AccessKey, SecretKey string            `json:",omitempty"`
	Issued                   []provider.Issued `json:",omitempty"`
}

// Record is an event in the account's history.
type Record struct {
	At time.Time
	// Event is "call", "issued" or "ended".
	Event   string
	Op      string           `json:",omitempty"`
	Subject v1alpha1.Subject `json:",omitzero"`
	// ID is the credential's id or the call's Name.
	ID string `json:",omitempty"`
}

// Script makes calls fail.
type Script struct {
	// Op selects the calls to affect. Empty selects all.
	Op string
	// Times is the number of calls to affect. Zero means all until the script is replaced.
	Times int
	// Phase makes the call return a Waiting or Failed error with the message Text. Text without Phase is a
	// plain error, and Moved returns [provider.ErrMoved].
	Phase v1alpha1.Phase
	Text  string
	Moved bool
	// Lost executes the call but drops its response.
	Lost bool
	// Delay is how long to wait before handling the call.
	Delay time.Duration
}

// err returns the error that the script describes, or nil.
func (s Script) err() error {
	switch {
	case s.Moved:
		return provider.ErrMoved
	case s.Phase == v1alpha1.PhaseWaiting:
		return provider.Waiting("%s", s.Text)
	case s.Phase == v1alpha1.PhaseFailed:
		return provider.Refused("%s", s.Text)
	case s.Text != "":
		return errors.New(s.Text)
	}
	return nil
}

type resource struct {
	Installation string
	Subject      v1alpha1.Subject
	CreatedAt    time.Time
	// Account and Location are where the resource was created.
	Account, Location string
	Ask               *provider.BucketAsk `json:",omitempty"`
	// Granted lists the identities that have access.
	Granted []string `json:",omitempty"`
}

type key struct {
	Identity, Bucket, AccessKey, SecretKey string
	Subject                                v1alpha1.Subject
	CreatedAt                              time.Time
	EndedAt                                time.Time `json:",omitzero"`
}

// Account is a simulated cloud account. It is safe for concurrent use.
type Account struct {
	mu    sync.Mutex
	path  string
	now   func() time.Time
	state struct {
		Identities map[string]*resource
		Buckets    map[string]*resource
		Keys       map[string]*key
		// Secrets overrides the generated secret values. A nil entry means that the secret has no value.
		Secrets map[string][]byte
		Access  map[string]v1alpha1.SecretAccessAsk
		Records []Record
	}
	// scripts is keyed by project.
	scripts map[string][]*Script
}

// NewAccount returns an in-memory account. If path is not empty, the account is loaded from and saved to that
// file.
func NewAccount(path string) (*Account, error) {
	a := &Account{path: path, now: time.Now, scripts: map[string][]*Script{}}
	st := &a.state
	if path != "" {
		raw, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(raw, st)
		}
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("read the account file: %w", err)
		}
	}
	if st.Identities == nil {
		st.Identities = map[string]*resource{}
	}
	if st.Buckets == nil {
		st.Buckets = map[string]*resource{}
	}
	if st.Keys == nil {
		st.Keys = map[string]*key{}
	}
	if st.Secrets == nil {
		st.Secrets = map[string][]byte{}
	}
	if st.Access == nil {
		st.Access = map[string]v1alpha1.SecretAccessAsk{}
	}
	return a, nil
}

// Script replaces the scripts for a project's calls.
func (a *Account) Script(project string, scripts ...Script) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.scripts[project] = nil
	for _, s := range scripts {
		a.scripts[project] = append(a.scripts[project], &s)
	}
}

// Records returns the account's history.
func (a *Account) Records() []Record {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.state.Records)
}

// SetSecret sets the value of a secret. A nil value removes it.
func (a *Account) SetSecret(id string, value []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.state.Secrets[id] = value
}

// Plant creates a bucket with another owner: another customer if installation is empty, and otherwise another
// installation.
func (a *Account) Plant(bucket, account, installation string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.state.Buckets[bucket] = &resource{Installation: installation, Account: account, CreatedAt: a.now()}
}

// Lose simulates the manual deletion of a bucket.
func (a *Account) Lose(bucket string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.state.Buckets, bucket)
}

// Granted returns the identities that have access to a bucket.
func (a *Account) Granted(bucket string) []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if b := a.state.Buckets[bucket]; b != nil {
		return slices.Clone(b.Granted)
	}
	return nil
}

// Revoke simulates the manual removal of all grants on a bucket.
func (a *Account) Revoke(bucket string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if b := a.state.Buckets[bucket]; b != nil {
		b.Granted = nil
	}
}

// Holds reports whether a bucket or identity exists.
func (a *Account) Holds(name string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.state.Buckets[name] != nil || a.state.Identities[name] != nil
}

// Reaches reports whether a credential can currently access a bucket.
func (a *Account) Reaches(accessKey, secretKey, bucket string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, k := range a.state.Keys {
		if k.AccessKey == accessKey && k.SecretKey == secretKey && k.EndedAt.IsZero() {
			b := a.state.Buckets[bucket]
			return b != nil && slices.Contains(b.Granted, k.Identity)
		}
	}
	return false
}

// Live returns the ids of a project's unrevoked credentials.
func (a *Account) Live(project string) []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	var ids []string
	for id, k := range a.state.Keys {
		if k.Subject.Project == project && k.EndedAt.IsZero() {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// ErrLost is returned by a call whose response was dropped.
var ErrLost = errors.New("connection reset by peer")

// Do executes a call.
func (a *Account) Do(ctx context.Context, c Call) (Answer, error) {
	s := a.recordCall(c)
	if s.Delay > 0 && core.Sleep(ctx, s.Delay) != nil {
		return Answer{}, ctx.Err()
	}
	if err := s.err(); err != nil {
		return Answer{}, err
	}
	answer, err := a.applyAndSave(c)
	if s.Lost {
		return Answer{}, ErrLost
	}
	return answer, err
}

// recordCall records the call and consumes one use of the first matching script, which it returns.
func (a *Account) recordCall(c Call) Script {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.record(Record{Event: "call", Op: c.Op, Subject: c.Request.Subject, ID: c.Name})
	for _, s := range a.scripts[c.Request.Subject.Project] {
		if s.Times < 0 || s.Op != "" && s.Op != c.Op {
			continue
		}
		matched := *s
		if s.Times > 0 {
			if s.Times--; s.Times == 0 {
				s.Times = -1
			}
		}
		return matched
	}
	return Script{}
}

func (a *Account) record(r Record) {
	r.At = a.now()
	a.state.Records = append(a.state.Records, r)
}

// IdentityOf returns the name of the subject's identity.
func IdentityOf(account string, s v1alpha1.Subject) string {
	name := s.Project
	if s.Service != "" {
		name = s.Service + "." + s.Project
	}
	return name + "@" + account + ".scripted"
}

func (o *resource) belongsTo(r provider.Request) bool {
	return o != nil && o.Account == r.Account && o.Installation == r.Installation && o.Subject == r.Subject
}

func (a *Account) applyAndSave(c Call) (Answer, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	answer, err := a.apply(c)
	if err != nil {
		return answer, err
	}
	return answer, a.save()
}

// serviceWithTakenBucket names a service whose bucket somebody else holds, so that a person can see a refusal.
const serviceWithTakenBucket = "bucket-is-taken"

func (a *Account) apply(c Call) (Answer, error) {
	r, st := c.Request, &a.state
	newResource := func() *resource {
		return &resource{Installation: r.Installation, Subject: r.Subject, CreatedAt: a.now(), Account: r.Account, Location: r.Location}
	}
	switch c.Op {
	case OpEnsureIdentity:
		name := IdentityOf(r.Account, r.Subject)
		created := st.Identities[name] == nil
		if created {
			st.Identities[name] = newResource()
		}
		if !st.Identities[name].belongsTo(r) {
			return Answer{}, provider.Refused("the identity belongs to another installation")
		}
		return Answer{
			Text: name, Annotations: map[string]string{"scripted.example/identity": c.Name},
			Thing: provider.Thing{Made: created, CreatedAt: st.Identities[name].CreatedAt},
		}, nil
	case OpOwnsIdentity:
		return Answer{Yes: c.Name == IdentityOf(r.Account, r.Subject) && st.Identities[c.Name].belongsTo(r)}, nil
	case OpEnsureSecretAccess:
		st.Access[c.Access.Identity] = *c.Access
		return Answer{}, nil
	case OpSecretValues:
		values := map[string][]byte{}
		for _, id := range c.IDs {
			if v, set := st.Secrets[id]; !set {
				values[id] = []byte("scripted-value-of-" + id)
			} else if v != nil {
				values[id] = v
			}
		}
		return Answer{Values: values}, nil
	case OpEnsureBucket:
		b := st.Buckets[c.Bucket.Name]
		created := b == nil
		switch {
		case created && r.Subject.Service == serviceWithTakenBucket:
			return Answer{}, provider.Taken(c.Bucket.Name)
		case created:
			b = newResource()
			st.Buckets[c.Bucket.Name] = b
		case b.Subject == r.Subject && b.Installation == r.Installation && (b.Account != r.Account || b.Location != r.Location):
			return Answer{}, provider.ErrMoved
		case !b.belongsTo(r):
			return Answer{}, provider.Taken(c.Bucket.Name)
		}
		b.Ask = c.Bucket
		return Answer{Text: c.Bucket.Name, Thing: provider.Thing{Made: created, CreatedAt: b.CreatedAt}}, nil
	case OpOwnsBucket:
		return Answer{Yes: st.Buckets[c.Name].belongsTo(r)}, nil
	case OpEnsureWrappingKey:
		return Answer{}, nil
	}
	return a.applyCredentialCall(c)
}

// applyCredentialCall runs the calls of [provider.Credentials].
func (a *Account) applyCredentialCall(c Call) (Answer, error) {
	r, st := c.Request, &a.state
	switch c.Op {
	case OpEnsureBucketAccess:
		b := st.Buckets[c.Name]
		if b == nil {
			return Answer{}, provider.Refused("bucket %s does not exist", c.Name)
		}
		if !slices.Contains(b.Granted, c.Identity) {
			b.Granted = append(b.Granted, c.Identity)
		}
		return Answer{}, nil
	case OpIssue:
		id := "key-" + strings.ToLower(rand.Text()[:12])
		k := &key{
			Identity: c.Identity, Bucket: c.Name, AccessKey: "SCRIPTED" + rand.Text(), SecretKey: rand.Text() + rand.Text(),
			Subject: r.Subject, CreatedAt: a.now(),
		}
		st.Keys[id] = k
		a.record(Record{Event: "issued", Subject: r.Subject, ID: id})
		return Answer{ID: id, AccessKey: k.AccessKey, SecretKey: k.SecretKey}, nil
	case OpUsable:
		if k := st.Keys[c.Name]; k == nil || !k.EndedAt.IsZero() {
			return Answer{}, provider.Refused("the credential has been revoked")
		}
		return Answer{}, nil
	case OpEnd:
		if k := st.Keys[c.Name]; k != nil && k.EndedAt.IsZero() {
			k.EndedAt = a.now()
			a.record(Record{Event: "ended", Subject: r.Subject, ID: c.Name})
		}
		return Answer{}, nil
	case OpList:
		var l []provider.Issued
		for _, id := range slices.Sorted(maps.Keys(st.Keys)) {
			if k := st.Keys[id]; k.Identity == c.Identity && k.EndedAt.IsZero() {
				l = append(l, provider.Issued{ID: id, CreatedAt: k.CreatedAt})
			}
		}
		return Answer{Issued: l}, nil
	}
	return Answer{}, fmt.Errorf("unknown operation %q", c.Op)
}

// save writes the account file atomically.
func (a *Account) save() error {
	if a.path == "" {
		return nil
	}
	raw, err := json.MarshalIndent(a.state, "", " ")
	if err != nil {
		return err
	}
	return atomicfile.Write(a.path, raw, 0o600)
}
