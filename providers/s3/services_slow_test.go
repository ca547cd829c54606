//go:build integration && slow

package s3

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/doctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestServiceIsVisibleToItsOwnerAlone(t *testing.T) {
	p := newPlatform(t)
	p.write("reports.yaml", "name: reports\nservice: {image: registry.invalid/a, database: postgres, provisionObjectStorage: true}")
	p.write("broken.yaml", "name: broken\nservice: {image: registry.invalid/a, annotations: {fakenode/fate: crash}}")
	p.expect(true, "ann services apply -f reports.yaml -p shop", "database has no effect")
	p.run("ann services apply -f broken.yaml -p shop")

	p.expect(true, "ann wait service/reports -p shop", "is ready")
	p.expect(false, "ann wait service/broken -p shop", "crashes with exit code")
	p.expect(false, "ann wait broken -p shop", "crashes with exit code")
	p.expect(false, "ann why service/broken -p shop", "crashes with exit code")
	p.expect(true, "radial logs service/reports -p shop", "starting")
	p.expect(true, "ann graph", "reports")
	for command, want := range map[string]string{
		"services get broken -p shop":                  "crashes with exit code",
		"show service/broken -p shop":                  "broken-",
		"why service/reports -p shop":                  "is ready",
		"logs service/reports -p shop":                 "starting",
		"logs service/broken -p shop --previous":       "[broken-",
		"logs service/reports --project shop --tail 1": "[reports-",
		"logs service reports -p shop":                 "starting",
		"wait reports -p shop":                         "is ready",
		"graph -p shop":                                "buckets",
		"graph service/reports --project shop":         "reports",
	} {
		p.expect(true, "ann "+command, want)
		p.expect(false, "bob "+command, "")
	}
	if out := p.run("bob graph"); strings.Contains(out, "shop") || strings.Contains(out, "reports") {
		t.Errorf("the graph of another organization shows the project:\n%s", out)
	}
	p.expect(false, "ann resource delete Radial.Services/services/reports -g ankka-shop --yes", "no role")

	p.run("ann organizations members add ann serviceAccount:default/bob")
	p.expect(true, "bob logs service/reports -p shop", "starting")
	p.run("ann organizations members remove ann serviceAccount:default/bob")
	p.expect(false, "bob logs service/reports -p shop", "no role")

	// The manual's descriptor works on this store, and a field that does not is named.
	_, descriptor, _ := strings.Cut(doctest.Section(t, "docs/services/run-a-service.md", "Write a descriptor"), "```yaml\n")
	descriptor, _, _ = strings.Cut(descriptor, "```")
	p.write("manual.yaml", descriptor)
	p.expect(true, "bob services apply -f manual.yaml -p other --wait", "is ready")
	p.write("manual.yaml", descriptor+"  objectStorageVersioning: true\n  objectStorageVersionAgeDays: 30\n")
	p.expect(false, "bob services apply -f manual.yaml -p other --wait", "is the descriptor's objectStorageVersionAgeDays")

	// A deleted namespace leaves a way on, for the project's own organization.
	p.expect(false, "ann projects create shop -O ann", "is taken")
	p.run("kubectl delete namespace ankka-shop")
	wait.Until(t, "the advice", func() bool { return strings.Contains(p.run("ann projects get shop"), "radial projects create again") })
	p.expect(false, "bob projects create shop -O bob", "is taken")
	p.expect(true, "ann projects create shop -O ann", "created")
	p.expect(true, "kubectl -n ankka-shop get ankkaprojects", "shop")
	p.expect(true, "ann services apply -f reports.yaml -p shop --wait", "is ready")
	p.expect(true, "ann services get reports -p shop -o jsonpath={.status.objectStorage.phase}", "Recovered")
}
