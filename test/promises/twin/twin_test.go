package twin

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// read returns the histories in the files that match a pattern, by name.
func read(t *testing.T, pattern string) map[string]History {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("no history matches %s (error %v)", pattern, err)
	}

	histories := map[string]History{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		h, err := Parse(string(text))
		if err != nil || len(h) == 0 {
			t.Fatalf("%s has no valid history: %v", file, err)
		}
		histories[strings.TrimSuffix(filepath.Base(file), ".txt")] = h
	}
	return histories
}

func TestFixedHistoriesOfEachToolRunAtOnce(t *testing.T) {
	for _, tool := range []string{"helm", "webhook", "argocd", "flux"} {
		if got := len(batches(read(t, "testdata/"+tool+"/*.txt"))); got != 1 {
			t.Errorf("the histories of %s need %d batches, want them to share their outages", tool, got)
		}
	}
}

func TestHundredSeedsRepeatThemselvesAndCoverEveryVerbAndSchedule(t *testing.T) {
	histories := map[string]History{}
	verbs := map[string]bool{}
	for seed := range uint64(100) {
		h := Generate(seed)
		if again, err := Parse(Generate(seed).String()); err != nil || !slices.Equal(h, again) {
			t.Fatalf("the seed %d gives\n%s\nand then\n%s(error %v)", seed, h, again, err)
		}

		histories[fmt.Sprint(seed)] = h
		for _, s := range h {
			verbs[s.verb()] = true
		}
	}

	if len(verbs) != len(grammar) {
		t.Errorf("got only the verbs %v", verbs)
	}
	if got := len(batches(histories)); got != len(schedules) {
		t.Errorf("got %d batches, want one for each schedule", got)
	}
}

func FuzzParsedHistoryIsRepeatedByItsText(f *testing.F) {
	f.Add(Generate(0).String())
	f.Add("# A comment.\ninstall  flux retry\n\nscale")
	f.Fuzz(func(t *testing.T, text string) {
		h, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse(h.String()); err != nil || !slices.Equal(h, again) {
			t.Errorf("got %q and then %q (error %v)", h, again, err)
		}
	})
}
