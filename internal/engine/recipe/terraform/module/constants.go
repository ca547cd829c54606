package module

import (
	"maps"
	"path"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// Constants is what the authors of a package have written in its files of the native syntax.
type Constants struct {
	// Texts holds the literal texts and numbers, and the literal parts of templates.
	Texts []string
	// Arguments holds the arguments and blocks that are set for a type of resource or data source, as TYPE.NAME.
	Arguments map[string]bool
}

// Constants reads the constants of the module's package.
func (m *Module) Constants() Constants {
	texts, arguments := map[string]bool{}, map[string]bool{}
	for name, file := range m.tree.files {
		if ext := path.Ext(name); ext != ".tf" && ext != ".tofu" {
			continue
		}
		f, err := parse(name, file.data)
		if err != nil {
			continue // The program has not read this file, or the run would have failed.
		}
		body := f.Body.(*hclsyntax.Body)
		_ = hclsyntax.VisitAll(body, func(n hclsyntax.Node) hcl.Diagnostics {
			if e, ok := n.(*hclsyntax.LiteralValueExpr); ok && e.Val.Type() == cty.String {
				texts[e.Val.AsString()] = true
			} else if ok && e.Val.Type() == cty.Number {
				texts[string(e.Range().SliceBytes(file.data))] = true
			}
			return nil
		})
		for _, block := range body.Blocks {
			if (block.Type == "resource" || block.Type == "data") && len(block.Labels) > 0 {
				addArguments(arguments, block)
			}
		}
	}
	return Constants{Texts: slices.Sorted(maps.Keys(texts)), Arguments: arguments}
}

func addArguments(arguments map[string]bool, resource *hclsyntax.Block) {
	prefix := resource.Labels[0] + "."
	for name := range resource.Body.Attributes {
		arguments[prefix+name] = true
	}
	for _, block := range resource.Body.Blocks {
		if arguments[prefix+block.Type] = true; block.Type == "dynamic" && len(block.Labels) > 0 {
			arguments[prefix+block.Labels[0]] = true
		}
	}
}
