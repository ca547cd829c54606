//go:build integration && slow

package backups

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/cli/dbclient"
	"github.com/radial-project/radial/internal/testenv/podtest"
)

const schemaExamples = "database-schema-examples/"

// publicSchemas lists the files of each schema in the directory SCHEMAS_CHECKOUT, by product.
var publicSchemas = map[string]map[string][]string{
	"postgresql": {
		"pagila":    {"pagila/pagila-schema.sql", "pagila/pagila-data.sql"},
		"chinook":   {"chinook-database/ChinookDatabase/DataSources/Chinook_PostgreSql.sql"},
		"graphile":  {"starter/data/schema.sql"},
		"discourse": {schemaExamples + "postgres/discourse/schema.sql"},
		"canvas":    {schemaExamples + "postgres/canvas-lms/schema.sql"},
		"odoo":      {schemaExamples + "postgres/odoo/schema.sql"},
	},
	"mysql": {
		"chinook":   {"chinook-database/ChinookDatabase/DataSources/Chinook_MySql.sql"},
		"sakila":    {schemaExamples + "mysql/sakila/schema.sql"},
		"magento":   {schemaExamples + "mysql/magento/schema.sql"},
		"shopware":  {schemaExamples + "mysql/shopware/schema.sql"},
		"wordpress": {schemaExamples + "mysql/wordpress/schema.sql"},
		"ghost":     {schemaExamples + "mysql/ghost/schema.sql"},
	},
}

func TestPublicSchemasSurviveCopiesAndRestores(t *testing.T) {
	checkouts := os.Getenv("SCHEMAS_CHECKOUT")
	if checkouts == "" {
		t.Skip("set SCHEMAS_CHECKOUT; see docs/development/comparisons.md")
	}

	for product, schemas := range publicSchemas {
		t.Run(product, func(t *testing.T) {
			shared := startServers(t, product)
			for name, files := range schemas {
				t.Run(name, func(t *testing.T) {
					s := *shared
					s.T = t
					var script []byte
					for _, file := range files {
						text, err := os.ReadFile(filepath.Join(checkouts, file))
						s.must(err)
						script = append(script, text...)
					}
					s.carry(product, script)
				})
			}
		})
	}
}

// publicDatabase runs a function of testdata/public-PRODUCT.sh, and returns its output.
type publicDatabase func(function string, in io.Reader) string

func (s *servers) publicDatabase(product string, pod *podtest.Pod, variables string) publicDatabase {
	library, err := os.ReadFile("testdata/public-" + product + ".sh")
	s.must(err)
	return func(function string, in io.Reader) string {
		s.Helper()
		var out, problems strings.Builder
		script := variables + "\n" + string(library) + function
		if err := pod.Stream([]string{"bash", "-euo", "pipefail", "-c", script}, in, &out, &problems); err != nil {
			s.Fatalf("%s in %s: %v\n%s", function, pod.Name, err, &problems)
		}
		return out.String()
	}
}

// carry takes a schema through all kinds of copies and restores. Each migration also gives the next step something to undo.
func (s *servers) carry(product string, script []byte) {
	old := s.publicDatabase(product, s.handMade, "USERNAME=old DATABASE=old")
	bundled := s.publicDatabase(product, s.c.Pod(s.bundled.Name()+"-0"), "")
	bundled("renew", nil)
	old("renew; fill", bytes.NewReader(script))
	want := old("describe", nil)
	check := func(database publicDatabase, after string) {
		s.Helper()
		if diff := cmp.Diff(want, database("describe", nil)); diff != "" {
			s.Errorf("after %s, the dump differs (-source +result):\n%.3000s", after, diff)
		}
		database("migrate", nil)
	}

	_, err := s.copyAny(s.owner("old"), s.bundledLogin, s.near, dbclient.Copy{})
	s.must(err)
	ofBundled, ofOld := s.backUp(s.bundled), s.backUp(s.foreign("old"))
	check(bundled, "a copy")

	_, err = s.copyAny(s.owner("old"), s.bundledLogin, s.far, dbclient.Copy{Overwrite: true})
	s.must(err)
	check(bundled, "an overwrite")
	s.must(s.restore(s.bundled, ofBundled))
	check(bundled, "a bundled restore")

	old("migrate", nil)
	s.must(s.restore(s.foreign("old"), ofOld))
	check(old, "a restore from connection data")
	old("renew", nil)
	s.must(s.restore(s.foreign("old").OnlyIfEmpty(), ofBundled))
	check(old, "a restore of a bundled backup from connection data")
}
