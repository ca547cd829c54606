package promises

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/radial-project/radial/test/promises/oracle"
)

// nextVersion continues the manifest with an API version that would fail every Recipe, and drop its options.
const nextVersion = `      2027-03-01:
        schema: {type: object, required: [owner], properties: {owner: {type: string}}}
`

func planTypeChange(p place) bool {
	return p.owner.way.manifests && p.item.driver.recipe != "" && healthy(p) && !p.site.isTroubled()
}

// changeType adds an API version to the type of a Recipe, tries to make it the default, and registers the first manifest again.
func (r *run) changeType(p place) {
	defer r.Disturb()()

	first, err := os.ReadFile(r.File("sources/recipes/types.yaml"))
	r.check(err)
	register := func(manifest string) printed {
		r.writeFiles("types/", map[string]string{"types.yaml": manifest})
		return r.radial(Root, "resource-type", "create", "-f", filepath.Join(r.dir, "types", "types.yaml"))
	}
	added := string(first) + nextVersion

	r.must(register(added))
	switched := register(strings.Replace(added, "    apiVersions:", "    defaultApiVersion: 2027-03-01\n    apiVersions:", 1))
	r.judge(p.site, nil)
	r.must(register(string(first)))
	if switched.code == 0 {
		r.end(oracle.Violation{Promise: oracle.Truth, Subject: p.Item, Text: "would fail in another default version, which was accepted"})
	}
	r.why(p)
}
