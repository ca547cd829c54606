package gcp_test

import (
	"context"
	"fmt"
	"log"
	"net/http/httptest"
	"os"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/providers/gcp"
	"github.com/radial-project/radial/providers/gcp/fakegoogle"
)

// The provider creates the identity of a service. The fake serves both Google's APIs and the metadata server, which issues the tokens.
func ExampleConnect() {
	fake := fakegoogle.New(fakegoogle.Options{Account: "acme-test"})
	google := httptest.NewServer(fake)
	defer google.Close()
	os.Setenv("GCE_METADATA_HOST", google.Listener.Addr().String())
	defer os.Unsetenv("GCE_METADATA_HOST")

	ctx := context.Background()
	cloud, err := gcp.Connect(ctx, provider.Settings{Account: "acme-test"}, "example", gcp.Options{Endpoint: google.URL})
	if err != nil {
		log.Fatal(err)
	}
	subject := v1alpha1.Subject{Project: "shop", Service: "reports"}
	request := provider.Request{Installation: "example", Account: "acme-test", Subject: subject, Namespace: v1alpha1.Namespace("shop")}
	answer, _, err := cloud.EnsureIdentity(ctx, request, v1alpha1.IdentityAsk{ServiceAccount: "reports"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(fake.ActsAs(answer.Identity))
	// Output: [serviceAccount:acme-cluster.svc.id.goog[ankka-shop/reports]]
}
