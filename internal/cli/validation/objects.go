package validation

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kubejson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Object is a Kubernetes object of the input.
type Object struct {
	unstructured.Unstructured
	// Document counts the documents with content from 1. Source is the file that helm template names in a comment, if it does.
	Document int
	Source   string
}

func (o Object) isRecipe() bool {
	return o.GroupVersionKind().Group == radapp.GroupVersion.Group && o.GetKind() == "Recipe"
}

var helmSource = lazyregexp.New(`(?m)^# Source: (\S+)`)

// IsManifest reports whether a text is meant as Kubernetes objects, and not as a template in JSON, which may begin with a comment.
func IsManifest(text []byte) bool {
	text = bytes.TrimSpace(text)
	if len(text) == 0 {
		return false
	}
	if !bytes.ContainsAny(text[:1], "{[/") {
		return true
	}
	var first struct{ Kind, Resources any }
	return new(document.KubernetesYAML).Unmarshal(text, &first) == nil && first.Kind != nil && first.Resources == nil
}

// Read returns the objects in a stream of YAML documents, and the items of its lists.
func Read(text []byte) (all []Object, _ error) {
	stream := yaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(text)))
	for n := 1; ; {
		raw, err := stream.Read()
		if errors.Is(err, io.EOF) {
			return all, nil
		}

		at, place := Object{Document: n}, fmt.Sprint("document ", n)
		if match := helmSource().FindSubmatch(raw); match != nil {
			at.Source = string(match[1])
			place += " (" + ui.Printable(at.Source) + ")"
		}
		var content any
		if err == nil {
			content, err = decode(raw)
		}
		if content != nil {
			all, err = appendObjects(all, at, content)
			n++
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", place, err)
		}
	}
}

func decode(raw []byte) (content any, _ error) {
	converted, err := new(document.KubernetesYAML).ToJSON(raw)
	switch {
	case err == nil:
		err = kubejson.Unmarshal(converted, &content)
		return content, err
	case bytes.Contains(raw, []byte("{{")):
		return nil, errors.New("it is not valid YAML. If it is the template of a chart, render it first: helm template . | radial validate -")
	}
	return nil, err
}

func appendObjects(all []Object, at Object, content any) (_ []Object, err error) {
	at.Object, _ = content.(map[string]any)
	if at.GetKind() == "" || at.GetAPIVersion() == "" {
		return nil, errors.New("it is no Kubernetes object, because it lacks apiVersion or kind")
	}
	items, isList := at.Object["items"].([]any)
	if !isList || !strings.HasSuffix(at.GetKind(), "List") {
		return append(all, at), nil
	}

	for _, item := range items {
		if all, err = appendObjects(all, at, item); err != nil {
			return nil, err
		}
	}
	return all, nil
}
