package inspect

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

// replicaSet returns one with its revisions, of which the last is its current one, and the fields of its template.
func replicaSet(t *testing.T, template string, revisions ...string) unstructured.Unstructured {
	last := len(revisions) - 1
	return *workloadtest.Objects(t, fmt.Sprintf(`{apiVersion: apps/v1, kind: ReplicaSet, spec: {template: {%s}},
		metadata: {name: web, creationTimestamp: "2027-01-02T03:04:05Z", annotations: {%s: %q, %s: %q}}}`,
		template, annotationRevision, revisions[last], annotationEarlier, strings.Join(revisions[:last], ",")))[0]
}

func TestRevisionNamesWhatDiffersWithoutItsValues(t *testing.T) {
	main := func(fields string) string {
		return "spec: {containers: [{name: main, image: 'web:1', " + fields + "}]}"
	}
	connected := func(digit string) string {
		hash := strings.Repeat(digit, len(connection.EmptyHash))
		return "metadata: {annotations: {radapp.io/connections-hash: " + hash + "}, labels: {pod-template-hash: " + hash + "}}, " +
			main("env: [{name: CONNECTION_DB_URL, valueFrom: {secretKeyRef: {name: web-connections-"+hash+", key: url}}}]")
	}
	for name, c := range map[string]struct{ before, after, want string }{
		"values": {
			main("env: [{name: A, value: hunter1}, {name: B, value: hunter1}, {name: SAME, value: hunter1}]"),
			main("env: [{name: SAME, value: hunter1}, {name: C, value: hunter2}, {name: A, value: hunter2}]"),
			"[] [{C added} {A changed} {B removed}] []",
		},
		"a reference in place of a value": {
			main("env: [{name: A, value: hunter1}]"), main("env: [{name: A, valueFrom: {secretKeyRef: {name: keys, key: a}}}]"),
			"[] [{A changed}] []",
		},
		"sources": {
			main("envFrom: [{configMapRef: {name: v1}}, {secretRef: {name: keys}}]"), main("envFrom: [{secretRef: {name: keys}, prefix: K_}]"),
			"[] [{those of Secret keys changed} {those of ConfigMap v1 removed}] []",
		},
		"an init container": {
			main("args: [a]"), "spec: {containers: [{name: main, image: 'web:2', args: [a]}], initContainers: [{name: init, image: 'i:1', " +
				"args: [a], env: [{name: A, value: hunter1}]}]}",
			"[{init  i:1} {main web:1 web:2}] [{A added}] []",
		},
		"other fields": {
			main("args: [hunter1]"), "metadata: {annotations: {checksum: hunter2}}, " + main("args: [hunter2]"), "[] [] [annotations args]",
		},
		"connection data": {connected("a"), connected("b"), "[] [] [connection data]"},
		"a restart": {
			main("args: [a]"), "metadata: {annotations: {kubectl.kubernetes.io/restartedAt: now}}, " + main("args: [a]"), "[] [] [restart time]",
		},
	} {
		r := revisionsOf("web", fromReplicaSets([]unstructured.Unstructured{replicaSet(t, c.after, "2"), replicaSet(t, c.before, "1")}))[0]
		if got := fmt.Sprint(r.Images, r.Variables, r.Fields); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
		if text, _ := json.Marshal(r); strings.Contains(string(text), "hunter") {
			t.Errorf("%s: got a value in %s", name, text)
		}
	}
}

func TestRevisionsFollowRollbacksAndDeletedReplicaSets(t *testing.T) {
	image := func(tag string) string { return "spec: {containers: [{name: main, image: '" + tag + "'}]}" }
	var got []string
	for _, r := range revisionsOf("web", fromReplicaSets([]unstructured.Unstructured{
		replicaSet(t, image("a"), "1", "4", "10"), replicaSet(t, image("b"), "3"), replicaSet(t, image("c"), "9"), replicaSet(t, image("d"), "x"),
	})) {
		got = append(got, fmt.Sprint(r.Previous, " ", r.Number, " ", r.Images, " ", r.Restores, " ", r.Created.Year()))
	}

	want := []string{"9 10 [{main c a}] 4 1", "4 9 [{main a c}] 0 2027", "3 4 [{main b a}] 1 1", "1 3 [{main a b}] 0 2027"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRollbackOfAStatefulSetHasNoTime(t *testing.T) {
	revision := func(number, day int, mode string) unstructured.Unstructured {
		return *workloadtest.Objects(t, fmt.Sprintf(`{apiVersion: apps/v1, kind: ControllerRevision, revision: %d,
			metadata: {name: db, creationTimestamp: "2027-01-0%dT00:00:00Z"},
			data: {spec: {template: {$patch: replace, spec: {containers: [{name: db, env: [{name: %s}]}]}}}}}`, number, day, mode))[0]
	}
	var got []string
	for _, r := range revisionsOf("db", fromControllerRevisions([]unstructured.Unstructured{
		revision(4, 1, "A"), revision(2, 2, "B"), revision(3, 3, "C"),
	})) {
		got = append(got, fmt.Sprint(r.Number, " ", r.Variables, " ", r.Created.Year()))
	}

	if want := []string{"4 [{A added} {C removed}] 1", "3 [{C added} {B removed}] 2027"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
