package upgrade

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Report lists the notes that apply to an installation.
type Report struct {
	// From is the commit of the installation's release. It is empty if the installation is newer than every release with notes.
	From string `json:"from,omitempty"`
	// FromVersion is the number of that release.
	FromVersion string    `json:"fromVersion,omitempty"`
	Sections    []Section `json:"sections"`
	// Unknown has the topics that the API does not show and the user has not named.
	Unknown []Section `json:"unknown"`
	// Unused counts the notes on features that the installation does not use.
	Unused int `json:"unused"`
}

// Section has the notes of one topic, the critical ones first.
type Section struct {
	Topic string `json:"topic"`
	Title string `json:"title"`
	// Example is something in the installation that the topic applies to.
	Example string `json:"example,omitempty"`
	Notes   []Note `json:"notes"`
}

// Check reads an installation and selects its notes. It changes nothing. from names its release, or empty to find that
// out. with names the [HiddenTopics] that apply.
func Check(ctx context.Context, res *resolve.Resolver, from string, with []string) (Report, error) {
	err := checkOwner(ctx, res.API)
	if err == nil && from == "" {
		from, err = findRelease(ctx, res.API)
	}
	if err != nil || from == "" {
		return Report{Sections: []Section{}, Unknown: []Section{}}, err
	}
	passed, err := since(from)
	if err != nil {
		return Report{}, err
	}
	i, err := readInstallation(ctx, res)
	if err != nil {
		return Report{}, err
	}
	return selectNotes(passed, i, with), nil
}

func selectNotes(passed []release, i *installation, with []string) Report {
	from := passed[len(passed)-1]
	r := Report{From: from.Commit, FromVersion: from.Name, Sections: []Section{}, Unknown: []Section{}}
	for _, t := range topics {
		s := Section{Topic: t.name, Title: t.title, Notes: notesOf(passed, t.name)}
		if t.find != nil {
			s.Example = t.find(i)
		}
		switch {
		case len(s.Notes) == 0:
		case s.Example != "" || t.name == everybody || slices.Contains(with, t.name):
			r.Sections = append(r.Sections, s)
		case t.find == nil:
			r.Unknown = append(r.Unknown, s)
		default:
			r.Unused += len(s.Notes)
		}
	}
	return r
}

// notesOf returns the notes of a topic: the critical ones first, and otherwise the oldest first.
func notesOf(passed []release, topic string) (notes []Note) {
	for _, critical := range []bool{true, false} {
		for _, r := range slices.Backward(passed) {
			for _, n := range r.Notes {
				if n.Topic == topic && n.Critical == critical {
					notes = append(notes, n)
				}
			}
		}
	}
	return notes
}

var markdownLink = lazyregexp.New(`\[([^\]]+)\]\(([^)]+)\)`)

// Text formats the report for a terminal.
func (r Report) Text() string {
	if r.From == "" {
		return "The server is as new as this command, so no note applies. To read the notes of a finished upgrade, pass --from.\n"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "Notes for an upgrade from %s. Those marked with ! concern data, restarts or secrets.\n", r.FromVersion)
	for _, s := range r.Sections {
		b.WriteString("\n" + s.Title)
		if s.Example != "" {
			b.WriteString(", such as " + s.Example)
		}
		b.WriteString(":\n")
		for _, n := range s.Notes {
			mark := "-"
			if n.Critical {
				mark = "!"
			}
			writeItem(&b, mark, markdownLink().ReplaceAllString(n.Text, "$1 (docs/$2)"))
		}
	}
	if len(r.Unknown) > 0 {
		b.WriteString("\nThe server does not show whether these apply:\n")
	}
	for _, s := range r.Unknown {
		writeItem(&b, "-", fmt.Sprintf("%s: add --with %s to see %s.", s.Title, s.Topic, ui.Pluralize(len(s.Notes), "note")))
	}
	if r.Unused > 0 {
		fmt.Fprintf(&b, "\nLeft out: %s on features that this installation does not use.\n", ui.Pluralize(r.Unused, "note"))
	}
	return b.String()
}

// writeItem writes an item of a list in lines of about 100 characters.
func writeItem(b *strings.Builder, mark, text string) {
	line := "  " + mark
	for i, word := range strings.Fields(text) {
		if i > 0 && len(line)+len(word) >= 100 {
			b.WriteString(line + "\n")
			line = "   "
		}
		line += " " + word
	}
	b.WriteString(line + "\n")
}
