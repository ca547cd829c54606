package topology

import (
	"bytes"
	"encoding/json"
	"strings"
	"unique"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// node is a published node. It is immutable, so viewers read it without a lock.
type node struct {
	key string
	// memberOf holds the keys of the node's application and environment, and targets those of its edges.
	memberOf unique.Handle[filter]
	targets  []string
	// full is for the readers of the plane. Any other viewer gets the first of views that it may read.
	full  view
	views []view
	// inputs and watches are what the node was built from, apart from its own key.
	inputs  []string
	watches []*watch
}

// view is a node in the form in which some viewers see it.
type view struct {
	// requires is the id that a viewer must be allowed to read.
	requires *core.ID
	// The node's JSON is head followed by tail. Many nodes share a tail, which is almost half of the text.
	head []byte
	tail unique.Handle[string]
	// warning says what the node lacks.
	warning string
}

// sharedFields are the fields of [arm.TopologyNode] that are in the tail of a view.
type sharedFields struct {
	APIVersion  string `json:"apiVersion,omitempty"`
	Application string `json:"application,omitempty"`
	Environment string `json:"environment,omitempty"`
	Group       string `json:"group,omitempty"`
	Cluster     string `json:"cluster,omitempty"`
	Namespace   string `json:"namespace,omitempty"`
}

func newView(n arm.TopologyNode, warning string) view {
	// Strings always encode.
	shared, _ := json.Marshal(sharedFields{n.APIVersion, n.Application, n.Environment, n.Group, n.Cluster, n.Namespace})
	n.APIVersion, n.Application, n.Environment, n.Group, n.Cluster, n.Namespace = "", "", "", "", "", ""
	own, _ := json.Marshal(n)
	tail := "}"
	if len(shared) > len("{}") {
		tail = "," + string(shared[1:])
	}
	return view{head: own[:len(own)-1], tail: unique.Make(tail), warning: warning}
}

// id returns the id of the node in its original case.
func (v view) id() string {
	var n struct{ ID string }
	_ = json.Unmarshal([]byte(string(v.head)+"}"), &n) // The head lacks only its closing brace.
	return n.ID
}

// sameText reports whether two views have the same JSON.
func (v view) sameText(other view) bool {
	return v.tail == other.tail && bytes.Equal(v.head, other.head)
}

func (v view) equal(other view) bool {
	return v.sameText(other) && v.warning == other.warning && (v.requires == other.requires || v.requires.Equal(*other.requires))
}

// finish sets the form of the node that the readers of the plane see, and returns the node.
func (n *node) finish(full arm.TopologyNode, warning string) *node {
	n.memberOf = unique.Make(filter{strings.ToLower(full.Application), strings.ToLower(full.Environment)})
	n.targets = make([]string, len(full.Edges))
	for i, e := range full.Edges {
		n.targets[i] = strings.ToLower(e.To)
	}
	n.full = newView(full, warning)
	return n
}

// offer adds a view for the viewers who may read an id.
func (n *node) offer(v view, requires *core.ID) {
	v.requires = requires
	n.views = append(n.views, v)
}
