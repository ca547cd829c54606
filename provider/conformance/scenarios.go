package conformance

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/provider/scripted"
)

const (
	kIdentity   = v1alpha1.KindIdentity
	kAccess     = v1alpha1.KindSecretAccess
	kSync       = v1alpha1.KindSecretSync
	kBucket     = v1alpha1.KindBucket
	kCredential = v1alpha1.KindBucketCredential
	kKey        = v1alpha1.KindWrappingKey
)

// The headings of docs/reference/cloud-protocol.md that [Scenario.Rules] refers to.
const (
	sectionPermissions = "Permissions"
	sectionRequest     = "Request spec"
	sectionKinds       = "Request kinds"
	sectionBucketNames = "Bucket names"
	sectionSecretIDs   = "Secret ids"
	sectionOwnership   = "Ownership"
	sectionAnswer      = "Request status"
	sectionJournal     = "Credential journal"
	sectionRotation    = "Rotation"
	sectionSettings    = "Settings"
)

var storageKinds = []string{kIdentity, kBucket, kCredential}

// Scenarios returns all scenarios.
func Scenarios() []Scenario {
	return append([]Scenario{
		{Name: "an identity is answered", run: checkIdentity,
			Rules: []string{sectionKinds, sectionAnswer}, Kinds: []string{kIdentity}},
		{Name: "a service's bucket is answered under its name", run: checkBucket,
			Rules: []string{sectionBucketNames, sectionAnswer}, Kinds: []string{kBucket}},
		{Name: "buckets of names that join alike are two", run: checkDistinctBucketNames,
			Rules: []string{sectionBucketNames}, Kinds: []string{kBucket}},
		{Name: "a backup bucket is granted to its project's database alone", run: checkBackupBucket,
			Rules: []string{sectionAnswer}, Kinds: storageKinds},
		{Name: "access to secrets is answered", run: checkSecretAccess,
			Rules: []string{sectionKinds, sectionSecretIDs}, Kinds: []string{kIdentity, kAccess}},
		{Name: "a wrapping key is answered", run: checkWrappingKey,
			Rules: []string{sectionKinds}, Kinds: []string{kIdentity, kKey}},
		{Name: "a Secret is kept in step with the account", run: checkSecretSync,
			Rules: []string{sectionKinds}, Kinds: []string{kSync}, NeedsScript: true},
		{Name: "a kind that is not implemented is Failed in the contract's words", run: checkUnknownKind,
			Rules: []string{sectionRequest, sectionAnswer}},
		{Name: "parameters are a closed set", run: checkInvalidParameters,
			Rules: []string{sectionKinds}},
		{Name: "what is not the subject's is refused", run: checkForeignResources,
			Rules: []string{sectionRequest, sectionOwnership}},
		{Name: "another provider's request is left alone", run: checkOtherProvider,
			Rules: []string{sectionRequest}, Kinds: []string{kIdentity}},
		{Name: "what was made in another account or location is not served", run: checkMovedBucket,
			Rules: []string{sectionAnswer, sectionSettings}, Kinds: []string{kBucket}},
		{Name: "what is deleted and asked for again is Recovered", run: checkRecovery,
			Rules: []string{sectionAnswer, sectionOwnership}, Kinds: storageKinds},
		{Name: "nothing is made without a request", run: checkNoUnrequestedCalls,
			Rules: []string{sectionOwnership}, Kinds: []string{kIdentity}, NeedsScript: true},
		{Name: "a bucket held by someone else is Failed and left alone", run: checkTakenBucket,
			Rules: []string{sectionOwnership}, Kinds: storageKinds, NeedsScript: true},
		{Name: "a bucket that is gone is told, and none is made in its place", run: checkLostBucket,
			Rules: []string{sectionOwnership}, Kinds: []string{kBucket}, NeedsScript: true},
		{Name: "the cloud's refusals are told, and tried again", run: checkCloudErrors,
			Rules: []string{sectionAnswer}, Kinds: []string{kIdentity, kBucket}, NeedsScript: true},
	}, credentialScenarios()...)
}

func checkIdentity(t *T) {
	p := t.project()
	for _, s := range []subject{t.service(p, "reports"), t.projectSubject(p)} {
		o := t.expectReady(t.identity(s))
		a, err := v1alpha1.ParseIdentityAnswer(o.Status.Outputs)
		if err != nil {
			t.errorf("invalid identity outputs: %v", err)
		}
		if second := t.expectReady(t.identity(s)); second.Status.Outputs[v1alpha1.OutputIdentity] != a.Identity {
			t.errorf("the identity of %s changed from %q", s, a.Identity)
		}
	}
}

func checkBucket(t *T) {
	s := t.service(t.project(), "reports")
	r := t.bucket(s)
	o := t.expectReady(r)
	want, err := v1alpha1.BucketName(t.NamePrefix, s.Project, s.Service)
	t.must(err)
	if got := o.Status.Outputs[v1alpha1.OutputBucket]; got != want {
		t.errorf("the bucket is %q, not %q", got, want)
	}
	if o.Status.Phase != v1alpha1.PhaseReady {
		t.errorf("a new bucket is %s, want Ready", o.Status.Phase)
	}
	// Changing the parameters updates the same bucket.
	r.parameters[v1alpha1.ParamCORSOrigins] = "https://a.example"
	if o = t.expectReady(r); o.Status.Outputs[v1alpha1.OutputBucket] != want || o.Status.Phase != v1alpha1.PhaseReady {
		t.errorf("after changing the origins: got %s and bucket %q, want Ready and the same bucket", o.Status.Phase,
			o.Status.Outputs[v1alpha1.OutputBucket])
	}
}

func checkDistinctBucketNames(t *T) {
	p := t.project()
	name := func(service string) string {
		return t.expectReady(t.bucket(t.service(p, service))).Status.Outputs[v1alpha1.OutputBucket]
	}
	long := strings.Repeat("s", 62)
	a, b := name(long+"a"), name(long+"b")
	if a == b || len(a) > 63 || len(b) > 63 {
		t.errorf("got buckets %q and %q, want distinct names of at most 63 characters", a, b)
	}
}

func checkBackupBucket(t *T) {
	p := t.project()
	db, s := t.projectSubject(p), t.service(p, "reports")
	r := t.prepareCredential(db)
	o := t.expectReady(r)
	access, key := keyPair(t.secret(db.namespace(), o.Status.Outputs[v1alpha1.OutputSecretName]))
	if access == "" || key == "" {
		t.errorf("the database's credential is not in Secret %s", o.Status.Outputs[v1alpha1.OutputSecretName])
	}
	own := t.prepareCredential(s)
	t.expectFailed(t.credential(s, own.parameters[v1alpha1.ParamIdentity], r.parameters[v1alpha1.ParamBucket]), v1alpha1.DetailBackupIdentity)
	// Another project's database uses an identity that does not belong to it.
	other := t.projectSubject(t.project())
	foreign := t.prepareCredential(other)
	t.expectFailed(t.credential(other, own.parameters[v1alpha1.ParamIdentity], foreign.parameters[v1alpha1.ParamBucket]),
		v1alpha1.DetailBackupIdentity)
	if sc, ok := t.scriptedOrSkip("which identities can access the backup bucket"); ok {
		if got := sc.Account.Granted(r.parameters[v1alpha1.ParamBucket]); len(got) != 1 || got[0] != r.parameters[v1alpha1.ParamIdentity] {
			t.errorf("the backup bucket is granted to %v, want only the database", got)
		}
	}
}

func checkSecretAccess(t *T) {
	s := t.service(t.project(), "reports")
	identity := t.expectReady(t.identity(s)).Status.Outputs[v1alpha1.OutputIdentity]
	own, read := v1alpha1.ServiceSecretPrefix(s.Project, s.Service), v1alpha1.ProjectSecretPrefix(s.Project)
	params := func(identity, own, read string) map[string]string {
		return map[string]string{v1alpha1.ParamIdentity: identity, v1alpha1.ParamOwn: own, v1alpha1.ParamRead: read}
	}
	t.expectReady(t.request(s, kAccess, params(identity, own, read)))
	t.expectFailed(t.request(s, kAccess, params(identity, v1alpha1.ServiceSecretPrefix(s.Project, "other"), read)), "no secret of")
	t.expectFailed(t.request(s, kAccess, params(identity, own, v1alpha1.ProjectSecretPrefix("other"))), "no secret of")
	t.expectFailed(t.request(s, kAccess, params("unknown", own, read)), "identity")
}

func checkWrappingKey(t *T) {
	p := t.projectSubject(t.project())
	identity := t.expectReady(t.identity(p)).Status.Outputs[v1alpha1.OutputIdentity]
	params := func(key string) map[string]string {
		return map[string]string{v1alpha1.ParamIdentity: identity, v1alpha1.ParamKey: key}
	}
	if t.Settings.KMSKey == "" {
		t.skips = append(t.skips, "the installation has no KMS key (ANKKA_CLOUD_KMS_KEY)")
		t.expectFailed(t.request(p, kKey, params("any")), "names no key")
		return
	}
	if o := t.expectReady(t.request(p, kKey, params(t.Settings.KMSKey))); o.Status.Outputs[v1alpha1.OutputKey] != t.Settings.KMSKey {
		t.errorf("got key %q, want the installation's key", o.Status.Outputs[v1alpha1.OutputKey])
	}
	t.expectFailed(t.request(p, kKey, params("another")), "another key")
	identity = "unknown"
	t.expectFailed(t.request(p, kKey, params(t.Settings.KMSKey)), "identity")
}

func checkSecretSync(t *T) {
	p := t.project()
	s := t.projectSubject(p)
	a, b := v1alpha1.ProjectSecretID(p, "stripe", "KEY"), v1alpha1.ProjectSecretID(p, "stripe", "OTHER")
	params := func(entries map[string]string, generation int64) map[string]string {
		m, err := v1alpha1.SecretSyncAsk{
			SecretName: v1alpha1.SyncedSecretName("stripe"), Entries: entries, EntryGeneration: generation,
		}.Parameters()
		t.must(err)
		return m
	}
	account := t.Scripted.Account
	account.SetSecret(a, []byte("first-value-of-the-key"))
	o := t.expectReady(t.request(s, kSync, params(map[string]string{"KEY": a, "OTHER": b}, 3)))
	if o.Status.Outputs[v1alpha1.OutputEntryGeneration] != "3" {
		t.errorf("got entry generation %q, want 3", o.Status.Outputs[v1alpha1.OutputEntryGeneration])
	}
	name := v1alpha1.SyncedSecretName("stripe")
	if got := t.secret(s.namespace(), name); got == nil || string(got.Data["KEY"]) != "first-value-of-the-key" || len(got.Data) != 2 {
		t.errorf("the Secret does not match the account")
	}
	account.SetSecret(a, []byte("second-value-of-the-key"))
	t.eventually("the Secret follows a change in the account", func() bool {
		got := t.secret(s.namespace(), name)
		return got != nil && string(got.Data["KEY"]) == "second-value-of-the-key"
	})
	t.expectReady(t.request(s, kSync, params(map[string]string{"KEY": a}, 4)))
	if got := t.secret(s.namespace(), name); got == nil || len(got.Data) != 1 {
		t.errorf("a removed entry is still in the Secret")
	}
	account.SetSecret(b, nil)
	r := t.request(s, kSync, params(map[string]string{"KEY": a, "OTHER": b}, 5))
	t.apply(r)
	t.await(r, "waiting for a value", func(o *v1alpha1.CloudResource) bool {
		return o.Status.Phase == v1alpha1.PhaseWaiting && strings.Contains(o.Status.Detail, "OTHER")
	})
	account.SetSecret(b, []byte("there-now-at-last"))
	t.awaitResult(r)
}

func checkUnknownKind(t *T) {
	s := t.service(t.project(), "reports")
	r := t.request(s, "a-future-kind", map[string]string{"any": "thing"})
	o := t.expectFailed(r, "")
	if want := v1alpha1.DetailNotImplemented(r.kind, o.Status.ProviderVersion); o.Status.Detail != want {
		t.errorf("got detail %q, want %q", o.Status.Detail, want)
	}
	for _, kind := range t.Unimplemented {
		s := s
		if kind == kSync || kind == kKey {
			s = t.projectSubject(s.Project)
		}
		r := t.request(s, kind, map[string]string{v1alpha1.ParamSecretName: "x" + v1alpha1.SyncedSecretEnding})
		o := t.expectFailed(r, "")
		if want := v1alpha1.DetailNotImplemented(kind, o.Status.ProviderVersion); o.Status.Detail != want {
			t.errorf("got detail %q, want %q", o.Status.Detail, want)
		}
	}
}

func checkInvalidParameters(t *T) {
	p := t.project()
	n := 0
	fresh := func() subject { n++; return t.service(p, fmt.Sprintf("s%d", n)) }
	for _, kind := range []string{kIdentity, kBucket, kAccess, kCredential} {
		if slices.Contains(t.Unimplemented, kind) {
			t.skips = append(t.skips, "parameters of kind "+kind+", which is not implemented")
			continue
		}
		complete := func(s subject) *request {
			switch kind {
			case kIdentity:
				return t.identity(s)
			case kBucket:
				return t.bucket(s)
			case kAccess:
				return t.request(s, kind, map[string]string{v1alpha1.ParamIdentity: "any", v1alpha1.ParamOwn: "", v1alpha1.ParamRead: ""})
			}
			return t.credential(s, "any", "any")
		}
		more := complete(fresh())
		more.parameters["colour"] = "blue"
		t.expectFailed(more, "colour")
		fewer := complete(fresh())
		missing := v1alpha1.ParameterNames(kind)[0]
		delete(fewer.parameters, missing)
		t.expectFailed(fewer, missing)
	}
	if !slices.Contains(t.Unimplemented, kBucket) {
		for name, value := range map[string]string{
			v1alpha1.ParamVersioning: "yes", v1alpha1.ParamSoftDeleteDays: "-1", v1alpha1.ParamPurpose: "other", v1alpha1.ParamNamePrefix: "-x",
			v1alpha1.ParamCORSOrigins: "not an origin", v1alpha1.ParamNoncurrentVersionDays: "0x1",
		} {
			r := t.bucket(fresh())
			r.parameters[name] = value
			t.expectFailed(r, name)
		}
	}
}

// checkForeignResources tries each way of requesting another subject's resources.
func checkForeignResources(t *T) {
	kind := kIdentity
	if slices.Contains(t.Unimplemented, kind) {
		kind = kBucket
	}
	p, q := t.project(), t.project()
	validRequest := func(s subject) *request {
		if kind == kBucket {
			return t.bucket(s)
		}
		return t.identity(s)
	}
	a := t.service(p, "alpha")

	r := validRequest(a)
	r.owner = reference("", "", "", "")
	t.expectFailed(r, "owner")

	b, c := t.service(p, "beta"), t.service(p, "gamma")
	r = validRequest(b)
	r.owner = c.owner
	t.expectFailed(r, "not controlled by")

	// The subject belongs to another project than the namespace.
	d := t.service(q, "delta")
	r = validRequest(d)
	r.owner = t.service(p, "delta").owner // With an owner in another namespace, the request would be garbage-collected.
	r.otherNamespace = v1alpha1.Namespace(p)
	t.expectFailed(r, "namespace")

	// The request has another subject's name.
	e := t.service(p, "epsilon")
	r = validRequest(e)
	r.name = "zeta-" + kind
	t.expectFailed(r, "is named")

	if kind == kIdentity {
		r = t.identity(t.service(p, "eta"))
		r.parameters[v1alpha1.ParamServiceAccount] = "alpha"
		t.expectFailed(r, "ServiceAccount")
	}
	if slices.Contains(t.Unimplemented, kCredential) || slices.Contains(t.Unimplemented, kBucket) || kind != kIdentity {
		t.skips = append(t.skips, "credentials for another subject's bucket: the kinds are not implemented")
		return
	}
	checkForeignCredential(t, t.service(p, "theta"), d)
	// A workload or Recipe in the project may own requests for itself.
	w := t.workload(p, "adopted")
	r = t.identity(w)
	r.owner.BlockOwnerDeletion = nil
	t.apply(r)
	t.await(r, "fulfilled", func(o *v1alpha1.CloudResource) bool { return o.Status.Phase.Done() })
}

// checkForeignCredential requests a credential with the bucket, identity or Secret of another service.
func checkForeignCredential(t *T, requester, other subject) {
	foreign, own := t.prepareCredential(other), t.prepareCredential(requester)
	for _, x := range []struct{ param, value, want string }{
		{v1alpha1.ParamBucket, foreign.parameters[v1alpha1.ParamBucket], "bucket"},
		{v1alpha1.ParamIdentity, foreign.parameters[v1alpha1.ParamIdentity], "identity"},
		{v1alpha1.ParamSecretName, other.Service + v1alpha1.StorageSecretEnding, "Secret"},
	} {
		r := t.credential(own.subject, own.parameters[v1alpha1.ParamIdentity], own.parameters[v1alpha1.ParamBucket])
		r.parameters[x.param] = x.value
		t.expectFailed(r, x.want)
	}
	if s, ok := t.scriptedOrSkip("that nothing was issued or granted"); ok {
		if got := append(s.records(requester.Project, "issued"), s.records(other.Project, "issued")...); len(got) > 0 {
			t.errorf("%d credentials were issued, want none", len(got))
		}
		if got := s.Account.Granted(foreign.parameters[v1alpha1.ParamBucket]); len(got) > 0 {
			t.errorf("another subject's bucket is granted to %v", got)
		}
	}
}

func checkOtherProvider(t *T) {
	p := t.project()
	r := t.identity(t.service(p, "reports"))
	r.provider = "another-provider"
	t.apply(r)
	// Once a later request is fulfilled, the provider has seen this one.
	t.expectReady(t.identity(t.service(p, "other")))
	h := t.history(r.namespace())
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, o := range h.states[r.name] {
		if o.Status.Phase != "" || o.Status.ObservedGeneration != 0 {
			t.errorf("another provider's request has phase %s, want none", o.Status.Phase)
		}
	}
}

func checkMovedBucket(t *T) {
	p := t.project()
	for i, change := range []func(*v1alpha1.CloudResourceStatus){
		func(st *v1alpha1.CloudResourceStatus) { st.Account = "another-account" },
		func(st *v1alpha1.CloudResourceStatus) { st.Location = "another-location" },
	} {
		s := t.service(p, fmt.Sprintf("reports%d", i))
		r := t.bucket(s)
		o := t.expectReady(r)
		bucket := o.Status.Outputs[v1alpha1.OutputBucket]
		// Simulate a bucket that was created before the installation's settings changed.
		t.forgeStatus(o, change)
		r.parameters[v1alpha1.ParamCORSOrigins] = "https://moved.example"
		o = t.expectFailed(r, v1alpha1.DetailMoved)
		if o.Status.Detail != v1alpha1.DetailMoved {
			t.errorf("got detail %q, want exactly the protocol's message", o.Status.Detail)
		}
		if o.Status.Account == t.Settings.Account && o.Status.Location == t.Settings.Location {
			t.errorf("the status no longer has the bucket's original account and location")
		}
		if sc, ok := t.scriptedOrSkip("that no call reached the bucket"); ok {
			n := 0
			for _, c := range sc.records(p, "call") {
				if c.Op == scripted.OpEnsureBucket && c.ID == bucket {
					n++
				}
			}
			if n != 1 {
				t.errorf("the bucket was created or updated %d times, want 1", n)
			}
		}
	}
}

func checkRecovery(t *T) {
	s := t.service(t.project(), "reports")
	c := t.prepareCredential(s)
	t.expectReady(c)
	access, key := keyPair(t.secret(s.namespace(), v1alpha1.StorageSecretName(s.Subject)))
	bucket := c.parameters[v1alpha1.ParamBucket]
	t.deleteRequests(t.identity(s), t.bucket(s), c)
	if a, k := keyPair(t.secret(s.namespace(), v1alpha1.StorageSecretName(s.Subject))); a != access || k != key {
		t.errorf("the Secret did not outlive its request")
	}
	// Creation times are whole seconds.
	t.must(core.Sleep(t.ctx, 1100*time.Millisecond))
	b := t.expectReady(t.bucket(s))
	if b.Status.Phase != v1alpha1.PhaseRecovered || b.Status.Outputs[v1alpha1.OutputBucket] != bucket {
		t.errorf("got %s and bucket %q, want Recovered and the original bucket", b.Status.Phase, b.Status.Outputs[v1alpha1.OutputBucket])
	}
	if i := t.expectReady(t.identity(s)); i.Status.Outputs[v1alpha1.OutputIdentity] != c.parameters[v1alpha1.ParamIdentity] {
		t.errorf("the identity has changed")
	}
	if o := t.expectReady(c); o.Status.Phase != v1alpha1.PhaseReady ||
		o.Status.Outputs[v1alpha1.OutputSecretName] != v1alpha1.StorageSecretName(s.Subject) {
		t.errorf("the credential is %s, want Ready with the original Secret", o.Status.Phase)
	}
	if a, k := keyPair(t.secret(s.namespace(), v1alpha1.StorageSecretName(s.Subject))); a != access || k != key {
		t.errorf("the existing Secret was overwritten")
	}
	if sc, ok := t.scriptedOrSkip("that nothing in the account was deleted and the second credential was revoked"); ok {
		issued, ended := sc.records(s.Project, "issued"), sc.records(s.Project, "ended")
		if len(issued) != 2 || len(ended) != 1 || ended[0].ID != issued[1].ID {
			t.errorf("issued %d credentials and revoked %d, want 2 issued and the second revoked", len(issued), len(ended))
		}
		if !sc.Account.Holds(bucket) || !sc.Account.Holds(c.parameters[v1alpha1.ParamIdentity]) {
			t.errorf("the bucket or identity was deleted with the request")
		}
		if !sc.Account.Reaches(access, key, bucket) {
			t.errorf("the credential in the Secret cannot access the bucket")
		}
	}
}

func checkNoUnrequestedCalls(t *T) {
	active := t.project()
	idle := t.project()
	t.service(idle, "reports")
	t.expectReady(t.identity(t.service(active, "reports")))
	for _, r := range t.Scripted.Account.Records() {
		if r.Subject.Project == idle {
			t.errorf("%s was called for a project without requests", r.Op)
		}
		if r.Subject.Project == active && r.Op != scripted.OpEnsureIdentity {
			t.errorf("%s was called for a service that requested only an identity", r.Op)
		}
	}
}

func checkTakenBucket(t *T) {
	p := t.project()
	for i, holder := range []struct{ account, installation string }{
		{"another-account", ""}, {t.Settings.Account, "another-installation"}, {t.Settings.Account, ""},
	} {
		s := t.service(p, fmt.Sprintf("reports%d", i))
		name, err := v1alpha1.BucketName(t.NamePrefix, s.Project, s.Service)
		t.must(err)
		t.Scripted.Account.Plant(name, holder.account, holder.installation)
		t.expectFailed(t.bucket(s), name)
		// A credential is refused too, although the bucket's name matches the subject.
		identity := t.expectReady(t.identity(s)).Status.Outputs[v1alpha1.OutputIdentity]
		t.expectFailed(t.credential(s, identity, name), name)
		if got := t.Scripted.Account.Granted(name); len(got) > 0 {
			t.errorf("another owner's bucket is granted to %v", got)
		}
	}
	if got := t.Scripted.records(p, "issued"); len(got) > 0 {
		t.errorf("%d credentials were issued for another owner's bucket", len(got))
	}
}

// checkLostBucket deletes a reported bucket. The provider must not recreate it, which would hide the loss of
// its objects.
func checkLostBucket(t *T) {
	s := t.service(t.project(), "reports")
	r := t.bucket(s)
	bucket := t.expectReady(r).Status.Outputs[v1alpha1.OutputBucket]
	t.Scripted.Account.Lose(bucket)
	t.await(r, "Failed after the periodic recheck", func(o *v1alpha1.CloudResource) bool {
		return o.Status.Phase == v1alpha1.PhaseFailed && strings.Contains(o.Status.Detail, bucket)
	})
	r.parameters[v1alpha1.ParamCORSOrigins] = "https://a.example"
	t.expectFailed(r, bucket)
	if t.Scripted.Account.Holds(bucket) {
		t.errorf("bucket %s was recreated", bucket)
	}
}

func checkCloudErrors(t *T) {
	p := t.project()
	a := t.Scripted.Account
	s := t.service(p, "reports")
	canary := "Canary" + strings.Repeat("x7Q", 20)
	t.secrets = append(t.secrets, canary)
	b := t.bucket(s)

	script := func(sc scripted.Script) {
		sc.Op = scripted.OpEnsureBucket
		a.Script(p, sc)
	}
	script(scripted.Script{
		Phase: v1alpha1.PhaseFailed, Text: "permission buckets.create is missing \x1b[2J\u202e" + strings.Repeat("hostile ", 1<<17),
	})
	t.expectFailed(b, "permission buckets.create is missing")
	script(scripted.Script{Phase: v1alpha1.PhaseWaiting, Text: "the cloud asks to wait"})
	t.await(b, "Waiting with the cloud's message", func(o *v1alpha1.CloudResource) bool {
		return o.Status.Phase == v1alpha1.PhaseWaiting && strings.Contains(o.Status.Detail, "asks to wait")
	})
	script(scripted.Script{
		Text: "Put \"https://user:" + canary + "@cloud.invalid?X-Amz-Signature=" + canary + "\": Authorization: Bearer " + canary,
	})
	t.await(b, "Waiting with a redacted message", func(o *v1alpha1.CloudResource) bool {
		return o.Status.Phase == v1alpha1.PhaseWaiting && strings.Contains(o.Status.Detail, "cloud.invalid")
	})
	// The cause is fixed without a change to the request.
	a.Script(p)
	t.await(b, "Ready once the cause is gone", func(o *v1alpha1.CloudResource) bool { return o.Status.Phase.Done() })
}
