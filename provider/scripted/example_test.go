package scripted_test

import (
	"context"
	"fmt"
	"log"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

// A script makes the account behave like a cloud that needs time. Here the first call waits, and the second creates the identity.
func ExampleAccount_Script() {
	account, err := scripted.NewAccount("")
	if err != nil {
		log.Fatal(err)
	}
	account.Script("shop", scripted.Script{Op: scripted.OpEnsureIdentity, Times: 1, Phase: v1alpha1.PhaseWaiting, Text: "not visible yet"})
	cloud := scripted.Cloud{Account: account}
	request := provider.Request{Installation: "example", Account: "acme", Subject: v1alpha1.Subject{Project: "shop", Service: "reports"}}
	ask := v1alpha1.IdentityAsk{ServiceAccount: "reports"}

	_, _, err = cloud.EnsureIdentity(context.Background(), request, ask)
	fmt.Printf("%s: %v\n", provider.PhaseOf(err), err)

	answer, _, err := cloud.EnsureIdentity(context.Background(), request, ask)
	fmt.Println(account.Holds(answer.Identity), err)
	// Output:
	// Waiting: not visible yet
	// true <nil>
}
