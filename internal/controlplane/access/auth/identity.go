package auth

import (
	"encoding/json"
	"slices"
	"strings"

	"k8s.io/apiserver/pkg/authentication/user"

	"github.com/radial-project/radial/internal/core"
)

// Method is the way in which a caller authenticated.
type Method string

// The authentication methods.
const (
	MethodToken       Method = "token"       // reviewed by the cluster
	MethodOIDC        Method = "oidc"        // signed by a configured issuer
	MethodCertificate Method = "certificate" // a client certificate
	MethodFrontProxy  Method = "front-proxy" // headers of a verified front proxy
	MethodCluster     Method = "cluster"     // the credential of a registered cluster
	MethodNamespace   Method = "namespace"   // no credential: see [NamespaceIdentity]
)

// Identity is an authenticated caller.
type Identity struct {
	// Name is the Kubernetes user name. The names of OIDC users begin with their issuer's prefix.
	Name   string
	UID    string
	Groups []string
	Method Method
	// For is the namespace of the object on whose behalf a controller sends the request. It is zero if the
	// request does not specify one.
	For core.Namespace
	// extra holds the cluster's additional user attributes, which are passed back to it in a
	// SubjectAccessReview.
	extra map[string][]string
	// external is true if the caller is not a user of the cluster, even if the cluster has a user of the same
	// name.
	external bool
	// groupsOmitted is true if the token says that the user has groups, but does not list them.
	groupsOmitted bool
	// member is the token of a registered cluster.
	member memberToken
}

const serviceAccountPrefix = "system:serviceaccount:"

// ServiceAccount returns namespace and name when the caller is a
// ServiceAccount of the cluster.
func (i Identity) ServiceAccount() (namespace, name string, ok bool) {
	rest, ok := strings.CutPrefix(i.Name, serviceAccountPrefix)
	if !ok {
		return "", "", false
	}
	namespace, name, ok = strings.Cut(rest, ":")
	return namespace, name, ok && namespace != "" && name != ""
}

// Principal returns the principal by which a role assignment would name the caller.
func (i Identity) Principal() Principal {
	if n, ok := i.Namespace(); ok {
		return Principal{Kind: KindNamespace, Name: n.String()}
	}
	if namespace, name, ok := i.ServiceAccount(); ok {
		return Principal{Kind: KindServiceAccount, Name: namespace + "/" + name}
	}
	return Principal{Kind: KindUser, Name: i.Name}
}

// Is reports whether the caller is the given principal or a member of it.
func (i Identity) Is(p Principal) bool { return slices.Contains(i.keys(), p.key()) }

// CreatedByType returns the caller's type for ARM's systemData.
func (i Identity) CreatedByType() string {
	if _, _, ok := i.ServiceAccount(); ok || i.Method == MethodCluster || i.Method == MethodNamespace {
		return "Application"
	}
	return "User"
}

func identityOf(u user.Info, m Method) Identity {
	return Identity{Name: u.GetName(), UID: u.GetUID(), Groups: u.GetGroups(), Method: m, extra: u.GetExtra()}
}

// userInfo converts the identity to its Kubernetes form.
func (i Identity) userInfo() user.Info {
	return &user.DefaultInfo{Name: i.Name, UID: i.UID, Groups: i.Groups, Extra: i.extra}
}

// storedIdentity is the form in which an operation stores an identity.
type storedIdentity struct {
	Name     string              `json:"name"`
	UID      string              `json:"uid,omitempty"`
	Groups   []string            `json:"groups,omitempty"`
	Method   Method              `json:"method,omitempty"`
	Extra    map[string][]string `json:"extra,omitempty"`
	External bool                `json:"external,omitempty"`
}

// MarshalJSON encodes an identity for an operation that runs as its caller. The result contains no credentials.
func (i Identity) MarshalJSON() ([]byte, error) {
	return json.Marshal(storedIdentity{i.Name, i.UID, i.Groups, i.Method, i.extra, i.external})
}

// UnmarshalJSON decodes the output of MarshalJSON.
func (i *Identity) UnmarshalJSON(b []byte) error {
	var k storedIdentity
	if err := json.Unmarshal(b, &k); err != nil {
		return err
	}
	*i = Identity{Name: k.Name, UID: k.UID, Groups: k.Groups, Method: k.Method, extra: k.Extra, external: k.External}
	return nil
}
