package backups

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file reads the folders of CloudNativePG's archives from their bucket, and chooses one.

// ArchiveType is the type of the resources that have archives.
const ArchiveType = "Radius.Data/postgreSqlDatabases"

// Folder is the name that the recipe gives to the archive of one Cluster: GROUP.NAME.DATABASE.USER.VERSION.SUFFIX.
type Folder string

// IsValid reports whether the name has all those parts, which the other methods need.
func (f Folder) IsValid() bool { return strings.Count(string(f), ".") == 5 }

func (f Folder) part(i int) string { return strings.Split(string(f), ".")[i] }

// IsOf reports whether the folder is that of a resource. An empty group or name matches all.
func (f Folder) IsOf(group, name string) bool {
	matches := func(i int, text string) bool {
		return text == "" || strings.EqualFold(f.part(i), strings.ReplaceAll(text, ".", "_"))
	}
	return matches(0, group) && matches(1, name)
}

// Properties returns the database and the username, except for a name of which the folder has only a hash.
func (f Folder) Properties() map[string]string {
	properties := map[string]string{}
	for i, name := range []string{"database", "username"} {
		if value := f.part(2 + i); !strings.HasPrefix(value, "--") {
			properties[name] = value
		}
	}
	return properties
}

// BaseBackup is a complete base backup. Its Server is its folder, and its Time is its end. Its Data is a hash of PostgreSQL's system
// identifier, which a recovered copy has too.
type BaseBackup struct{ Backup }

func dataOf(systemID string) string { return fmt.Sprintf("%.4x", sha256.Sum256([]byte(systemID))) }

// Folder returns the folder of the backup.
func (b BaseBackup) Folder() Folder { return Folder(b.Server) }

// listFolders prints the size of each file of a base backup, and some lines of Barman's description. It runs within recipes/job.sh.
const listFolders = `backups='/*.*.*.*.*.*/base/*'
rclone lsf -R --files-only --max-depth 4 --format ps --separator :bytes= --include "$backups/*" "$bucket/"
rclone copy --max-depth 4 --include "$backups/backup.info" "$bucket/" .
find . -name backup.info -exec grep -HE '^(status|end_time|systemid)=' {} + || true
` + readAncestry

var baseBackupLine = lazyregexp.New(`^(?:\./)?((?:[^./\s]+\.){5}\w+)/base/(\d{8}T\d{6})/[^/:]+:(\w+)=(.*)$`)

// ListBaseBackups returns the base backups of all folders in a bucket, from the oldest to the newest.
func (c *Cluster) ListBaseBackups(ctx context.Context, namespace string, in Location) ([]BaseBackup, error) {
	pod := in.ListPod("")
	pod.Spec.Containers[0].Args = []string{"eval", listFolders}
	log, err := c.runAtLocation(ctx, namespace, pod, "listing the backups in "+in.String())
	return parseBaseBackups(log), err
}

func parseBaseBackups(log string) (all []BaseBackup) {
	facts, sizes := map[string]string{}, map[string]int64{}
	for line := range strings.Lines(log) {
		m := baseBackupLine().FindStringSubmatch(strings.TrimSpace(line))
		if m == nil {
			continue
		}
		b := BaseBackup{Backup: Backup{Server: m[1], Name: m[2]}}
		switch key, value := m[3], m[4]; {
		case key == "bytes":
			size, _ := strconv.ParseInt(value, 10, 56) // An impossible size is cut to the largest one.
			sizes[b.Path()] += size
		case key == "status" && value == "DONE":
			all = append(all, b)
		default:
			facts[b.Path()+key] = value
		}
	}

	for i := range all {
		b := &all[i]
		b.Bytes, b.Data = sizes[b.Path()], dataOf(facts[b.Path()+"systemid"])
		b.Resource = core.GroupID(b.Folder().part(0)).Resource(ArchiveType, b.Folder().part(1)).String()
		// The time is rounded up, so that the one which is shown can be recovered. An unreadable one sorts first.
		end, _ := time.Parse(time.DateTime+"Z07:00", facts[b.Path()+"end_time"])
		b.Time = end.Add(time.Second - 1).Truncate(time.Second).UTC()
	}
	addAncestries(all, log)
	slices.SortFunc(all, func(a, b BaseBackup) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Path(), b.Path())) })
	return all
}

// RecoveryPoint is what a user has chosen in an archive. Each field may be zero.
type RecoveryPoint struct {
	Folder string
	// Backup is the start of the name or the path of a base backup.
	Backup string
	Time   time.Time
}

// Select returns the base backup with which the recovery begins. Among several folders it takes the current one, unless they have
// different data: a resource that was created again after a loss has the newest folder, which is empty.
func (p RecoveryPoint) Select(all []BaseBackup, current string) (BaseBackup, error) {
	found := slices.DeleteFunc(slices.Clone(all), func(b BaseBackup) bool {
		return !b.StartsWith(p.Backup) || (p.Folder != "" && p.Folder != b.Server)
	})
	if len(found) == 0 {
		return BaseBackup{}, core.Errorf(core.CodeNotFound, "there is no such base backup to recover from (see radial backup list)")
	}

	oldest := found[0]
	found = slices.DeleteFunc(found, func(b BaseBackup) bool { return !p.Time.IsZero() && b.Time.After(p.Time) })
	switch {
	case len(found) == 0:
		return BaseBackup{}, core.Errorf(core.CodeNotFound, "the earliest time that can be recovered is %s", oldest.Time.Format(time.RFC3339))
	case p.Backup != "" && len(found) > 1:
		return BaseBackup{}, exit.Usagef("%d backups start with %q: use more of the name (see radial backup list)", len(found), p.Backup)
	}

	newest, systems := map[string]BaseBackup{}, map[string]bool{}
	for _, b := range found {
		newest[b.Server], systems[b.Data] = b, true
	}
	if b, ok := newest[current]; ok && len(systems) == 1 {
		return b, nil
	}
	// An earlier folder lacks what the resource has written since, so only a choice of the user leads to it.
	if len(newest) == 1 && (current == "" || p != RecoveryPoint{}) {
		return found[len(found)-1], nil
	}
	return BaseBackup{}, exit.Usagef("other clusters of this name have left archives: choose one with --folder:%s",
		describeFolders(found, current))
}

// describeFolders returns a line for each folder of some backups, which go from the oldest to the newest.
func describeFolders(all []BaseBackup, current string) string {
	var lines strings.Builder
	for i, b := range all {
		if slices.ContainsFunc(all[i+1:], func(later BaseBackup) bool { return later.Server == b.Server }) {
			continue
		}
		fmt.Fprintf(&lines, "\n  %s, last backed up at %s", b.Server, b.Time.Format(time.RFC3339))
		if b.Server == current {
			lines.WriteString(" (current)")
		}
	}
	return lines.String()
}
