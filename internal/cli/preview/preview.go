// Package preview prints the changes that a command predicts, and implements --exit-code.
package preview

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
)

// ExitCodeFlag adds --exit-code.
func ExitCodeFlag(c *cobra.Command, exitCode *bool) {
	c.Flags().BoolVar(exitCode, "exit-code", false, "exit with code 5 if the preview finds changes, and with 0 if it finds none")
}

// Show prints the view of a preview. changed returns the id of an item and reports whether the item changes or
// may change. With exit.Code, Show returns exit.ErrChanges if one does.
func Show[T any](term *ui.Terminal, v ui.View, items []T, changed func(T) (string, bool), exitCode bool) error {
	found := false
	v.Names = []string{}
	for _, item := range items {
		id, changes := changed(item)
		if found = found || changes; changes && id != "" {
			v.Names = append(v.Names, id)
		}
	}
	if err := term.Show(v); err != nil || !found || !exitCode {
		return err
	}
	return exit.ErrChanges
}

// ScopeText describes a scope. It returns "" for the control plane and for an extension that has no scope.
func ScopeText(s *arm.Scope) string {
	if s == nil || s.Type == "Cluster" && s.ID == "" && s.Fingerprint == "" {
		return ""
	}
	return strings.TrimSpace(s.Type + " " + cmp.Or(s.ID, s.Fingerprint))
}

// WithChangeCounts appends the number of changes of each kind to the text of a preview. If there are none, it
// returns the message in empty.
func WithChangeCounts(text string, counts map[string]int, kinds []string, empty string) string {
	sums := sumsOf(counts, kinds)
	if sums == "" {
		return empty
	}
	return text + "\nNothing was changed. Planned changes: " + sums + "."
}

func sumsOf(counts map[string]int, kinds []string) string {
	var sums []string
	for _, kind := range kinds {
		if n := counts[kind]; n > 0 {
			sums = append(sums, fmt.Sprintf("%d %s", n, kind))
		}
	}
	return strings.Join(sums, ", ")
}

// PropertiesText writes a line for each changed property.
func PropertiesText(b *strings.Builder, changes []arm.PropertyChange, indent string) {
	for _, p := range changes {
		switch {
		case p.Kind == "Create":
			ui.Layoutf(b, "%s+ %s: %s\n", indent, p.Path, Compact(p.After))
		case p.Kind == "Delete":
			ui.Layoutf(b, "%s- %s: %s\n", indent, p.Path, Compact(p.Before))
		case p.Kind == "Array", len(p.Children) > 0:
			ui.Layoutf(b, "%s~ %s:\n", indent, p.Path)
			PropertiesText(b, p.Children, indent+"  ")
		default:
			ui.Layoutf(b, "%s~ %s: %s -> %s\n", indent, p.Path, Compact(p.Before), Compact(p.After))
		}
	}
}

// JSONText returns a value as JSON on one line.
func JSONText(v any) string {
	raw, err := json.Marshal(v)
	if err != nil {
		return fmt.Sprint(v)
	}
	return string(raw)
}

// ValueText formats the value of a parameter so that --parameter accepts it. The server shows a sealed value as null.
func ValueText(v any) string {
	text, isText := v.(string)
	switch {
	case v == nil:
		return "(hidden)"
	case isText && text != "" && text == strings.TrimSpace(text) && !strings.Contains(text, "\n") && !json.Valid([]byte(text)):
		return text
	}
	return JSONText(v)
}

// Compact returns a value as JSON, truncated to about 200 characters.
func Compact(v any) string {
	text := JSONText(v)
	if len(text) <= 200 {
		return text
	}
	return fmt.Sprintf("%.197s…", text)
}
