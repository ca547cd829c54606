// Package upgrade holds the upgrade notes of each release, and finds those that apply to an installation.
package upgrade

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/text/document"
)

//go:embed notes.yaml
var notesFile []byte

// release has the notes for an upgrade from one release to the next. The head of notes.yaml describes its fields.
type release struct {
	Commit string `json:"commit"`
	Name   string `json:"name"`
	Lacks  string `json:"lacks"`
	Notes  []Note `json:"notes"`
}

// Note is one thing to know or to do for an upgrade.
type Note struct {
	Topic string `json:"topic"`
	// Critical marks a note on data that can be lost, on a restart, or on a secret to rotate.
	Critical bool `json:"critical,omitempty"`
	// Text is Markdown, with links that are relative to the folder docs.
	Text string `json:"text"`
}

// releases returns the releases from the newest to the oldest.
var releases = sync.OnceValue(func() (all []release) {
	if err := document.Decode(notesFile, &all); err != nil {
		panic(err) // A test reads the embedded file.
	}
	return all
})

// Versions returns the numbers of the releases, from the newest to the oldest.
func Versions() (versions []string) {
	for _, r := range releases() {
		versions = append(versions, r.Name)
	}
	return versions
}

// CommitOf returns the commit of the release with a number or a commit, or "" if there is none.
func CommitOf(name string) string {
	for _, r := range releases() {
		if r.Name == strings.TrimPrefix(name, "v") || strings.EqualFold(r.Commit, name) {
			return r.Commit
		}
	}
	return ""
}

// since returns the release with a number or a commit and the later ones, from the newest to the oldest.
func since(name string) ([]release, error) {
	commit := CommitOf(name)
	i := slices.IndexFunc(releases(), func(r release) bool { return r.Commit == commit })
	if i < 0 {
		return nil, fmt.Errorf("%q is not a release: choose one of %s", name, strings.Join(Versions(), ", "))
	}
	return releases()[:i+1], nil
}
