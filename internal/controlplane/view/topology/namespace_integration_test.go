//go:build integration

package topology_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func ownerIn(namespace, name string) arm.Owner {
	return arm.Owner{Cluster: core.LocalCluster, Namespace: namespace, Kind: "Deployment", Name: name, UID: namespace + name}
}

func TestCommandsForANamespaceMakeNoRequestsForOtherTeams(t *testing.T) {
	f := start(t)
	f.put(shop+containers+"web", manual(), ownerIn("shop", "web"))
	f.put(shop+containers+"remote", manual(), ownerIn("other", "remote"))
	f.put(bank+containers+"ledger", manual(), ownerIn("bank", "ledger"))

	var requests atomic.Int64
	server, err := url.Parse(f.URL)
	f.must(err)
	proxy := f.serve(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		requests.Add(1)
		r.SetURL(server)
	}})
	count := func(command string) int64 {
		requests.Store(0)
		out := f.radialAt(proxy, strings.Fields(command+" -n shop")...)
		if strings.Contains(out, "ledger") || strings.Contains(out, "remote") || strings.Contains(out, "team") {
			t.Errorf("radial %s has printed another namespace:\n%s", command, out)
		}
		if !strings.Contains(out, "shop") {
			t.Errorf("radial %s has left the namespace out:\n%s", command, out)
		}
		return requests.Load()
	}

	before := map[string]int64{"resource list": 0, "resource list containers": 0, "app list": 0, "drift": 0}
	for command := range before {
		before[command] = count(command)
	}
	for i := range 5 {
		team := fmt.Sprint("team", i)
		group := plane + "/resourceGroups/" + team
		application := group + "/providers/Applications.Core/applications/" + team
		f.Put(group, servertest.APIVersion, `{}`)
		f.Put(application, servertest.APIVersion, `{"properties":{"environment":"`+servertest.EnvironmentID("default")+`"}}`)
		f.put(group+containers+"web", object{"application": application, "resourceProvisioning": "manual"}, ownerIn(team, "web"))
	}
	for command, want := range before {
		if got := count(command); got != want {
			t.Errorf("radial %s makes %d requests beside five more teams, and has made %d", command, got, want)
		}
	}
}

func TestNamespaceFilterRevealsNothingAboutHiddenMembers(t *testing.T) {
	f, c := startWithCluster(t)
	f.put(shop+containers+"web", object{"application": bankApp, "resourceProvisioning": "manual"}, ownerIn("secret", "web"))
	i := newInspector(f, c)
	i.assign("Reader", bank)

	root := client.New(f.URL, client.Options{})
	for _, tc := range []struct {
		api       *client.Client
		namespace string
		want      bool
	}{{root, "secret", true}, {root, "other", false}, {i.Client, "secret", true}, {i.Client, "other", true}} {
		all, err := tc.api.MembersNear(t.Context(), core.MustParseID(bank), tc.namespace)
		f.must(err)
		if got := slices.ContainsFunc(all, func(r arm.Resource) bool { return r.ID == bankApp }); got != tc.want {
			t.Errorf("the list for namespace %s has the application: %t, want %t (as root: %t)", tc.namespace, got, tc.want, tc.api == root)
		}
	}
}

func TestApplicationIsPendingWhileItsClusterCannotConfirmThatItIsReady(t *testing.T) {
	f, c := startWithCluster(t)
	var down atomic.Bool
	config := c.as("radial-system", "radial-server")
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			if down.Load() { // The open watches notice nothing.
				return nil, errors.New("the network is down")
			}
			return next.RoundTrip(r)
		})
	})
	f.connect(core.LocalCluster, config)
	f.put(bank+containers+"web", manual(), c.deploy("web", "", nil))

	api, q := client.New(f.URL, client.Options{}), client.HealthQuery{ID: core.MustParseID(bankApp)}
	wait.For(t, "a ready application", func() error {
		list, err := api.Health(t.Context(), q, "")
		if err != nil {
			return err
		}
		return wait.Unless(list.Value[0].Health == arm.HealthReady && len(list.Pending) == 0, "got %+v", list)
	})

	down.Store(true)
	list, err := api.Health(t.Context(), q, "")
	f.must(err)
	if !strings.Contains(fmt.Sprint(list.Pending), "cluster local does not answer") {
		t.Errorf("got %+v, want the cluster among what is pending", list)
	}
}
