package ui

import (
	"strings"
	"testing"
)

func TestWrapKeepsACommandOnOneLine(t *testing.T) {
	start := strings.Repeat("word ", 20) + "run"
	if got, want := Wrap(start+" `radial plan approve 1`; then wait", "  "), start+"\n  `radial plan approve 1`; then wait"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
