package emit

import (
	"encoding/json"
	"path/filepath"
	"strconv"

	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/template"
)

// maxMappedValues limits the work for a source map. Values are shared, so a small file can describe very many.
const maxMappedValues = 300_000

// origin is the place that a value was lowered from.
type origin struct {
	model  *semantic.Model
	offset int
}

// mark records where an object or an expression comes from, if a source map is wanted. The first place counts, so a variable
// that is copied elsewhere keeps its own line.
func (e *emitter) mark(v Value, at diag.Span) {
	if e.origins == nil {
		return
	}
	if key := identityOf(v); key != nil && e.origins[key].model == nil {
		e.origins[key] = origin{e.model, at.Start}
	}
}

// identityOf returns the pointer that identifies a value, or nil for a value that has none.
func identityOf(v Value) Value {
	switch v := v.(type) {
	case *Object, *Call, *Access:
		return v
	case computed:
		return identityOf(v.Value)
	}
	return nil
}

// MappedTemplate is like [Template], and also returns the text of a [template.SourceMap].
func MappedTemplate(model *semantic.Model) (*Object, string, []diag.Diagnostic) {
	e := newEmitter(model)
	e.origins = map[Value]origin{}
	out := e.document()
	m := mapper{build: e.build, dir: filepath.Dir(model.Path), modules: map[*Object]*semantic.Model{}, left: maxMappedValues}
	for file, document := range e.templates {
		m.modules[document] = file
	}
	m.Files = map[string]*template.Source{}
	m.Entry = m.addFile(model, out)
	text, _ := json.Marshal(m.SourceMap) // Strings and numbers always encode.
	return out, string(text), e.diagnostics
}

// mapper builds a source map.
type mapper struct {
	*build
	template.SourceMap
	dir     string
	modules map[*Object]*semantic.Model
	left    int
}

// name returns the path of a file from the entry file, so that the map is the same on every machine.
func (m *mapper) name(file *semantic.Model) string {
	name, err := filepath.Rel(m.dir, file.Path)
	if err != nil {
		return filepath.Base(file.Path)
	}
	return filepath.ToSlash(name)
}

func (m *mapper) addFile(file *semantic.Model, document *Object) string {
	name := m.name(file)
	if m.Files[name] == nil {
		m.Files[name] = &template.Source{Members: m.members(document, file, 0)}
	}
	return name
}

// source describes a value inside one from the given line. It returns nil if there is nothing to add to that.
func (m *mapper) source(v Value, file *semantic.Model, line int) *template.Source {
	if m.left--; m.left < 0 {
		return nil
	}
	if document, ok := v.(*Object); ok && m.modules[document] != nil {
		return &template.Source{Template: m.addFile(m.modules[document], document)}
	}
	var s template.Source
	if at := m.origins[identityOf(v)]; at.model != nil {
		own := at.model.File.Lines().Position(at.offset).Line
		if at.model != file {
			s.File, s.Line = m.name(at.model), own
		} else if own != line {
			s.Line = own
		}
		file, line = at.model, own
	}
	if s.Members = m.members(v, file, line); s.Line == 0 && s.Members == nil {
		return nil
	}
	return &s
}

func (m *mapper) members(v Value, file *semantic.Model, line int) (members map[string]*template.Source) {
	add := func(key string, member Value) {
		if s := m.source(member, file, line); s != nil {
			if members == nil {
				members = map[string]*template.Source{}
			}
			members[key] = s
		}
	}
	switch v := v.(type) {
	case Array:
		for i, item := range v {
			add(strconv.Itoa(i), item)
		}
	case *Object:
		for i := range v.Len() {
			if member := v.Members[i]; member.Key == nil {
				add(member.Name, member.Value)
			}
		}
	}
	return members
}
