package module

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// Import is an import block of a module. Only a root module may have one, so the module gets an output in its place, from which
// the root's block reads everything that the original computed.
type Import struct {
	// Output names that output. It is a list with an object for each instance, which has Argument and the list "keys".
	Output string
	// To is the address in the module. It reads its computed indexes from each.value.keys.
	To string
	// Argument is id or identity.
	Argument string
}

// liftImports replaces the import blocks of a file in the module's package, and keeps the numbers of all other lines. The program
// reports the blocks that remain: invalid ones, and those in JSON.
func (m *Module) liftImports(name string) {
	f := m.tree.files[name]
	if !bytes.Contains(f.data, []byte("import")) {
		return
	}
	parsed, err := parse(name, f.data)
	if err != nil {
		return
	}
	body, native := parsed.Body.(*hclsyntax.Body)
	if !native {
		return
	}
	source := f.data
	f.data = slices.Clone(source)
	for _, block := range body.Blocks {
		if block.Type != "import" {
			continue
		}
		i, value := readImport(block.Body.Attributes, source)
		if i.To == "" {
			continue
		}
		for at := block.Range().Start.Byte; at < block.Range().End.Byte; at++ {
			if f.data[at] != '\n' {
				f.data[at] = ' '
			}
		}
		i.Output = fmt.Sprint("_radial_import_", len(m.Imports))
		m.Imports, f.data = append(m.Imports, i), fmt.Appendf(f.data, "\noutput %q {\nvalue = %s\n}\n", i.Output, value)
	}
	m.tree.files[name] = f
}

// readImport returns a block without its output's name, and the expression of that output. To is empty if the block is invalid.
func readImport(attributes hclsyntax.Attributes, source []byte) (i Import, value string) {
	if i.Argument = "id"; attributes["id"] == nil {
		i.Argument = "identity"
	}
	if attributes["to"] == nil || attributes[i.Argument] == nil {
		return Import{}, ""
	}
	// The line break ends a heredoc.
	quote := func(e hcl.Expression) string { return fmt.Sprintf("(%s\n)", e.Range().SliceBytes(source)) }
	var keys []string
	var address func(e hcl.Expression) string
	address = func(e hcl.Expression) string {
		switch e := e.(type) {
		case *hclsyntax.IndexExpr:
			collection := address(e.Collection)
			keys = append(keys, quote(e.Key))
			return fmt.Sprintf("%s[each.value.keys[%d]]", collection, len(keys)-1)
		case *hclsyntax.RelativeTraversalExpr:
			return address(e.Source) + string(e.Traversal.SourceRange().SliceBytes(source))
		}
		return string(e.Range().SliceBytes(source))
	}
	i.To = address(attributes["to"].Expr)
	instance := fmt.Sprintf("{ %s = %s, keys = [%s] }", i.Argument, quote(attributes[i.Argument].Expr), strings.Join(keys, ", "))
	if each := attributes["for_each"]; each != nil {
		return i, fmt.Sprintf("[for each in [for k, v in %s : { key = k, value = v }] : %s]", quote(each.Expr), instance)
	}
	return i, "[" + instance + "]"
}
