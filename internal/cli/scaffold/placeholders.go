package scaffold

import (
	"errors"
	"fmt"
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
)

// placeholders holds the text for each {{name}} of the templates. A text of whole lines starts with its line break, so that an
// empty one leaves no line behind. text/template is not used, because it keeps the linker from removing unused methods.
type placeholders map[string]string

// filler returns the replacer for the placeholders of the templates. It replaces in one pass, so a placeholder in a user's text stays text.
func (d data) filler() (*strings.Replacer, error) {
	var errs []error
	yaml := func(indent int, v any) string {
		text, err := indentedYAML(indent, v)
		errs = append(errs, err)
		return text
	}
	p := placeholders{
		"type": d.Type, "namespace": d.Namespace, "name": yaml(0, d.Name), "lowerName": strings.ToLower(d.Name), "version": d.Version,
		"description": yaml(0, d.Description), "schema": yaml(10, d.Schema), "recipe": d.Recipe(), "caseSettings": "",
	}
	if d.CRD != nil && d.Terraform {
		p["caseSettings"] = "\n    clusterOnly: true # kubernetes_manifest cannot be planned without a cluster."
	}
	if len(d.Sample) > 0 {
		p["caseSettings"] += "\n    context:\n      properties:\n" + yaml(8, d.Sample)
	}
	if d.CRD == nil {
		p.addPlain(d.Properties)
	} else {
		p.addDerived(d.CRD)
	}
	var pairs []string
	for name, text := range p {
		pairs = append(pairs, "{{"+name+"}}", text)
	}
	return strings.NewReplacer(pairs...), errors.Join(errs...)
}

func (p placeholders) addPlain(properties []string) {
	var data, helm string
	var names []string
	for _, name := range properties {
		data += fmt.Sprintf("\n    %s: string(properties.%[1]s)", name)
		helm += fmt.Sprintf("\n  %q: {{ $properties.%[1]s | quote }}", name)
		names = append(names, hclString(name))
	}
	p["bicepData"], p["helmData"], p["hclNames"] = data, helm, strings.Join(names, ", ")
	p["expectations"] = `      values:
        secretName: {$exists: true}
      secrets:
        token: {$matches: "^.{32,}$"}`
}

func (p placeholders) addDerived(c *derivation) {
	p["group"], p["kind"], p["crdVersion"] = c.Group, c.Kind, c.Version
	p["expectations"] = `      values:
        objectName: {$matches: "^example"}
      objects:
        - {kind: ` + c.Kind + `, count: 1}`
	p["bicepName"] = "'${toLower(context.resource.name)}-${uniqueString(context.resource.id)}'"
	p["hclName"] = `name = "${lower(var.context.resource.name)}-${substr(sha1(lower(var.context.resource.id)), 0, 13)}"`
	if c.Namespaced {
		p["bicepName"] = "toLower(context.resource.name)"
		p["hclName"] = "name      = lower(var.context.resource.name)\n    namespace = var.context.runtime.kubernetes.namespace"
	}
	p["bicepCondition"], p["hclCondition"] = "", ""
	if c.Condition != "" {
		const comment = "The recipe waits until the operator reports this condition. \"any\" accepts any status, and \"none\" needs none."
		p["bicepCondition"] = fmt.Sprintf("\n    // %s\n    annotations: { '%s': '%s' }", comment, radapp.AnnotationReadyCondition, c.Condition)
		p["hclCondition"] = fmt.Sprintf("\n\n    # %s\n    annotations = { %q = %q }", comment, radapp.AnnotationReadyCondition, c.Condition)
	}
	p["bicepProperties"], p["hclSpecFields"], p["hclSpec"] = "", "", ""
	if len(c.Root)+len(c.Spec) > 0 {
		p["bicepProperties"] = "\n// A property that is not set leaves its field out.\nvar properties = context.resource.?properties ?? {}"
	}
	p["bicepFields"], p["hclFields"] = fieldLines(c.Root, "  ")
	if c.HasSpec {
		bicep, hcl := fieldLines(c.Spec, "    ")
		p["bicepFields"] += "\n  spec: {" + bicep + "\n  }"
		p["hclSpecFields"] = "\n  spec_fields = {" + hcl + "\n  }"
		p["hclSpec"] = "\n    { spec = { for field, name in local.spec_fields : field => local.properties[name] " +
			"if can(local.properties[name]) } },"
	}
}

// fieldLines returns the lines that set fields from their properties, in Bicep with an indentation and in HCL.
func fieldLines(fields []field, indent string) (bicep, hcl string) {
	for _, f := range fields {
		bicep += "\n" + indent + syntax.QuoteKey(f.Name) + ": properties" + bicepField(f.Property)
		hcl += "\n    " + hclString(f.Name) + " = " + hclString(f.Property)
	}
	return bicep, hcl
}
