package arm_test

import (
	"encoding/json"
	"fmt"
	"log"

	"github.com/radial-project/radial/api/arm"
)

// This example reads a page of a list of resources, and tells those that a Kubernetes object has requested from the others.
func ExamplePage() {
	body := `{"value": [
		{"name": "cache", "properties": {"provisioningState": "Succeeded"}},
		{"name": "db", "properties": {"provisioningState": "Updating"}, "owner": {"kind": "Recipe", "namespace": "shop", "name": "db"}}
	]}`
	var page arm.Page[arm.Resource]
	if err := json.Unmarshal([]byte(body), &page); err != nil {
		log.Fatal(err)
	}
	for _, r := range page.Value {
		fmt.Println(r.Name, r.Properties["provisioningState"])
		if r.Owner != nil {
			fmt.Printf("  requested by %s %s/%s\n", r.Owner.Kind, r.Owner.Namespace, r.Owner.Name)
		}
	}
	// Output:
	// cache Succeeded
	// db Updating
	//   requested by Recipe shop/db
}
