package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	flowcontrolv1 "k8s.io/api/flowcontrol/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/dev"
	"github.com/radial-project/radial/internal/core"
)

// aftermath is how long the count of a database goes on after it is Ready, for the background work that its run has caused.
const aftermath = time.Second

// roundTripCounts has the requests to the API server by their client, and the server's write transactions.
type roundTripCounts struct{ server, controller, allClients, transactions float64 }

// roundTrips counts the Kubernetes requests and the write transactions for a new Recipe of the bundled PostgreSQL.
func (b *bench) roundTrips() error {
	cs, err := b.freshCluster()
	if err != nil {
		return err
	}
	for _, account := range []string{installation.ServerAccount, installation.ControllerAccount} {
		if err := cs.createFlowSchema(b.ctx, account); err != nil {
			return err
		}
	}

	const rounds = 1 + 7 // The first round also starts the watches and reads the discovery data.
	var server, controller, allClients, transactions []float64
	for i := range rounds {
		used, err := b.roundTripsOfDatabase(cs, fmt.Sprint("roundtrips-", i))
		if err != nil {
			return err
		}
		server = append(server, used.server)
		controller = append(controller, used.controller)
		allClients = append(allClients, used.allClients)
		transactions = append(transactions, used.transactions)
	}

	median := func(name string, counts []float64) result {
		return result{Name: "a new bundled database: " + name, Value: quantile(counts[1:], .5)}
	}
	b.add(median("API requests of the server", server).atMost(45))
	b.add(median("API requests of the controller", controller))
	b.add(median("API requests of all clients", allClients))
	b.add(median("write transactions", transactions).atMost(15))
	return nil
}

// createFlowSchema makes the API server count the requests of one of Radial's ServiceAccounts under the name of that account.
func (c cluster) createFlowSchema(ctx context.Context, account string) error {
	all := []string{"*"}
	_, err := c.FlowcontrolV1().FlowSchemas().Create(ctx, &flowcontrolv1.FlowSchema{
		ObjectMeta: metav1.ObjectMeta{Name: account},
		Spec: flowcontrolv1.FlowSchemaSpec{
			PriorityLevelConfiguration: flowcontrolv1.PriorityLevelConfigurationReference{Name: "workload-low"},
			Rules: []flowcontrolv1.PolicyRulesWithSubjects{{
				Subjects: []flowcontrolv1.Subject{{
					Kind:           flowcontrolv1.SubjectKindServiceAccount,
					ServiceAccount: &flowcontrolv1.ServiceAccountSubject{Namespace: installation.Namespace, Name: account},
				}},
				ResourceRules: []flowcontrolv1.ResourcePolicyRule{
					{Verbs: all, APIGroups: all, Resources: all, Namespaces: all, ClusterScope: true},
				},
				NonResourceRules: []flowcontrolv1.NonResourcePolicyRule{{Verbs: all, NonResourceURLs: all}},
			}},
		},
	}, metav1.CreateOptions{})
	return err
}

// roundTripsOfDatabase creates a namespace, and returns what a database in it has cost.
func (b *bench) roundTripsOfDatabase(cs cluster, namespace string) (roundTripCounts, error) {
	if err := cs.createNamespace(b.ctx, namespace); err != nil {
		return roundTripCounts{}, err
	}
	if err := core.Sleep(b.ctx, aftermath); err != nil { // Kubernetes fills the namespace.
		return roundTripCounts{}, err
	}
	before, err := b.countRoundTrips(cs)
	if err != nil {
		return roundTripCounts{}, err
	}

	if _, err := cs.requestDatabase(b.ctx, namespace); err != nil {
		return roundTripCounts{}, err
	}
	if err := core.Sleep(b.ctx, aftermath); err != nil {
		return roundTripCounts{}, err
	}

	after, err := b.countRoundTrips(cs)
	return roundTripCounts{
		server: after.server - before.server, controller: after.controller - before.controller,
		allClients: after.allClients - before.allClients, transactions: after.transactions - before.transactions,
	}, err
}

// countRoundTrips returns the counts since the start of developer mode.
func (b *bench) countRoundTrips(cs cluster) (counts roundTripCounts, _ error) {
	ofCluster, err := cs.Discovery().RESTClient().Get().AbsPath("/metrics").DoRaw(b.ctx)
	if err != nil {
		return counts, err
	}
	ofServer, err := b.serverMetrics()
	if err != nil {
		return counts, err
	}

	const requests = "apiserver_flowcontrol_dispatched_requests_total{"
	for _, series := range []struct {
		sum    *float64
		text   []byte
		prefix string
	}{
		{&counts.server, ofCluster, requests + `flow_schema="` + installation.ServerAccount + `"`},
		{&counts.controller, ofCluster, requests + `flow_schema="` + installation.ControllerAccount + `"`},
		{&counts.allClients, ofCluster, requests},
		{&counts.transactions, ofServer, "radial_store_commit_writes_sum"}, // SQLite may commit several transactions together.
	} {
		if *series.sum, err = sumOfSeries(string(series.text), series.prefix); err != nil {
			return counts, err
		}
	}
	return counts, nil
}

var metricsAddress = regexp.MustCompile(`"metrics and probes are served" url=(\S+)`)

// serverMetrics returns the metrics of developer mode's server, whose log has their address.
func (b *bench) serverMetrics() ([]byte, error) {
	path := filepath.Join(dev.Dir(b.stateDir()).Logs(), "radial-server.log")
	log, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	found := metricsAddress.FindSubmatch(log)
	if found == nil {
		return nil, fmt.Errorf("%s does not have the address of the metrics", path)
	}

	body, err := get(b.ctx, http.DefaultTransport, string(found[1])+"/metrics")
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(body)
}

// sumOfSeries adds up the series of a Prometheus text that begin with a prefix.
func sumOfSeries(text, prefix string) (sum float64, _ error) {
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, prefix) {
			continue
		}
		fields := strings.Fields(line)
		value, err := strconv.ParseFloat(fields[len(fields)-1], 64)
		if err != nil {
			return 0, err
		}
		sum += value
	}
	return sum, nil
}
