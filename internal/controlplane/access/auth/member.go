package auth

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// TypeCluster is the type under which registered member clusters are stored.
const TypeCluster = "System.Resources/clusters"

// JoinTokenLifetime is how long an unused join token is valid.
const JoinTokenLifetime = 24 * time.Hour

var memberPlane = core.MustParseID("/planes/radius/local")

// ClusterID returns the id of a cluster's registration.
func ClusterID(name string) core.ID { return memberPlane.Resource(TypeCluster, name) }

// ClusterAdministration is the permission to see and change registrations, which Owners of the plane have.
var ClusterAdministration = Permission{requirement: func(r *armhttp.Request) (requirement, error) {
	if name, ok := r.Vars["cluster"]; ok {
		return requirement{Access: Access{Govern, ClusterID(name)}}, nil
	}
	return requirement{Access: Access{Govern, memberPlane}}, nil
}}

// Member is the stored registration of a member cluster. It contains hashes but no secrets.
type Member struct {
	Name string `json:"-"`
	ETag string `json:"-"`
	// Fingerprint is the UID of the cluster's namespace kube-system. It is empty until the cluster has joined.
	Fingerprint string `json:"fingerprint,omitempty"`
	// JoinHash remains after the join, so that a second use of the token can be explained.
	JoinHash string `json:"joinHash"`
	Hash     string `json:"hash,omitempty"`
	// PreviousHash admits the requests that are in flight during a renewal. The next heartbeat clears it.
	PreviousHash string     `json:"previousHash,omitempty"`
	Issued       time.Time  `json:"issued"`
	LastSeen     *time.Time `json:"lastSeen,omitempty"`
	Session      string     `json:"session,omitempty"`
	Version      string     `json:"version,omitempty"`
	// Removed marks what remains of a cluster that was removed while resources used it. It has no hashes, so it admits nobody.
	Removed bool `json:"removed,omitempty"`
}

// DecodeMember decodes a row of type [TypeCluster].
func DecodeMember(r core.Resource) (Member, error) {
	m := Member{Name: r.ID.Name(), ETag: r.ETag}
	err := json.Unmarshal(r.Properties, &m)
	return m, err
}

// ReadMember returns the registration of a cluster, or NotFound. With that error, it still returns what remains of a removed cluster.
func ReadMember(ctx context.Context, s Store, name string) (m Member, _ error) {
	if len(validation.IsDNS1123Label(strings.ToLower(name))) == 0 {
		r, _, err := s.Get(ctx, ClusterID(name))
		if err == nil {
			m, err = DecodeMember(r)
		}
		if !m.Removed && !core.IsCode(err, core.CodeNotFound) {
			return m, err
		}
	}
	return m, core.Errorf(core.CodeNotFound, "cluster %.63q is not registered: see `radial cluster list`", name)
}

// HashSecret returns the stored form of a cluster's secret. Secrets are random, so a fast hash is enough.
func HashSecret(secret string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(secret))) }

// memberToken is the parsed bearer token of a member cluster.
type memberToken struct {
	cluster, fingerprint, hash string
	// joined is false for a join token, which has no role and can only be exchanged for a credential.
	joined bool
}

func (t memberToken) matches(hash string) bool {
	return subtle.ConstantTimeCompare([]byte(t.hash), []byte(hash)) == 1
}

// Verify returns an error unless the caller authenticated with a valid token of this registration. Callers without
// one of its secrets all get the same error, so they cannot find out which clusters exist.
func (m Member) Verify(caller Identity) error {
	t := caller.member
	join, credential := t.matches(m.JoinHash), t.matches(m.Hash) || t.matches(m.PreviousHash)
	switch {
	case caller.Method != MethodCluster || m.Name != "" && t.cluster != m.Name:
		return core.Errorf(core.CodeForbidden, "only the controller of a registered cluster may send this request, and only for that cluster")
	case join && m.Fingerprint == "" && time.Since(m.Issued) < JoinTokenLifetime, credential && t.fingerprint == m.Fingerprint:
		return nil
	case (join || credential) && m.Fingerprint != "" && t.fingerprint != m.Fingerprint:
		return unauthorized("another cluster has already joined as %[1]q: register this cluster under another name or, "+
			"if it replaces that cluster, run `radial cluster register %[1]s --replace`", t.cluster)
	}
	return unauthorized("the credential of cluster %.63[1]q is unknown, expired, revoked, or renewed by a copy of this cluster: "+
		"to connect this cluster under that name, run `radial cluster register %.63[1]s --replace`", t.cluster)
}

// identify authenticates a request. A cluster's token is checked against the store every time, so that
// registrations and removals apply to all replicas immediately.
func (h *Authorizer) identify(r *http.Request) (Identity, error) {
	token, isBearer := bearerToken(r)
	token, isMember := strings.CutPrefix(token, wire.ClusterTokenPrefix)
	if !isBearer || !isMember {
		return h.opts.Authenticator.Authenticate(r)
	}
	parts := strings.SplitN(token, ".", 3)
	if len(parts) != 3 || parts[1] == "" || len(parts[1]) > 64 {
		return Identity{}, unauthorized("the bearer token is not a valid cluster credential")
	}
	identity := Identity{
		Name: "system:radial:cluster:" + parts[0], UID: parts[1], Method: MethodCluster, external: true,
		member: memberToken{cluster: parts[0], fingerprint: parts[1], hash: HashSecret(parts[2])},
	}
	m, err := h.verifyMember(r.Context(), identity)
	if err != nil {
		return Identity{}, err
	}
	identity.member.joined = m.Fingerprint != ""
	return identity, nil
}

func (h *Authorizer) verifyMember(ctx context.Context, identity Identity) (Member, error) {
	m, err := ReadMember(ctx, h.opts.Store, identity.member.cluster)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return m, err
	}
	return m, m.Verify(identity)
}

// CheckRevoked returns an error if the request comes from a member cluster whose credential is no longer valid.
// Streams call it before they send data.
func CheckRevoked(ctx context.Context) (err error) {
	if c := From(ctx); c != nil && c.Method == MethodCluster {
		_, err = c.authorizer.verifyMember(ctx, c.Identity)
	}
	return err
}

// grantsOf returns the grants for one of the caller's principal keys. A member cluster has only the role Controller
// for itself, whatever is assigned to its name.
func (g *Grants) grantsOf(identity Identity, key string) []grant {
	switch {
	case identity.Method != MethodCluster:
		return g.byKey[key]
	case !identity.member.joined:
		return nil
	}
	a := Assignment{Principal: identity.Principal(), Role: Controller, Scope: memberPlane, Cluster: identity.member.cluster}
	return []grant{{a, memberPlane.Key()}}
}
