package ui

import "testing"

func TestTableAlignsEscapedAndColoredCells(t *testing.T) {
	rows := NewTable("NAME", "STATE", "GROUP")
	rows.Add("a\x1b", "Failed", "g")
	rows.Add("b", "Succeeded", "g")
	want := "NAME     STATE      GROUP\n" + `a\u001b` + "  \x1b[31mFailed\x1b[0m     g\nb        \x1b[32mSucceeded\x1b[0m  g\n"
	if got := rows.format(false, true); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
