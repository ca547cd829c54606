package s3_test

import (
	"fmt"

	"github.com/radial-project/radial/providers/s3"
)

// New names every setting that is missing, by the flag of radial-provider-s3, before the store is contacted.
func ExampleNew() {
	_, err := s3.New(s3.Config{Endpoint: "https://s3.example.com"})
	fmt.Println(err)
	// Output:
	// --region: is not set; set it to the object store's region
	// --credentials-file: is not set
}
