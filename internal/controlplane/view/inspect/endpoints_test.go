package inspect

import (
	"reflect"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

func TestWorkloadHasItsPortsItsConnectionVariablesAndTheAddressesThatLeadToIt(t *testing.T) {
	var around []entrance
	for _, text := range []string{
		`{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [{port: 80}],
			type: LoadBalancer}, status: {loadBalancer: {ingress: [{ip: "2001:db8::1"}]}}}`,
		`{apiVersion: v1, kind: Service, metadata: {name: other, namespace: shop}, spec: {selector: {app: other}, ports: [{port: 80}]}}`,
		`{apiVersion: v1, kind: Service, metadata: {name: manual, namespace: shop}, spec: {ports: [{port: 80}]}}`,
		`{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: a}, spec: {tls: [{hosts: [shop.example]}],
			rules: [{host: shop.example, http: {paths: [{path: /hunter2, backend: {service: {name: web}}}]}},
				{host: beside.example, http: {paths: [{backend: {service: {name: other}}}]}}]}}`,
		`{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: b},
			spec: {defaultBackend: {service: {name: other}}, rules: [{host: other.example}]}}`,
		`{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: c},
			spec: {hostnames: [route.example], rules: [{backendRefs: [{name: web}]}]}}`,
		`{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: d},
			spec: {hostnames: [bank.example], rules: [{backendRefs: [{name: web, namespace: bank}]}]}}`,
	} {
		around = append(around, entranceOf(workloadtest.Objects(t, text)[0]))
	}
	deployment := workloadtest.Objects(t, `{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {template: {
		metadata: {labels: {app: web, tier: front}}, spec: {containers: [
			{name: a, ports: [{containerPort: 8080}], env: [{name: CONNECTION_DB_URL, value: hunter2}, {name: OWN, value: x}]},
			{name: b, env: [{name: CONNECTION_DB_URL}], envFrom: [{prefix: CONNECTION_KEYS_}, {secretRef: {name: own}}]}]}}}}`)[0]

	var got arm.ClusterObject
	addFacts(&got, deployment, func() []entrance { return around })
	want := arm.ClusterObject{
		Endpoints: []string{"web.shop.svc:80", "[2001:db8::1]:80", "https://shop.example", "http://route.example"},
		Ports:     []int{8080}, Variables: []string{"CONNECTION_DB_URL", "CONNECTION_KEYS_*"},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestCallerWhoMayNotInspectAnObjectLearnsNothingAboutItsNamespace(t *testing.T) {
	// The cluster is nil, so a read would panic.
	if got := new(entrances).around(t.Context(), nil, nil, arm.ClusterObject{Namespace: "shop", Denied: "no role"}); got != nil {
		t.Errorf("got %+v, want no entrances", got)
	}
}
