package authority

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/testenv/cloudauthtest"
)

// tenants is a policy under which tenants have written everything, and the authors of a pack may read no secrets.
type tenants struct{ Policy }

func (tenants) Trusts(core.Resource) bool { return false }

func (tenants) CheckLink(context.Context, core.Resource, core.ID) error {
	return core.Errorf(core.CodeForbidden, "the pack's author may not read the secrets")
}

func issuerWith(credentials ...cloudauth.Credential) Issuer {
	granted := cloudauthtest.Programs{}
	for _, c := range credentials {
		granted[c.Cloud] = cloudauth.Identity{Credential: c}
	}
	return Issuer{Policy: tenants{Unconfined}, Clouds: granted}
}

func role(account, name string) []cloudauth.Credential {
	return []cloudauth.Credential{{Cloud: cloudauth.InAWS, Name: "default", RoleARN: "arn:aws:iam::" + account + ":role/" + name}}
}

func key(version string) []cloudauth.Credential {
	return []cloudauth.Credential{{Cloud: cloudauth.InAWS, Name: "default", Key: "hunter-" + version, KeyVersion: version}}
}

var run = Subject{
	Environment: core.Resource{ID: core.GroupID("g").Resource("Applications.Core/environments", "e")},
	Code:        Code{Name: "default", Source: "module"},
}

// recordOf returns the stored record of a run that asked for its identity in AWS.
func recordOf(t *testing.T, credentials []cloudauth.Credential) (r Record) {
	a, err := issuerWith(credentials...).ForRun(t.Context(), run)
	_, _ = a.Identity(t.Context(), cloudauth.InAWS)
	raw, _ := json.Marshal(a.Record())
	if err = errors.Join(err, json.Unmarshal(raw, &r)); err != nil || strings.Contains(string(raw), "hunter") {
		t.Fatalf("got the record %s and %v, want one without a key", raw, err)
	}
	return r
}

func TestLaterRunsGetOnlyAnIdentityThatContinuesTheEarlierOne(t *testing.T) {
	const without = "runs without an identity"
	for name, c := range map[string]struct {
		before, now        []cloudauth.Credential
		unregistered, gone bool
		// apply and destroy are parts of the errors.
		apply, destroy string
	}{
		"unchanged":                    {before: role("1", "a"), now: role("1", "a")},
		"another role of the account":  {before: role("1", "a"), now: role("1", "b")},
		"a rotated key":                {before: key("1"), now: key("2")},
		"never granted":                {apply: without, destroy: without},
		"granted since":                {now: role("1", "a"), destroy: without},
		"revoked":                      {before: role("1", "a"), apply: "nothing was changed", destroy: "grant one"},
		"another account":              {before: role("1", "a"), now: role("2", "a"), apply: "account 1", destroy: "account 1"},
		"an unregistered module":       {before: key("1"), now: key("1"), unregistered: true},
		"a new key for such a module":  {before: key("1"), now: key("2"), unregistered: true, destroy: "register the recipe"},
		"a new role for such a module": {before: role("1", "a"), now: role("1", "b"), unregistered: true, destroy: "register the recipe"},
		"a deleted environment":        {before: role("1", "a"), now: role("1", "a"), gone: true, destroy: "was deleted or replaced"},
	} {
		t.Run(name, func(t *testing.T) {
			record, issuer, later := recordOf(t, c.before), issuerWith(c.now...), run
			apply, applyErr := issuer.ForRun(t.Context(), run)
			if c.unregistered {
				later.Code = Code{}
			}
			if c.gone {
				later.Environment = core.Resource{}
			}
			destroy, err := issuer.ForStored(t.Context(), later, record)
			if err = errors.Join(err, applyErr, apply.Inherit(t.Context(), record)); err != nil {
				t.Fatal(err)
			}
			for i, a := range []Authority{apply, destroy} {
				_, err := a.Identity(t.Context(), cloudauth.InAWS)
				if errors.Is(err, cloudauth.ErrNotGranted) {
					err = errors.New(without)
				}
				if want := []string{c.apply, c.destroy}[i]; (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
					t.Errorf("%s: got %v, want %q", []string{"apply", "destroy"}[i], err, want)
				}
			}
		})
	}
}

func TestAuthorsOfAPackInTheSameGroupNeedTheRightToTheIdentity(t *testing.T) {
	for group, allowed := range map[string]bool{"g": false, "platform": true} {
		s := run
		s.Code.Pack.ID = core.GroupID(group).Resource("Radius.Core/recipePacks", "p")
		a, err := issuerWith(key("1")...).ForRun(t.Context(), s)
		if err == nil {
			_, err = a.Identity(t.Context(), cloudauth.InAWS)
		}
		if (err == nil) != allowed {
			t.Errorf("a pack of group %s: got %v, want allowed = %v", group, err, allowed)
		}
	}
}

func TestZeroAuthorityHasNoIdentity(t *testing.T) {
	if _, err := (Authority{}).Identity(t.Context(), cloudauth.InAWS); err == nil || (Authority{}).Clouds() != nil {
		t.Error("the zero authority has a cloud identity")
	}
}
