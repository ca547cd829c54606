// Package resourcetype implements radial resource-type.
package resourcetype

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/typeregistry"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core/schema/outline"
)

// NewCommand returns radial resource-type.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{Use: "resource-type", Aliases: []string{"resource-types"}, Short: "Manage built-in and custom resource types"}
	c.AddCommand(typeList(f), typeShow(f), typeInit(f), typeImport(f), typeCreate(f), typeDelete(f))
	return c
}

func typeList(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the resource types", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			all, err := cp.Names.Types(ctx)
			if err != nil {
				return err
			}
			return f.Term.Show(ui.View{Data: ui.OrEmpty(all), Table: typeregistry.Table(all, "There are no resource types.")})
		}),
	}
	watch.AddFlag(f, c, "/resourceproviders")
	return c
}

func typeShow(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "show TYPE", Short: "Show a resource type and its properties", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypes),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			t, err := cp.Names.FindType(ctx, args[0])
			if err != nil {
				return err
			}
			return f.Term.Show(ui.View{Data: t, Text: typeText(t)})
		}),
	}
	watch.AddFlag(f, c, "/resourceproviders")
	return c
}

func typeText(t resolve.Type) string {
	out := ui.Fields("Type", t.Name, "Description", t.Description, "Capabilities", strings.Join(t.Capabilities, ", "),
		"Default version", t.DefaultAPIVersion)
	if t.ReplacesBuiltin {
		out += "\nA manifest has replaced the built-in type. To restore that, run: radial resource-type delete " + t.Name + "\n"
	}
	for _, v := range t.Versions() {
		out += "\nAPI version " + v + "\n"
		schema, _ := outline.Read(t.APIVersions[v].Schema)
		if len(schema.Properties) == 0 {
			out += "  (no schema: any properties)\n"
		} else {
			rows := ui.NewTable("PROPERTY", "TYPE", "", "DESCRIPTION")
			addProperties(&rows, "", schema, 1)
			out += indented(rows)
		}
		rules := ui.NewTable("SELF", "RULE")
		for _, r := range schema.Rules() {
			rules.Add(cmp.Or(r.Path, "properties"), ui.RuleText(r.Rule, r.Message))
		}
		if len(rules.Rows) > 0 {
			out += "\n" + indented(rules)
		}
		if t.APIVersions[v].RulesInactive {
			out += "  The rules only warn until the type is registered again.\n"
		}
	}
	return out
}

func indented(t ui.Table) string {
	return "  " + strings.ReplaceAll(strings.TrimRight(t.String(), "\n"), "\n", "\n  ") + "\n"
}

// A schema may refer to itself, so the nested properties that are listed are limited.
const (
	maxDepth = 5
	maxRows  = 500
)

// addProperties adds a row for each property of an object, and for those of its objects, lists and maps.
func addProperties(rows *ui.Table, prefix string, object outline.Outline, depth int) {
	for _, name := range slices.Sorted(maps.Keys(object.Properties)) {
		p := object.Properties[name]
		kind, _ := p.Keywords["type"].(string)
		description, _ := p.Keywords["description"].(string)
		rows.Add(prefix+name, cmp.Or(kind, "any"), propertyAttributes(p, slices.Contains(object.Required, name)), ui.FirstLine(description))
		if depth == maxDepth || len(rows.Rows) > maxRows {
			continue
		}
		items, _ := p.Keywords["items"].(map[string]any)
		values, _ := p.Keywords["additionalProperties"].(map[string]any)
		addProperties(rows, prefix+name+".", object.Of(p.Keywords), depth+1)
		addProperties(rows, prefix+name+"[].", object.Of(items), depth+1)
		addProperties(rows, prefix+name+".*.", object.Of(values), depth+1)
	}
}

// constraints are the keywords that limit a value.
var constraints = []string{
	"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf", "minLength", "maxLength", "pattern", "format",
	"minItems", "maxItems", "uniqueItems", "minProperties", "maxProperties",
}

func propertyAttributes(p outline.Property, required bool) string {
	var marks []string
	if required {
		marks = append(marks, "required")
	}
	if p.ReadOnly {
		marks = append(marks, "read-only")
	}
	if p.Sensitive {
		marks = append(marks, "sensitive")
	}
	if value := p.Keywords["default"]; value != nil {
		marks = append(marks, "default "+preview.ValueText(value))
	}
	for _, keyword := range constraints {
		if value := p.Keywords[keyword]; value != nil && value != false {
			marks = append(marks, fmt.Sprintf("%s %v", keyword, value))
		}
	}
	if values, _ := p.Keywords["enum"].([]any); len(values) > 0 {
		marks = append(marks, fmt.Sprintf("one of %v", values))
	}
	return strings.Join(marks, ", ")
}

func typeCreate(f *cmdutil.Factory) *cobra.Command {
	return typeregistry.WithRegistration(f, &cobra.Command{
		Use: "create -f MANIFEST [TYPE]", Aliases: []string{"apply"}, Short: "Register resource types from a manifest",
		Args: cobra.MaximumNArgs(1),
		Long: `Register all types of a YAML or JSON manifest, or only TYPE. Existing types of the same name are
replaced, also built-in ones. The whole manifest is validated before anything is sent.

If existing resources do not conform to a new schema, the command fails and lists them. Use --force
to replace the schema anyway; the resources must then conform on their next update.

Recipes follow the type's default API version. While they use the type, adding a version keeps that
default. Switching it with defaultApiVersion needs --force if their resources would fail or change.`,
	})
}

func typeDelete(f *cmdutil.Factory) *cobra.Command {
	var yes, cascade bool
	c := &cobra.Command{
		Use: "delete TYPE", Aliases: []string{"rm"}, Short: "Delete a custom resource type", Args: cobra.ExactArgs(1),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypes),
		Long: `Delete a resource type. If resources of the type exist, the command fails and lists them. Use
--cascade to first delete them and everything that their recipes created.

Deleting a type that has replaced a built-in one restores the built-in type, and keeps its resources.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			t, err := cp.Names.FindType(ctx, args[0])
			if err != nil {
				return err
			}
			namespace, short, _ := strings.Cut(t.Name, "/")
			id := typeregistry.ChildID(resolve.Plane.Resource(typeregistry.ProviderType, namespace), "resourceTypes", short)
			removal := cmdutil.Removal{ID: id, What: fmt.Sprintf("resource type %q", t.Name), Cascade: cascade, Yes: yes}
			return typeregistry.Remove(ctx, cp, removal, t)
		}),
	}
	cmdutil.ConfirmFlag(c, &yes)
	cmdutil.CascadeFlag(c, &cascade, "first delete all resources of the type")
	return c
}
