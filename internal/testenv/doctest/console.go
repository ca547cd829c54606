package doctest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	heading      = regexp.MustCompile(`(?m)^##+ `)
	consoleBlock = regexp.MustCompile("(?s)```console\n(.*?)```")

	// generated matches what differs between two runs: the generated ends of names, and durations.
	generated = regexp.MustCompile(`\b(redis|tokens|demo)-[a-z0-9]{8,13}\b|\b[0-9][0-9.ms]*s\b`)
)

// Section returns the text between a heading and the next one. The path of the page is relative to the repository.
func Section(t *testing.T, page, title string) string {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(repository(t), page))
	if err != nil {
		t.Fatal(err)
	}
	for _, section := range heading.Split(string(raw), -1) {
		if text, ok := strings.CutPrefix(section, title+"\n"); ok {
			return text
		}
	}
	t.Fatalf("%s has no section %q", page, title)
	return ""
}

// Step is a command of a page with the output that the page shows for it.
type Step struct {
	Command string
	Shown   string
}

// Steps returns the steps in the console blocks of a text.
func Steps(text string) (steps []Step) {
	for _, block := range consoleBlock.FindAllStringSubmatch(text, -1) {
		for line := range strings.Lines(strings.ReplaceAll(block[1], "\\\n", "")) {
			if command, ok := strings.CutPrefix(strings.TrimSpace(line), "$ "); ok {
				steps = append(steps, Step{Command: command})
			} else if len(steps) > 0 {
				steps[len(steps)-1].Shown += line
			}
		}
	}
	return steps
}

// Matches reports whether an output is the one shown, in which "…" stands for any lines or for any part of a line.
func (s Step) Matches(output string) bool {
	pattern := regexp.QuoteMeta(s.comparable(s.Shown))
	pattern = strings.ReplaceAll(regexp.MustCompile(`(?m)^…\n`).ReplaceAllString(pattern, `(?:.*\n)*`), "…", ".*")
	return s.Shown == "" || regexp.MustCompile(`\A`+pattern+`\z`).MatchString(s.comparable(output))
}

// comparable returns the lines of a command's output without what may differ. kubectl sorts its rows by their generated names.
func (s Step) comparable(output string) string {
	var lines []string
	for line := range strings.Lines(generated.ReplaceAllString(output, "$1-X")) {
		if words := strings.Fields(line); len(words) > 0 {
			lines = append(lines, strings.Join(words, " ")+"\n")
		}
	}
	if strings.HasPrefix(s.Command, "kubectl") {
		slices.Sort(lines)
	}
	return strings.Join(lines, "")
}
