package validation

import (
	"bufio"
	"bytes"
	"encoding/json"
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
	// repeatsKey means that the document has a key twice in one mapping.
	repeatsKey bool
}

func (o Object) isRecipe() bool {
	return o.GroupVersionKind().Group == radapp.GroupVersion.Group && o.GetKind() == "Recipe"
}

var (
	helmSource = lazyregexp.New(`(?m)^# Source: (\S+)`)
	kindLine   = lazyregexp.New(`(?m)^kind:\s`)
)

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
	stream := yaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(separateJSON(text))))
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
			at.repeatsKey = repeatsKey(raw)
			all, err = appendObjects(all, at, content)
			n++
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", place, err)
		}
	}
}

// separateJSON turns a sequence of JSON values, which kubectl accepts too, into YAML documents. It returns any other text as it is.
func separateJSON(text []byte) []byte {
	var documents [][]byte
	for values := json.NewDecoder(bytes.NewReader(text)); ; {
		var value json.RawMessage
		if err := values.Decode(&value); errors.Is(err, io.EOF) {
			return bytes.Join(documents, []byte("\n---\n"))
		} else if err != nil {
			return text
		}
		documents = append(documents, value)
	}
}

// repeatsKey reports whether a valid document has a key twice in one mapping. The strict parser also counts one that overrides a merge.
func repeatsKey(raw []byte) bool {
	return !bytes.Contains(raw, []byte("<<:")) && new(document.KubernetesYAML).UnmarshalStrict(raw, new(any)) != nil
}

func decode(raw []byte) (content any, _ error) {
	converted, err := new(document.KubernetesYAML).ToJSON(raw)
	switch {
	case err == nil && len(kindLine().FindAll(raw, 2)) > 1:
		return nil, errors.New("it has several objects, of which only one would be applied: put a line with --- between them")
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
