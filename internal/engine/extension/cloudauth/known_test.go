package cloudauth

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestOnlyAValueThatDiffersFromAKnownOneIsAContradiction(t *testing.T) {
	known := Known{Cluster: "local", Issuer: "https://own/", Account: "111111111111"}
	for properties, want := range map[string]string{
		`{}`: "",
		`{"oidcIssuers":{"local":"https://own/","east":"https://east"}}`:                            "",
		`{"oidcIssuers":{"local":"https://own"}}`:                                                   `issuer "https://own" for cluster local`,
		`{"compute":{"identity":{"oidcIssuer":"https://other"}}}`:                                   `issuer "https://other"`,
		`{"providers":{"azure":{"identity":{"oidcIssuer":"https://other"}}}}`:                       `issuer "https://other"`,
		`{"compute":{"cluster":"east","identity":{"oidcIssuer":"https://east"}}}`:                   "",
		`{"providers":{"aws":{"accountId":"111111111111","region":"eu-west-1"}}}`:                   "",
		`{"providers":{"aws":{"accountId":"222222222222","region":"eu-west-1"}}}`:                   `account "222222222222"`,
		`{"providers":{"aws":{"scope":"/planes/aws/aws/accounts/222222222222/regions/eu-west-1"}}}`: `account "222222222222"`,
	} {
		environment := core.Resource{Properties: []byte(properties)}
		if got := strings.Join(known.Contradictions(environment), "; "); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", properties, got, want)
		}
		if got := (Known{Cluster: "local"}).Contradictions(environment); len(got) > 0 {
			t.Errorf("%s: got %q although nothing is known", properties, got)
		}
	}
}
