package v1alpha1_test

import (
	"fmt"
	"log"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// Every provider gives the bucket of a service the same name. Its digest keeps apart names that would otherwise be equal.
func ExampleBucketName() {
	for _, s := range []v1alpha1.Subject{{Project: "shop", Service: "web-api"}, {Project: "shop-web", Service: "api"}} {
		name, err := v1alpha1.BucketName("acme", s.Project, s.Service)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(name)
	}
	// Output:
	// acme-shop-web-api-c1370e61
	// acme-shop-web-api-764e807b
}
