package recipes_test

import (
	"fmt"

	"github.com/radial-project/radial/recipes"
)

// This example finds the bundled recipe for PostgreSQL, and the parameters that a team may not set.
func ExampleLocal() {
	for _, r := range recipes.Local() {
		if r.Type == "Radius.Data/postgreSqlDatabases" {
			fmt.Println(r.Name, r.Storage, r.LockedParameters())
		}
	}
	// Output: default true [image backupImage]
}
