package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store/backup"
)

// nameLayout is the name of a backup in a folder, as a layout of its time. Such names sort by age.
const nameLayout = "radial-20060102T150405.000Z.backup"

// folder is a directory, or a prefix in a bucket.
type folder interface {
	// locate returns the path or the URL of a file.
	locate(name string) string
	list(ctx context.Context) (names []string, _ error)
	open(ctx context.Context, name string) (io.ReadCloser, error)
	// create fails if the file exists. The file appears whole or not at all.
	create(ctx context.Context, name string, write func(io.Writer) error) error
	remove(ctx context.Context, name string) error
}

// openFolder splits the value of --to or --from into a folder and the name of a file, which is empty if it names only the folder.
func openFolder(f *cmdutil.Factory, location, keysDir string) (_ folder, name string, _ error) {
	switch {
	case strings.Contains(location, "://"):
		if strings.HasSuffix(location, ".backup") && strings.Count(location, "/") > 3 {
			location, name = path.Split(location)
		}
		b, err := openBucket(f, location, keysDir)
		return b, name, err
	case isDirectory(location):
		return directory(location), "", nil
	}
	dir, name := filepath.Split(location)
	if name == "" {
		return nil, "", exit.Usagef("%q is not an existing directory", location)
	}
	return directory(dir), name, nil
}

// entry is a backup in a folder.
type entry struct {
	name string
	backup.Summary
}

// listBackups returns the backups of a folder, newest first and at least one. One that cannot be read has no origin.
func listBackups(ctx context.Context, in folder) (entries []entry, _ error) {
	names, err := in.list(ctx)
	if err != nil {
		return nil, err
	}
	slices.Sort(names)

	for _, name := range slices.Backward(names) {
		if _, err := time.Parse(nameLayout, name); err != nil {
			continue
		}
		start, err := readStart(ctx, in, name)
		if core.IsCode(err, core.CodeUnavailable) {
			return nil, err // An outage must not hide that there is a choice.
		}
		entries = append(entries, entry{name, start})
	}
	if len(entries) == 0 {
		return nil, core.Errorf(core.CodeNotFound, "there is no backup named radial-TIME.backup in %s: name a file", in.locate(""))
	}
	return entries, nil
}

func readStart(ctx context.Context, in folder, name string) (backup.Summary, error) {
	file, err := in.open(ctx, name)
	if err != nil {
		return backup.Summary{}, err
	}
	defer file.Close()

	stream := &transfer{from: file}
	start, err := backup.ReadStart(stream)
	if _, remote := in.(*bucket); remote && stream.failure != nil {
		return start, core.Errorf(core.CodeUnavailable, "cannot read %s: %w; try again", in.locate(name), stream.failure)
	}
	return start, err
}

// newestBackup returns the name of a folder's newest backup, unless its backups are known to have different origins. Those that
// the newest continues do not count.
func newestBackup(ctx context.Context, in folder) (string, error) {
	entries, err := listBackups(ctx, in)
	if err != nil {
		return "", err
	}

	var rivals []entry // It has the newest backup of each origin.
	seen := map[backup.Origin]bool{}
	for _, e := range entries {
		if !seen[e.Origin()] && !entries[0].Continues(e.Summary) {
			rivals = append(rivals, e)
		}
		seen[e.Origin()] = true
	}

	var choices []core.Error
	for _, e := range rivals {
		if slices.ContainsFunc(rivals, func(other entry) bool { return e.Origin().Differs(other.Origin()) }) {
			choices = append(choices, core.Error{Message: fmt.Sprintf("%s is the newest of %s", e.name, e.Origin())})
		}
	}
	if len(choices) > 0 {
		return "", core.Errorf(core.CodeConflict, "%s has backups of different stores or installations, and nothing was changed: "+
			"name a file in --from, or in the chart's value backup.restore", in.locate("")).WithDetails(choices...)
	}
	return entries[0].name, nil
}

// sparedBackups counts those of the installations from which a store was recovered, and those that may have any other origin.
type sparedBackups struct{ ancestors, others int }

// prune deletes the backups that are older than newest and have its origin, until keep are left.
func prune(ctx context.Context, in folder, newest string, keep int) (spared sparedBackups, failure error) {
	own, err := readStart(ctx, in, newest)
	if err != nil {
		return spared, err
	}
	entries, err := listBackups(ctx, in)
	if err != nil {
		return spared, err
	}

	for _, e := range entries {
		switch isOther := e.name != newest && !e.Origin().Same(own.Origin()); {
		case isOther && own.Continues(e.Summary):
			spared.ancestors++
		case isOther:
			spared.others++
		case keep > 0 || e.name >= newest:
			keep--
		default:
			failure = errors.Join(failure, in.remove(ctx, e.name))
		}
	}
	if dir, ok := in.(directory); ok {
		failure = errors.Join(failure, dir.removePartial())
	}
	return spared, failure
}
