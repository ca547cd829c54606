package client

import (
	"net/http"

	"github.com/radial-project/radial/internal/core"
)

// IsUnknownRoute reports whether an error is the answer of an older server to a route that it lacks. Such a server takes the path for a
// resource id. It may therefore also deny the request, which cannot be told from a missing permission and does not count here.
func IsUnknownRoute(err error) bool {
	if err == nil {
		return false
	}
	status := core.CodeOf(err).Status()
	return status == http.StatusBadRequest || status == http.StatusNotFound || status == http.StatusMethodNotAllowed
}
