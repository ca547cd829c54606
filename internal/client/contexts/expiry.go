package contexts

import (
	"fmt"
	"os"
	"time"

	"github.com/radial-project/radial/internal/platform/serving"
)

// CAWarning says that the context's CA file must be replaced, and how. It is empty until that is due.
func (c Context) CAWarning(now time.Time) string {
	bundle, _ := os.ReadFile(c.CAFile) // The first request reports a file that cannot be used.
	expiry, err := serving.ExpiryOf(bundle)
	if err != nil || now.Before(expiry.Renew) {
		return ""
	}

	verb := "is"
	if now.After(expiry.End) {
		verb = "was"
	}
	replacement := "the server's current CA certificate"
	if expiry.Generated {
		replacement = `the output of kubectl -n radial-system get configmap radial-server-tls-ca -o 'jsonpath={.data.ca\.crt}'`
	}
	return fmt.Sprintf("the CA certificate in %s %s good only until %s: replace it with %s",
		c.CAFile, verb, expiry.End.Format(time.DateOnly), replacement)
}
