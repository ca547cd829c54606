package template

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"sync"

	"github.com/radial-project/radial/internal/core"
)

// SourceMapKey is the member of a template's metadata that holds a [SourceMap] as JSON text. As one string, the map costs
// nothing until there is an error, and does not count as values of the template.
const SourceMapKey = "_sourceMap"

// SourceMap says from which lines a compiler made the parts of a template.
type SourceMap struct {
	// Entry is the file of the template itself. Files has that and the file of each nested template.
	Entry string             `json:"entry"`
	Files map[string]*Source `json:"files"`
}

// Source is the origin of a JSON value. What it does not state is the same as for the enclosing value.
type Source struct {
	Line int    `json:"l,omitempty"`
	File string `json:"f,omitempty"`
	// Template names the file from which this nested template was compiled.
	Template string `json:"t,omitempty"`
	// Members are keyed by name or index.
	Members map[string]*Source `json:"m,omitempty"`
}

// attachSourceMap prepares the source map of a template's root, if it has one.
func attachSourceMap(root *node) {
	if text := root.get("metadata").get(SourceMapKey); text != nil && root.sourceMap == nil {
		root.sourceMap = sync.OnceValue(func() (m SourceMap) {
			if json.Unmarshal([]byte(text.text), &m) != nil {
				return SourceMap{}
			}
			return m
		})
	}
}

// source returns the file and the line that a node was compiled from, or "" if no enclosing template says so.
func (n *node) source() string {
	var path []string
	for ; n != nil && n.sourceMap == nil; n = n.parent {
		if n.parent != nil && n.parent.kind == kindArray {
			path = append(path, strconv.Itoa(n.arrayIndex))
		} else {
			path = append(path, n.key)
		}
	}
	if n == nil {
		return ""
	}
	m := n.sourceMap()
	file, line, at := m.Entry, 0, m.Files[m.Entry]
	for _, step := range slices.Backward(path) {
		if at == nil || at.Members[step] == nil {
			break
		}
		switch at = at.Members[step]; {
		case at.Template != "":
			file, line, at = at.Template, 0, m.Files[at.Template]
		case at.File != "":
			file, line = at.File, at.Line
		case at.Line > 0:
			line = at.Line
		}
	}
	if file = core.Truncate(file, maxSuggested); file != "" && line > 0 {
		file += ":" + strconv.Itoa(line)
	}
	if user := n.parent.source(); file != "" && user != "" { // The file is that of a module from a registry.
		file += " (the module of " + user + ")"
	}
	return file
}

// OutputSource is like [Resource.Source] for an output.
func (t *Template) OutputSource(name string) string { return t.root.get("outputs").get(name).source() }

// Source returns the file and the line of the resource's declaration, or "" if the template was not compiled with them.
func (r *Resource) Source() string { return r.n.source() }

// interruption is an error of the [Runtime], with the expression that called it.
type interruption struct {
	error
	at *node
}

func (i interruption) Unwrap() error { return i.error }

// interrupt records the innermost expression of a compiled template that an error has ended. An error that the user will see
// gets the expression's file and line, unless it has a position.
func (n *node) interrupt(err error) error {
	root := n
	for root != nil && root.sourceMap == nil {
		root = root.parent
	}
	if err == nil || root == nil {
		return err
	}
	_, recorded := errors.AsType[interruption](err)
	if _, located := errors.AsType[reason](err); recorded || located {
		return err
	}
	return Locate(interruption{err, n}, interruption{err, n})
}

// Locate puts the file and the line of the expression that the [Runtime] has interrupted before the message of a failure.
// interrupted is the error of that evaluation.
func Locate(failure, interrupted error) error {
	e, shown := errors.AsType[*core.Error](failure)
	if i, ok := errors.AsType[interruption](interrupted); ok && shown {
		if at := i.at.source(); at != "" {
			return core.Errorf(e.Code, "%s: %w", at, failure).WithTarget(e.Target).WithDetails(e.Details...)
		}
	}
	return failure
}
