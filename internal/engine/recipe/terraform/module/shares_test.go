package module

import (
	"context"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/fuzztest"
	"github.com/radial-project/radial/internal/testenv/sharetest"
)

func TestGreedyTenantLeavesDownloads(t *testing.T) {
	f := NewFetcher(Options{})
	sharetest.Greedy(t, f.downloads, func(ctx context.Context) { _, _ = f.Fetch(ctx, Request{Address: "file:///not/allowed"}) })
}

func TestListOfTooManyVersionsIsRefused(t *testing.T) {
	list := `{"modules":[{"versions":[` + strings.Repeat("{},", 2<<20) + `{"version":"1.0.0"}]}]}`
	if _, err := selectVersion([]byte(list), ""); err == nil {
		t.Error("the list was decoded")
	}
}

func FuzzAnswersOfModuleRegistries(f *testing.F) {
	f.Add([]byte(`{"modules":[{"versions":[{"version":"1.2.0"},{"version":"v2.0.0-rc1+a"},{}]}]}`))
	f.Add([]byte("PK\x05\x06" + strings.Repeat("\x00", 18)))
	f.Add([]byte("\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03\x03\x00\x00\x00\x00\x00\x00\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, answer []byte) {
		fuzztest.LimitAllocations(t, len(answer), func() {
			_, _ = selectVersion(answer, "~> 1.0")
			_, _ = readArchive(answer)
		})
	})
}
