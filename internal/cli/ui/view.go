package ui

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/diagnose"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/text/document"
)

// View is the output of a command, in both machine-readable and human-readable form.
type View struct {
	// Data is printed for -o json and -o yaml, and read by -o jsonpath.
	Data any
	// Table is the default output, unless text is set. If data is a slice, the table has a row for each of its items.
	Table Table
	Text  string
	// Names, if not nil, are printed for -o name instead of the names in data.
	Names []string
	// LineColor, if set, chooses the colors of text.
	LineColor func(line string) Color
	// Verdict, if set, is the beginning of text, which gets VerdictColor.
	Verdict      string
	VerdictColor Color
	Watch        WatchHints
}

// ShowList prints items, or their table in the default format. empty is the message for a table without rows.
func ShowList[T any](term *Terminal, items []T, t Table, empty string) error {
	t.Empty = empty
	return term.Show(View{Data: OrEmpty(items), Table: t})
}

// Show writes a view to standard output in the selected format.
func (term *Terminal) Show(v View) error {
	if term.Capture != nil {
		*term.Capture = v
		return nil
	}
	text, err := term.Render(v)
	if err == nil {
		_, err = io.WriteString(term.Out, text)
	}
	return err
}

// Render formats a view. Every format is [Printable]; in JSON and YAML, the escapes stand for the exact text.
func (term *Terminal) Render(v View) (string, error) {
	var b strings.Builder
	switch term.Output {
	case "json":
		err := writeJSON(&b, v.Data)
		return b.String(), err
	case "yaml":
		text, err := document.MarshalYAML(v.Data)
		return Printable(string(text)), err
	case "jsonpath":
		text, err := evalJSONPath(term.Template, v.Data)
		return Printable(text), err
	case "name":
		if v.Names == nil {
			v.Names = NamesOf(v.Data)
		}
		for _, name := range v.Names {
			b.WriteString(Field(name) + "\n")
		}
		return b.String(), nil
	}
	colored := term.Colored && (term.Output == "table" || term.Output == "text")
	if v.Text == "" {
		return v.Table.format(term.Wide, colored), nil
	}
	switch text := Printable(strings.TrimRight(v.Text, "\n") + "\n"); {
	case !colored:
		return text, nil
	case v.LineColor != nil:
		return paintLines(text, v.LineColor), nil
	case v.Verdict != "":
		verdict := Printable(v.Verdict)
		return v.VerdictColor.paint(verdict) + paintFields(strings.TrimPrefix(text, verdict)), nil
	default:
		return paintFields(text), nil
	}
}

// ShowJSON prints data as JSON, whatever the selected format is.
func (term *Terminal) ShowJSON(data any) error { return writeJSON(term.Out, data) }

// writeJSON writes indented JSON without escaping HTML characters.
func writeJSON(w io.Writer, data any) error {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	if err := e.Encode(data); err != nil {
		return err
	}
	_, err := io.WriteString(w, Printable(b.String())) // The characters that are left are in strings, and JSON has the same escapes.
	return err
}

// ShowResult prints a formatted message, or data if the output format is made from data.
func (term *Terminal) ShowResult(data any, format string, args ...any) error {
	return term.Show(View{Data: data, Text: fmt.Sprintf(format, args...)})
}

// ShowNamed is like ShowResult, for data that does not have the name that -o name prints.
func (term *Terminal) ShowNamed(name string, data any, format string, args ...any) error {
	return term.Show(View{Data: data, Names: []string{name}, Text: fmt.Sprintf(format, args...)})
}

// Fields turns alternating names and values into aligned "name: value" lines. Empty values are left out.
// Further lines of a value are indented as its first, so that none looks like a field.
func Fields(pairs ...string) string {
	width := 0
	for p := range slices.Chunk(pairs, 2) {
		if p[1] != "" {
			width = max(width, len(p[0]))
		}
	}
	var b strings.Builder
	for p := range slices.Chunk(pairs, 2) {
		if p[1] != "" {
			fmt.Fprintf(&b, "%s:%s  %s\n", Field(p[0]), strings.Repeat(" ", width-len(p[0])),
				strings.ReplaceAll(p[1], "\n", "\n"+strings.Repeat(" ", width+len(":  "))))
		}
	}
	return b.String()
}

// ShowResource prints a summary of a resource, followed by its properties.
func (term *Terminal) ShowResource(r *arm.Resource) error {
	view, err := term.ResourceView(r)
	if err != nil {
		return err
	}
	return term.Show(view)
}

// ResourceView returns what [Terminal.ShowResource] prints, and prints the resource's warning.
func (term *Terminal) ResourceView(r *arm.Resource) (View, error) {
	rest := maps.Clone(r.Properties)
	for _, k := range []string{"application", "environment", "provisioningState"} {
		delete(rest, k)
	}
	warning := core.StringAt(r.Properties, "status", "warning")
	if warning != "" {
		fmt.Fprintln(term.Err, Printable("Warning: "+warning))
	}
	if status, _ := rest["status"].(map[string]any); warning != "" && len(status) == 1 {
		delete(rest, "status")
	}
	out := Fields(
		"Name", r.Name,
		"Type", r.Type,
		"Group", GroupFromID(r.ID),
		"State", State(*r),
		"Application", NameFromID(core.StringAt(r.Properties, "application")),
		"Environment", NameFromID(core.StringAt(r.Properties, "environment")),
		"Owner", OwnerText(r.Owner),
	)
	if len(rest) > 0 {
		b, err := document.MarshalYAML(rest)
		if err != nil {
			return View{}, err
		}
		out += "Properties:\n  " + strings.ReplaceAll(strings.TrimRight(string(b), "\n"), "\n", "\n  ")
	}
	return View{Data: r, Text: out}, nil
}

// OwnerText describes the Kubernetes object that owns a resource, or returns "" for none.
func OwnerText(o *arm.Owner) string {
	if o == nil {
		return ""
	}
	return fmt.Sprintf("%s %s/%s in cluster %s", o.Kind, o.Namespace, o.Name, o.Cluster)
}

// Title names a resource in a message. That of a workload or a Recipe is the Kubernetes object, as in "Deployment shop/web".
func Title(r *arm.Resource) string {
	if o := diagnose.RepresentedBy(r); o.Kind != "" {
		return o.Kind + " " + o.Namespace + "/" + o.Name
	}
	return NameAndType(r.ID)
}

// KindOf returns what a table calls a resource of a type. owner is as in [arm.TopologyNode], such as "Deployment/web", or empty.
func KindOf(resourceType, owner string) string {
	kind, _, _ := strings.Cut(owner, "/")
	switch {
	case core.IsApplication(resourceType):
		return "Application"
	case core.IsEnvironment(resourceType):
		return "Environment"
	case kind == "Recipe", workload.KindNamed(kind) != nil:
		return kind
	}
	return resourceType
}

// Pluralize returns a count with its noun, such as "2 files" or "2 dependencies".
func Pluralize(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	if stem, endsInY := strings.CutSuffix(what, "y"); endsInY && strings.TrimRight(stem, "aeiou") == stem {
		return fmt.Sprintf("%d %sies", n, stem)
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// OrEmpty replaces a nil slice with an empty one, so that it is encoded as [] instead of null.
func OrEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// Capitalize makes the first letter of an ASCII text upper case.
func Capitalize(s string) string {
	if s == "" {
		return s
	}
	return strings.ToUpper(s[:1]) + s[1:]
}

// NameFromID returns the name in a resource id. It returns an invalid id unchanged.
func NameFromID(id string) string {
	if p, err := core.ParseID(id); err == nil {
		return p.Name()
	}
	return id
}

// NameAndType formats an id as "name (type)". It returns an invalid id unchanged.
func NameAndType(id string) string {
	if p, err := azureid.ParsePublicID(id); err == nil {
		if armID, ok := azureid.ARMID(p); ok {
			kind, name := azureid.Name(armID)
			return fmt.Sprintf("%s (%s)", name, kind)
		}
	}
	p, err := core.ParseID(id)
	if err != nil {
		return id
	}
	return fmt.Sprintf("%s (%s)", p.Name(), p.Type())
}

// GroupFromID returns the resource group in an id, or "" if there is none.
func GroupFromID(id string) string {
	p, err := core.ParseID(id)
	if err != nil {
		return ""
	}
	return p.Group()
}

// State returns the provisioning state of a resource.
func State(r arm.Resource) string { return string(client.State(&r)) }

// FormatSize formats a number of bytes in binary units.
func FormatSize(bytes int64) string { return humanize.IBytes(uint64(max(bytes, 0))) }

// FormatTime formats a time in the user's time zone.
func FormatTime(t time.Time) string { return t.Local().Format(time.DateTime) }

// FormatOptionalTime is like [FormatTime], and returns "" for nil.
func FormatOptionalTime(t *time.Time) string {
	if t == nil {
		return ""
	}
	return FormatTime(*t)
}

// WatchHints tell --watch what the change stream alone does not.
type WatchHints struct {
	// StaleAfter, if not zero, is the time after which the view may differ although nothing was written.
	StaleAfter time.Duration
	// LookUp returns the view of one item that has left a list without being deleted, or a NotFound error.
	LookUp func(ctx context.Context, name string) (View, error)
	// Follow calls changed after each change until it fails. It serves users whom the change stream leaves out.
	Follow func(ctx context.Context, changed func()) error
	// Graph is set if the view is a graph, which has a stream of its own.
	Graph *GraphOptions
}
