package ui

import (
	"strings"
	"testing"
)

func TestTableAlignsEscapedAndColoredCells(t *testing.T) {
	rows := NewTable("NAME", "STATE", "GROUP")
	rows.Add("a\x1b", "Failed", "g")
	rows.Add("b", "Succeeded", "g")
	want := "NAME     STATE      GROUP\n" + `a\u001b` + "  \x1b[31mFailed\x1b[0m     g\nb        \x1b[32mSucceeded\x1b[0m  g\n"
	if got := rows.format(false, true); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTableHasItsGroupOnlyIfTwoRowsNeedIt(t *testing.T) {
	table := NewTable("NAME").WithWide("GROUP", "ID").Qualifying("NAME")
	table.Add("db", "shop", "1")
	table.Add("db", "shop", "1")
	table.Add("cache", "bank", "2")
	if got := table.String(); strings.Contains(got, "GROUP") {
		t.Errorf("got a group that tells no rows apart:\n%s", got)
	}

	table.Add("db", "bank", "3")
	if got := table.String(); !strings.HasPrefix(got, "NAME   GROUP\ndb     shop\n") {
		t.Errorf("got\n%s\nwant the group, and no id", got)
	}
}
