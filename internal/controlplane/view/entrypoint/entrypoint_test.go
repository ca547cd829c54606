package entrypoint

import (
	"fmt"
	"testing"

	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

func TestEachServiceGetsOnlyTheAddressesThatLeadToIt(t *testing.T) {
	const (
		service = "apiVersion: v1, kind: Service, "
		ingress = "apiVersion: networking.k8s.io/v1, kind: Ingress, "
		http    = "apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, "
		grpc    = "apiVersion: gateway.networking.k8s.io/v1, kind: GRPCRoute, "

		toWeb    = "http: {paths: [{path: /hunter2, backend: {service: {name: web}}}]}"
		toAPI    = "http: {paths: [{backend: {service: {name: api}}}]}"
		balanced = ", status: {loadBalancer: {ingress: [{ip: '2001:db8::1'}]}}"
		routed   = "hostnames: [a.example], rules: [{backendRefs: [{name: web}]}]"
	)
	for name, c := range map[string]struct{ object, want string }{
		"a Service within the cluster": {service + "spec: {ports: [{port: 80}]}", ""},
		"a load balancer":              {service + "spec: {type: LoadBalancer, ports: [{port: 80}]}" + balanced, "[{it [[2001:db8::1]:80]}]"},
		"a pending load balancer":      {service + "spec: {type: LoadBalancer, ports: [{port: 80}]}", "[{it []}]"},
		"two hosts with two Services": {
			ingress + "spec: {tls: [{hosts: [a.example]}], rules: [{host: a.example, " + toWeb + "}, {host: b.example, " + toAPI + "}]}",
			"[{web [https://a.example]} {api [http://b.example]}]",
		},
		"a wildcard certificate": {
			ingress + "spec: {tls: [{hosts: ['*.example']}], rules: [{host: a.example, " + toWeb + "}, {host: a.b.example, " + toWeb + "}]}",
			"[{web [https://a.example http://a.b.example]}]",
		},
		"a certificate for all hosts": {ingress + "spec: {tls: [{}], rules: [{host: a.example, " + toWeb + "}]}", "[{web [https://a.example]}]"},
		"a rule without a host":       {ingress + "spec: {rules: [{" + toWeb + "}]}" + balanced, "[{web [http://[2001:db8::1]]}]"},
		"a default backend": {
			ingress + "spec: {defaultBackend: {service: {name: web}}, rules: [{host: a.example}, {host: b.example, " + toAPI + "}]}",
			"[{web [http://a.example]} {api [http://b.example]}]",
		},
		"a backend that is no Service": {ingress + "spec: {defaultBackend: {resource: {kind: Bucket, name: web}}}", ""},
		"a route":                      {http + "spec: {parentRefs: [{name: public}], " + routed + "}", "[{web [http://a.example]}]"},
		"a route with a TLS listener":  {http + "spec: {parentRefs: [{sectionName: https}], " + routed + "}", "[{web [https://a.example]}]"},
		"a route of a service mesh":    {http + "spec: {parentRefs: [{kind: Service, name: web}], " + routed + "}", ""},
		"a gRPC route":                 {grpc + "spec: {" + routed + "}", "[{web [a.example]}]"},
		"a route to other namespaces and kinds": {
			http + "spec: {rules: [{backendRefs: [{name: a, namespace: bank}, {name: b, kind: Bucket}, {name: c, namespace: shop}]}]}", "[{c []}]",
		},
	} {
		got := ""
		if o := Of(workloadtest.Objects(t, "{metadata: {name: it, namespace: shop}, "+c.object+"}")[0]); o != nil {
			got = fmt.Sprint(o.Backends)
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestIngressWithACertificateOfItsCloudHasNoScheme(t *testing.T) {
	for _, annotation := range []string{"alb.ingress.kubernetes.io/certificate-arn", "networking.gke.io/managed-certificates"} {
		o := Of(workloadtest.Objects(t, `{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: it, annotations: {`+annotation+`: a}},
			spec: {defaultBackend: {service: {name: web}}, rules: [{host: a.example}]}, status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}}`)[0])
		if got, want := fmt.Sprint(o.Backends), "[{web [a.example 192.0.2.1]}]"; got != want {
			t.Errorf("with %s: got %s, want %s", annotation, got, want)
		}
	}
}
