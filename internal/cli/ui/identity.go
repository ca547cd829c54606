package ui

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/radial-project/radial/api/arm"
)

// CredentialPrincipal returns the name of what a credential signs in as.
func CredentialPrincipal(p arm.CredentialProperties) string {
	return cmp.Or(p.ClientID, p.RoleARN, p.AccessKeyID, p.ServiceAccount, p.Provider)
}

// DescribeIdentity returns the lines with which radial env show lists the credentials of an environment, or "" if it has none.
func DescribeIdentity(identity arm.CloudIdentity) (text string) {
	for _, c := range identity.Credentials {
		p := c.Properties
		pairs := []string{"Credential", fmt.Sprintf("%s (%s)", c.Name, p.Kind), "Identity", CredentialPrincipal(p)}
		if p.Audience != "" {
			pairs = append(pairs, "Issuer", p.Issuer, "Subject", identity.Subject, "Audience", p.Audience)
		}
		text += "\nIdentity in " + p.Cloud + ":\n  " + strings.ReplaceAll(strings.TrimRight(Fields(pairs...), "\n"), "\n", "\n  ")
	}
	return text
}
