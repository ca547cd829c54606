package ui

// This file gives the settings that many workloads share one row, which stands between those workloads and the targets.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
)

// sharedSettings describes the row of shared settings.
type sharedSettings struct {
	// names are those of [arm.SharedSettings], each once.
	names []string
}

// source says where the addresses are.
func (s *sharedSettings) source() string {
	if len(s.names) == 0 {
		return "their settings"
	}
	return andMore(slices.Min(s.names), len(s.names)-1)
}

// settingsRows has the rows of shared settings. Each section has its own.
type settingsRows map[settingsKey]*treeRow

type settingsKey struct{ section, id string }

// add leads a workload's edge through the row of its shared settings.
func (all settingsRows) add(from *treeRow, e treeEdge, shared arm.SharedSettings) {
	key := settingsKey{from.section, shared.ID}
	row := all[key]
	if row == nil {
		// Targets are named as the workloads would name them, so the row takes the id and the namespace of one.
		row = &treeRow{kind: "Settings", section: from.section, settings: &sharedSettings{}}
		row.ID, row.Namespace = from.ID, from.Namespace
		row.Application = from.Application
		all[key] = row
	}
	if shared.Name != "" && !slices.Contains(row.settings.names, shared.Name) {
		row.settings.names = append(row.settings.names, shared.Name)
	}

	from.addEdge(treeEdge{to: row, found: true, isShared: true})
	e.isShared = true
	row.addEdge(e)
}

// named returns the rows, which are numbered in a section that has several.
func (all settingsRows) named() []*treeRow {
	keys := slices.SortedFunc(maps.Keys(all), func(a, b settingsKey) int {
		return cmp.Or(strings.Compare(all[a].ID, all[b].ID), strings.Compare(a.id, b.id))
	})
	total, seen := map[string]int{}, map[string]int{}
	for _, key := range keys {
		total[key.section]++
	}

	var rows []*treeRow
	for _, key := range keys {
		row := all[key]
		row.Name = "shared settings"
		seen[key.section]++
		if total[key.section] > 1 {
			row.Name += fmt.Sprint(" ", seen[key.section])
		}
		rows = append(rows, row)
	}
	return rows
}
