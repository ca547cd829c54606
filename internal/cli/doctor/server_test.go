package doctor

import (
	"slices"
	"testing"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

func TestServerWithoutASandboxIsReported(t *testing.T) {
	for _, missing := range []bool{false, true} {
		plane := servertest.StartWith(t, func(o *server.Options) { o.SandboxMissing = missing })
		e := &examination{api: client.New(plane.URL, client.Options{})}
		if err := e.queryServer(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := slices.ContainsFunc(e.report.Findings, func(f *Finding) bool { return f.Reason == "SandboxMissing" }); got != missing {
			t.Errorf("the finding is reported: %t, want %t", got, missing)
		}
	}
}
