package document

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v3"
	kubernetes "sigs.k8s.io/yaml"
)

// These limit what aliases add to the documents of a [KubernetesYAML]. No Kubernetes object is that large.
const (
	maxAliasedValues = maxValues
	maxAliasedBytes  = 4 << 20
)

// maxParsedNodes limits the [possibleNodes] of the documents of a [KubernetesYAML].
const maxParsedNodes = 1 << 20

// KubernetesYAML reads YAML with the results of Kubernetes and Helm, for text that they read too. It refuses a text before it
// parses it if it may have too many values, and before it expands its aliases if they add too much.
// The limits hold for the sum of all texts, so one value should read the documents of
// one input. The zero value is ready for use.
type KubernetesYAML struct {
	aliased extent
	nodes   int
}

// Unmarshal reads the first document of text into the pointer v, by its JSON tags.
func (r *KubernetesYAML) Unmarshal(text []byte, v any) error {
	return r.Parse(text, func() error { return kubernetes.Unmarshal(text, v) })
}

// UnmarshalStrict is like Unmarshal, but refuses unknown fields and repeated keys.
func (r *KubernetesYAML) UnmarshalStrict(text []byte, v any) error {
	return r.Parse(text, func() error { return kubernetes.UnmarshalStrict(text, v) })
}

// ToJSON returns the first document of text as JSON.
func (r *KubernetesYAML) ToJSON(text []byte) (raw []byte, _ error) {
	err := r.Parse(text, func() (err error) {
		raw, err = kubernetes.YAMLToJSON(text)
		return err
	})
	return raw, err
}

// Parse calls decode, in which a library parses text, if that stays within the limits.
func (r *KubernetesYAML) Parse(text []byte, decode func() error) error {
	nodes := possibleNodes(text)
	if r.nodes += nodes; r.nodes > maxParsedNodes {
		return &LimitError{fmt.Errorf("it has more than %d commas, colons and other signs that can start a value; make it smaller",
			maxParsedNodes/2)}
	}
	defer takeTurn(nodes)()
	if bytes.IndexByte(text, '*') >= 0 && bytes.IndexByte(text, '&') >= 0 {
		var root yaml.Node
		if err := yaml.NewDecoder(bytes.NewReader(text)).Decode(&root); err != nil && !errors.Is(err, io.EOF) {
			return syntaxError(text, err)
		}
		if _, err := r.measure(&root, map[*yaml.Node]extent{}); err != nil {
			return err
		}
	}
	err := decode()
	if err == nil {
		return nil
	}
	// The library reports a syntax error only as text, which may quote a value.
	if _, message, ok := strings.Cut(err.Error(), "yaml: "); ok && !strings.HasPrefix(message, "unmarshal errors") {
		return syntaxError(text, errors.New(message))
	}
	return err
}

// extent is the size of a node after its aliases are expanded.
type extent struct{ values, bytes int }

func (e *extent) add(other extent) { e.values, e.bytes = e.values+other.values, e.bytes+other.bytes }

// measure visits each node once. anchors has the extents of the nodes with an anchor that it has left.
func (r *KubernetesYAML) measure(n *yaml.Node, anchors map[*yaml.Node]extent) (extent, error) {
	if n.Alias != nil {
		target, complete := anchors[n.Alias]
		switch r.aliased.add(target); {
		case !complete:
			return target, nodeError(n, "an alias is inside its own anchor")
		case r.aliased.values > maxAliasedValues || r.aliased.bytes > maxAliasedBytes:
			return target, &LimitError{nodeError(n, fmt.Sprintf("its aliases add more than %d values or %d MiB; use fewer of them",
				maxAliasedValues, maxAliasedBytes>>20))}
		}
		return target, nil
	}
	total := extent{values: 1, bytes: len(n.Value)}
	for _, child := range n.Content {
		e, err := r.measure(child, anchors)
		if err != nil {
			return total, err
		}
		total.add(e)
	}
	if n.Anchor != "" {
		anchors[n] = total
	}
	return total, nil
}

// LimitError reports that a text is too costly to read. It quotes nothing from the text.
type LimitError struct{ error }
