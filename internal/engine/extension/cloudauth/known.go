package cloudauth

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// NamedIssuers are the issuers of ServiceAccount tokens that an environment names.
type NamedIssuers struct {
	// Issuers holds the OIDC issuers by cluster. OwnIssuer is Radius' setting, which applies to Cluster only.
	Issuers            map[string]string
	OwnIssuer, Cluster string
}

// IssuersOf reads the issuers of an environment of either family. An environment that cannot be read names none.
func IssuersOf(environment core.Resource) NamedIssuers {
	type location struct {
		Cluster  string
		Identity struct{ OIDCIssuer string }
	}
	var props struct {
		OIDCIssuers map[string]string
		Compute     location
		Providers   struct{ Azure, Kubernetes location }
	}
	if json.Unmarshal(environment.Properties, &props) != nil {
		return NamedIssuers{}
	}
	return NamedIssuers{
		Issuers: props.OIDCIssuers, OwnIssuer: cmp.Or(props.Compute.Identity.OIDCIssuer, props.Providers.Azure.Identity.OIDCIssuer),
		Cluster: cmp.Or(props.Providers.Kubernetes.Cluster, props.Compute.Cluster),
	}
}

// IssuerOf returns the issuer that is named for a cluster, or "". fallback is the cluster of an environment that names none.
func (n NamedIssuers) IssuerOf(cluster, fallback string) string {
	if issuer := n.Issuers[strings.ToLower(cluster)]; issuer != "" {
		return issuer
	}
	if strings.EqualFold(cluster, cmp.Or(n.Cluster, fallback, core.LocalCluster)) {
		return n.OwnIssuer
	}
	return ""
}

// Known is what the server knows of the values that an environment can also name. An empty field is not known.
type Known struct {
	// Issuer is that of Cluster, in which the server runs.
	Cluster, Issuer string
	// Account is that of the environment's role in AWS.
	Account string
}

// KnownFrom returns what the server has said about an environment.
func KnownFrom(identity arm.CloudIdentity) Known {
	k := Known{Cluster: identity.Cluster, Issuer: identity.Issuer}
	for _, c := range identity.Credentials {
		k.Account = cmp.Or(k.Account, Credential{RoleARN: c.Properties.RoleARN}.Account())
	}
	return k
}

// Contradictions returns a warning for each value of an environment that differs from the known one.
func (k Known) Contradictions(environment core.Resource) (warnings []string) {
	if named := IssuersOf(environment).IssuerOf(k.Cluster, k.Cluster); named != "" && k.Issuer != "" && named != k.Issuer {
		warnings = append(warnings, fmt.Sprintf("the environment names the OIDC issuer %.300q for cluster %s, whose tokens are issued by %q. "+
			"Workloads there get identities that no pod can use, in place of those that they have: remove the issuer to use the cluster's",
			named, k.Cluster, k.Issuer))
	}
	if named := ProvidersOf(environment).Account; named != "" && k.Account != "" && named != k.Account {
		warnings = append(warnings, fmt.Sprintf("the environment names the AWS account %.40q, and its role is in account %s. Recipes create "+
			"resources in the role's account unless they assume another role: "+
			"`radial env update --aws-region` without an account sets the role's", named, k.Account))
	}
	return warnings
}
