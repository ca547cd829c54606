//go:build integration

package upgrades

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/pgtest"
)

// keepHistory has the flags with which a server deletes and rotates nothing because of a recording's age.
var keepHistory = []string{"--keep-operations=876000h", "--keep-audit=876000h", "--keyset-max-age=-1s"}

func TestReleasedStoresOpen(t *testing.T) {
	forEachRelease(t, func(t *testing.T, r recording) {
		t.Parallel()
		unpack(t, r)

		t.Run("SQLite", func(t *testing.T) { today(t, r).open(r.SQLite) })
		t.Run("PostgreSQL", func(t *testing.T) { loadDump(t, r).open(r.PostgreSQL) })
		t.Run("backup in SQLite", func(t *testing.T) { restore(t, r, filepath.Join(t.TempDir(), "radial.db")).open(r.SQLite) })
		t.Run("backup in PostgreSQL", func(t *testing.T) { restore(t, r, pgtest.URL(pgtest.Database(t))).open(r.SQLite) })
	})
}

// loadDump returns the store that the release has written in PostgreSQL.
func loadDump(t *testing.T, r recording) installation {
	i := today(t, r)
	i.store, i.native = pgtest.URL(pgtest.Database(t)), true
	i.exec(string(r.files[dumpFile]))
	return i
}

// restore returns a new store with the release's backup.
func restore(t *testing.T, r recording, store string) installation {
	var backup bytes.Buffer
	compressed := gzip.NewWriter(&backup)
	_, err := compressed.Write(r.files[backupFile])
	check(t, err)
	check(t, compressed.Close())
	file := filepath.Join(t.TempDir(), "radial.backup")
	writeFile(t, file, backup.String())

	i := today(t, r)
	i.store = store
	i.radial("server", "restore", "--from", file, "--store", store)
	return i
}

// open compares a store with the release's answers before any operation has run, and then uses it. There is no cluster.
func (i installation) open(want answers) {
	idle, server := i.serve(append(keepHistory, "--workers=false")...)
	idle.wantResponses(want.Responses)
	server.Terminate()

	tags := i.entityTags()
	for key, tag := range want.Tags {
		if tags[key] != tag {
			i.t.Errorf("%s has the entity tag %q, want %q", key, tags[key], tag)
		}
	}

	working, _ := i.serve(keepHistory...)
	for _, topic := range i.topics() {
		if topic.inStore != nil {
			i.t.Run(topic.name, func(t *testing.T) { topic.inStore(working.in(t)) })
		}
	}
}

// derived matches the differences in fields that a server computes for each response, and that releases have changed on purpose: the
// health in a graph, the reason of a plan, and the message about abandoned data.
var derived = regexp.MustCompile(`^(\.resources\[\d+\]\.health(Reason)?|\.reason|.*\.abandoned\[\d+\]\.message) was `)

// stalePlan matches what the migration does to an open plan of 0.3.0, which has not recorded the resources that it is for.
var stalePlan = regexp.MustCompile(`^\.state was (Ready|Approved), and is Stale$`)

// emptyStorage matches the parameter that the migration takes from the registrations of a cluster without a default StorageClass.
var emptyStorage = regexp.MustCompile(`\.parameters(\.storage was | was map\[storage:\]), and is <nil>$`)

// pinnedRecipe matches a built-in recipe's path with a digest, and the path that it has today.
var pinnedRecipe = regexp.MustCompile(`\.templatePath was (builtin:[a-z0-9]+)@sha256:[0-9a-f]{64}, and is (.*)$`)

// lostItsDigest reports whether a difference is what the migration does to a registration that a release has pinned by itself.
func lostItsDigest(difference string) bool {
	paths := pinnedRecipe.FindStringSubmatch(difference)
	return paths != nil && paths[1] == paths[2]
}

// wantResponses repeats recorded requests. A response may have gained fields, but none may be missing or differ.
func (i installation) wantResponses(responses map[string]json.RawMessage) {
	for _, request := range slices.Sorted(maps.Keys(responses)) {
		method, target, _ := strings.Cut(request, " ")
		var released, now any
		check(i.t, json.Unmarshal(responses[request], &released))
		check(i.t, json.Unmarshal([]byte(i.want("", method, target, "")), &now))
		for _, difference := range differences("", released, now) {
			isMigrated := !i.since("0.4.0") && (stalePlan.MatchString(difference) || emptyStorage.MatchString(difference))
			if !isMigrated && !lostItsDigest(difference) && !derived.MatchString(difference) {
				i.t.Errorf("%s: %s", request, difference)
			}
		}
	}
}

// differences describes the parts of a released JSON value that today's lacks or has changed.
func differences(path string, released, now any) (found []string) {
	changed := []string{fmt.Sprintf("%s was %.300s, and is %.300s", path, fmt.Sprint(released), fmt.Sprint(now))}
	switch released := released.(type) {
	case map[string]any:
		fields, isObject := now.(map[string]any)
		if !isObject {
			return changed
		}
		for name, value := range released {
			found = append(found, differences(path+"."+name, value, fields[name])...)
		}
	case []any:
		items, _ := now.([]any)
		if len(items) != len(released) {
			return changed
		}
		for n, value := range released {
			found = append(found, differences(fmt.Sprintf("%s[%d]", path, n), value, items[n])...)
		}
	default:
		if released != now {
			return changed
		}
	}
	return found
}
