//go:build integration && slow

package promises

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// firstSeed returns RADIAL_SEED, or else the given seed.
func firstSeed(otherwise uint64) uint64 {
	if seed, err := strconv.ParseUint(os.Getenv("RADIAL_SEED"), 10, 64); err == nil {
		return seed
	}
	return otherwise
}

// This is `make promises`. It runs the histories in the file RADIAL_HISTORY, which empty lines separate, or else generated ones.
func TestGeneratedHistoriesKeepThePromises(t *testing.T) {
	if os.Getenv("RADIAL_PROMISES") == "" {
		t.Skip("it runs for as long as it is told: run `make promises`")
	}
	duration, err := time.ParseDuration(os.Getenv("RADIAL_PROMISES"))
	if err != nil {
		t.Fatalf("invalid PROMISESTIME: %v", err)
	}
	patience, _ := time.ParseDuration(os.Getenv("RADIAL_PATIENCE")) // Without it, the default applies.
	s := Start(t, Options{Terraform: true, EveryKind: true, Patience: patience, SQLite: os.Getenv("RADIAL_TEST_STORE") == "sqlite"})

	upgrades := os.Getenv("RADIAL_UPGRADE") != ""
	shorten := os.Getenv("RADIAL_SHORTEN") != "0" && !upgrades // An upgrade cannot be repeated.
	defer s.LogCounts(t)
	if file := os.Getenv("RADIAL_HISTORY"); file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		histories := strings.Split(strings.TrimSpace(string(text)), "\n\n")
		inLanes(func(i int) bool { return i < len(histories) }, func(i int) {
			if h, err := Parse(histories[i]); err != nil {
				t.Error(err)
			} else {
				s.Check(t, fmt.Sprint("history ", i+1), h, shorten)
			}
		})
		return
	}
	first, end := firstSeed(uint64(time.Now().Unix())*1000), time.Now().Add(duration)
	defer s.LogMissingPairs(t)
	t.Logf("the first seed is %d", first)
	inLanes(func(i int) bool { return i == 0 || time.Now().Before(end) }, func(i int) {
		seed := first + uint64(i)
		profile := Profile{Steps: 10, Without: strings.Fields(os.Getenv("RADIAL_WITHOUT")), Upgrade: upgrades && i < lanes}
		s.Check(t, fmt.Sprint("SEED=", seed), Generate(seed, profile), shorten)
	})
}

// An entry whose failure no longer happens would hide the return of its fault.
func TestKnownFailuresStillHappen(t *testing.T) {
	s, known := Start(t, Options{Terraform: true}), KnownFailures(t)
	inLanes(func(i int) bool { return i < len(known) }, func(i int) {
		t.Run(known[i].Name, func(t *testing.T) {
			k, h := known[i], parse(t, known[i].History)
			var result Result
			for range max(k.Tries, 1) {
				result = s.runSteps(h)
				if _, unexplained := explain(known, result); len(unexplained) > 0 || result.Err != nil {
					t.Fatalf("its history fails in another way: %s", result)
				}
				if slices.ContainsFunc(result.Failures, func(failure string) bool { return k.explains(failure, result.Steps) }) {
					return
				}
			}
			t.Errorf("it no longer happens: remove it from known.yaml. Its history now has the failures %q", result.Failures)
		})
	})
}

// Each file in the folder histories has once broken a promise, or has a rough step, which the calm histories lack.
func TestMendedHistoriesKeepThePromises(t *testing.T) {
	files, err := filepath.Glob("histories/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d histories: %v", len(files), err)
	}
	s := Start(t, Options{Terraform: true})
	inLanes(func(i int) bool { return i < len(files) }, func(i int) {
		t.Run(strings.TrimSuffix(filepath.Base(files[i]), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(files[i])
			if err != nil {
				t.Fatal(err)
			}
			if result := s.runSteps(parse(t, string(text))); len(result.Failures) > 0 || result.Err != nil {
				t.Error(result)
			}
		})
	})
}

// Changes by hand alternate with checks, repairs and releases. RADIAL_SEED selects other seeds.
func TestHistoriesWithManualChangesKeepThePromises(t *testing.T) {
	const count = 12
	s, profile := Start(t, Options{Terraform: true}), Profile{Steps: 8, Calm: true, Without: []string{
		"toggle", "rename", "remove", "restore", "delete", "detach", "implicit", "move", "truncate", "kill", "undelete", "approval",
		"retention", "approve", "reject", "register-secret", "cascade",
	}}
	inLanes(func(i int) bool { return i < count }, func(i int) {
		seed := firstSeed(1) + uint64(i)
		s.Check(t, fmt.Sprint("the history of seed ", seed), Generate(seed, profile), false)
	})
	s.LogCounts(t)
}

// previews has the steps that have a preview, in the ways that have one, without those that are known to fail.
var previews = Profile{Steps: 12, Calm: true, Without: []string{
	"api", "recipe", "inline", "git", "config", "adopted", "terraform", "kill", "cascade", "move", "register-secret", "why", "mode",
	"approve", "reject", "undelete",
	"hand", "check", "check-stack", "repair", "repair-stack", "hook", "extra", "tier",
}}

// Edits of templates and registrations are previewed and then made, for every second seed as an approved plan.
// Every third seed has plain deployments, and the others have stacks.
// RADIAL_SEED selects the first seed, and RADIAL_FAULT=all tries many.
func TestPreviewsAgreeWithOutcomes(t *testing.T) {
	s, count := Start(t, Options{}), 4
	if os.Getenv("RADIAL_FAULT") == "all" {
		count = 30
	}
	inLanes(func(i int) bool { return i < count }, func(i int) {
		seed, profile := firstSeed(1)+uint64(i), previews
		profile.Without = append(slices.Clone(profile.Without), map[bool]string{true: "stack", false: "deploy"}[seed%3 == 0])
		if seed%2 == 0 {
			profile.First = History{{Verb: "approval", Site: "a", Arg: "All"}}
		}
		var h History
		for _, step := range Generate(seed, profile) {
			if h = append(h, step); step.Site != "" {
				h = append(h, Step{Verb: "approve", Site: step.Site})
			}
		}
		s.Check(t, fmt.Sprint("RADIAL_SEED=", seed), h, true)
	})
	s.LogCounts(t)
	if counts := s.Counts(); counts["previews that are complete"] <= 3*counts["previews that are partly unknown"] {
		t.Error("too much is unknown")
	}
}

// Each of these histories replaces the store, so it has an installation to itself.
func TestRestoresAndRenamesKeepThePromises(t *testing.T) {
	for _, driver := range []string{"bicep", "helm", "terraform"} {
		t.Run(driver, func(t *testing.T) {
			text, err := os.ReadFile("histories/restores/" + driver + ".txt")
			if err != nil {
				t.Fatal(err)
			}

			h := parse(t, string(text))
			if result := Start(t, Options{Terraform: driver == "terraform"}).runSteps(h); result.Failed() {
				t.Error(result)
			} else if len(result.Steps) != len(h) {
				t.Errorf("only these steps have applied:\n%s", result.Steps)
			}
		})
	}
}
