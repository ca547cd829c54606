package client_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
)

func TestTooManyRequestsIsReportedAsAnOutage(t *testing.T) {
	t.Parallel()
	busy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		armhttp.WriteError(w, core.Errorf(core.CodeTooManyRequests, "too many"))
	}))
	defer busy.Close()
	_, _, err := client.New(busy.URL, client.Options{}).Get(t.Context(), redis, "v")
	if !core.IsCode(err, core.CodeUnavailable) || err.Error() != "too many" {
		t.Errorf("got %s: %v, want ServiceUnavailable with the server's message", core.CodeOf(err), err)
	}
}
