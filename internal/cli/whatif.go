package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/appgraph"
	"github.com/radial-project/radial/internal/controlplane/graph"
	"github.com/radial-project/radial/internal/engine/stack"
)

// errChanges ends a preview that found changes with [exitChanges]. It is not printed.
var errChanges = errors.New("there are changes")

func exitCodeFlag(c *cobra.Command, exitCode *bool) {
	c.Flags().BoolVar(exitCode, "exit-code", false, "exit with code 5 if the preview finds changes, and with 0 if it finds none")
}

// showPreview prints the view of a what-if. changed returns the id of an item and reports whether the item changes or
// may change. With exitCode, showPreview returns errChanges if one does.
func showPreview[T any](term *terminal, v view, items []T, changed func(T) (string, bool), exitCode bool) error {
	found := false
	v.names = []string{}
	for _, item := range items {
		id, changes := changed(item)
		if found = found || changes; changes && id != "" {
			v.names = append(v.names, id)
		}
	}
	if err := term.show(v); err != nil || !found || !exitCode {
		return err
	}
	return errChanges
}

func deploymentChanges(c arm.WhatIfChange) (string, bool) {
	return c.ResourceID, c.ChangeType != "NoChange" && c.ChangeType != "Ignore"
}

// stackChanges also counts a resource that only becomes managed or gets other deny settings.
func stackChanges(c arm.StackChange) (string, bool) {
	return c.ID, c.ChangeType != stack.ChangeNone || c.Management != "" || c.Deny != ""
}

func forecastChanges(r arm.ResourceForecast) (string, bool) {
	return r.ID, r.Effect != arm.EffectNone && r.Effect != arm.EffectSkip || len(r.Outputs) > 0
}

func graphChanges(c appgraph.Change) (string, bool) {
	return c.ID, c.Change != graph.Unchanged ||
		slices.ContainsFunc(c.Connections, func(c appgraph.ConnectionChange) bool { return c.Change != graph.Unchanged })
}

// forecastColor returns the color of a line of [recipeForecast.String] that states the effect on a resource.
func forecastColor(line string) color {
	switch _, effect, _ := strings.Cut(line, ": "); effect {
	case "would fail", "replaced (data lost)":
		return red
	case "changed in place", "replaced (old objects retained)", "unknown":
		return yellow
	}
	return ""
}
