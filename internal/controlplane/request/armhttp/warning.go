package armhttp

import (
	"fmt"
	"net/http"
	"strconv"
)

// maxWarnings limits the warnings of one response.
const maxWarnings = 10

// Warn adds a Warning header to a response, in the form that Kubernetes uses.
func Warn(w http.ResponseWriter, text string) {
	if len(w.Header().Values("Warning")) < maxWarnings {
		w.Header().Add("Warning", "299 - "+strconv.QuoteToASCII(text))
	}
}

// WarnIgnored warns about an unknown field of a request body.
func WarnIgnored(w http.ResponseWriter, path string) {
	Warn(w, fmt.Sprintf("the unknown field %.80s of the request body is ignored", path))
}
