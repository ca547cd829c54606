package membership

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

const (
	// renewAfter is the age at which a controller is asked to replace its credential.
	renewAfter = 30 * 24 * time.Hour
	// disconnectedAfter is the time of three heartbeats.
	disconnectedAfter = time.Minute
)

// API holds the handlers. Their routes name the cluster in the variable {cluster}.
type API struct {
	Store store.Store
	// OwnCluster is the name of the server's cluster, which cannot be registered.
	OwnCluster string
	// IsUnknown reports whether the server has neither a kubeconfig nor a registration for a cluster.
	IsUnknown func(ctx context.Context, cluster string) bool
	// CABundle returns the CAs of the server's generated certificates. It may be nil.
	CABundle func() []byte
	// Chart is [arm.Cluster].Chart.
	Chart string
	Now   func() time.Time
}

// Register registers a cluster and responds with its join token. A cluster that has joined is replaced only with
// ?replace=true, which revokes its credential.
func (a *API) Register(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, name, token := r.Context(), r.Vars["cluster"], rand.Text()
	switch {
	case auth.From(ctx) == nil:
		return core.Errorf(core.CodeBadRequest, "clusters cannot join a server in developer mode: install the server with the Helm chart")
	case len(validation.IsDNS1123Label(name)) > 0:
		return core.Errorf(core.CodeBadRequest, "invalid cluster name %.70q: use at most 63 lowercase letters, digits and inner dashes", name)
	case name == core.LocalCluster || core.SameCluster(name, a.OwnCluster):
		return core.Errorf(core.CodeConflict, "the name %q is reserved for the server's own cluster: choose another name", name)
	}
	return store.Retry(ctx, "", auth.ClusterID(name), func() error {
		stored, err := auth.ReadMember(ctx, a.Store, name)
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return err
		}
		if stored.Fingerprint != "" && r.Query("replace") != "true" {
			return core.Errorf(core.CodeConflict, "cluster %q has already joined: choose another name, "+
				"or use --replace to revoke its credential and give its name and resources to a rebuilt or restored cluster", name)
		}
		m := auth.Member{Name: name, ETag: stored.ETag, JoinHash: auth.HashSecret(token), Issued: a.Now().UTC()}
		if err := a.save(ctx, m); err != nil {
			return err
		}
		out := a.describe(m)
		out.JoinToken, out.CABundle = token, a.bundle()
		out.Chart = a.Chart
		w.Header().Set("Cache-Control", "no-store")
		return armhttp.WriteJSON(w, http.StatusOK, out)
	})
}

// List responds with all registered clusters.
func (a *API) List(w http.ResponseWriter, r *armhttp.Request) error {
	clusters := []arm.Cluster{}
	for row, err := range store.All(r.Context(), a.Store, store.Query{Type: auth.TypeCluster}) {
		if err != nil {
			return err
		}

		m, err := auth.DecodeMember(row)
		if err != nil {
			return err
		}
		if !m.Removed {
			clusters = append(clusters, a.describe(m))
		}
	}
	return armhttp.WriteJSON(w, http.StatusOK, map[string]any{"value": clusters})
}

// Get responds with one registered cluster.
func (a *API) Get(w http.ResponseWriter, r *armhttp.Request) error {
	m, err := auth.ReadMember(r.Context(), a.Store, r.Vars["cluster"])
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, a.describe(m))
}

// Heartbeat records that a cluster is connected, and replaces its join token or credential on request.
func (a *API) Heartbeat(w http.ResponseWriter, r *armhttp.Request) error {
	beat, err := readHeartbeat(w, r)
	if err != nil {
		return err
	}
	return store.Retry(r.Context(), "", auth.ClusterID(r.Vars["cluster"]), func() error {
		m, err := a.callingMember(r)
		if err != nil {
			return err
		}
		if m.Fingerprint == "" && (beat.NextHash == "" || beat.NextHash == m.JoinHash) {
			return core.Errorf(core.CodeInvalidContent, "a join token can only be exchanged: set nextHash to the hash of a new secret")
		}
		// If two processes alternate, a copy of the cluster is running. The older one notices first, and its renewal
		// locks the copy out.
		copied, now := beat.Continued && beat.Session != m.Session, a.Now().UTC()
		m.Fingerprint, m.Session, m.Version, m.LastSeen = auth.From(r.Context()).UID, beat.Session, beat.Version, &now
		if beat.NextHash != "" && beat.NextHash != m.Hash {
			m.PreviousHash, m.Hash, m.Issued = m.Hash, beat.NextHash, now
		}
		if err := a.save(r.Context(), m); err != nil {
			return err
		}
		result := arm.ClusterHeartbeatResult{Renew: copied || now.Sub(m.Issued) > renewAfter, CABundle: a.bundle()}
		return armhttp.WriteJSON(w, http.StatusOK, result)
	})
}

func readHeartbeat(w http.ResponseWriter, r *armhttp.Request) (beat arm.ClusterHeartbeat, err error) {
	body, err := armhttp.ReadLarge(w, r, 1024, armhttp.MediaJSON)
	if err != nil {
		return beat, err
	}
	if err := armhttp.Decode(body, &beat); err != nil {
		return beat, err
	}
	hash, err := hex.DecodeString(beat.NextHash)
	if err != nil || len(hash) != 0 && len(hash) != sha256.Size {
		return beat, core.Errorf(core.CodeInvalidContent, "nextHash must be a SHA-256 hash in hexadecimal")
	}
	beat.NextHash = hex.EncodeToString(hash)
	return beat, nil
}

// callingMember returns the caller's registration without its previous credential, which must not renew the current
// one. It fails unless the route names the caller's cluster.
func (a *API) callingMember(r *armhttp.Request) (auth.Member, error) {
	m, err := auth.ReadMember(r.Context(), a.Store, r.Vars["cluster"])
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return m, err
	}
	var identity auth.Identity
	if caller := auth.From(r.Context()); caller != nil {
		identity = caller.Identity
	}
	m.Name, m.PreviousHash = r.Vars["cluster"], ""
	return m, m.Verify(identity)
}

func (a *API) save(ctx context.Context, m auth.Member) error {
	properties, err := json.Marshal(m)
	if err != nil {
		return err
	}
	row := core.Resource{ID: auth.ClusterID(m.Name), Location: "global", Properties: properties, State: core.StateSucceeded}
	_, err = a.Store.Accept(ctx, store.Write{Resource: row, Expect: m.ETag, Now: a.Now()})
	return err
}

func (a *API) describe(m auth.Member) arm.Cluster {
	c := arm.Cluster{Name: m.Name, Fingerprint: m.Fingerprint, Version: m.Version, LastSeen: m.LastSeen, CredentialIssued: m.Issued}
	switch {
	case m.LastSeen == nil && a.Now().Sub(m.Issued) < auth.JoinTokenLifetime:
		c.State = "Pending"
	case m.LastSeen == nil:
		c.State = "Expired"
	case a.Now().Sub(*m.LastSeen) < disconnectedAfter:
		c.State = "Connected"
	default:
		c.State = "Disconnected"
	}
	return c
}

func (a *API) bundle() string {
	if a.CABundle == nil {
		return ""
	}
	return string(a.CABundle())
}
