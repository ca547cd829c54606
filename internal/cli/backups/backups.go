// Package backups writes, lists, verifies and restores the backups of data services, with Jobs that run the steps of recipes/job.sh.
// It also starts the pods in which a copy runs. All are created with the user's own credentials.
package backups

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Backup is a complete backup.
type Backup struct {
	Name string `json:"name"`
	// Server is the name of the server's StatefulSet, and of the folder with its backups.
	Server string    `json:"server"`
	Time   time.Time `json:"time"`
	Bytes  int64     `json:"bytes"`
	// Resource and Image describe the server. They are empty in a backup without a manifest.
	Resource string `json:"resource,omitempty"`
	Image    string `json:"image,omitempty"`
	// Manual is set for a backup of radial backup create. The manual backups of 0.6.0 and earlier count as scheduled.
	Manual bool `json:"manual,omitempty"`

	Origin
	// Kept says why newer backups do not displace this one, if that is so. Only [MarkKept] sets it.
	Kept string `json:"kept,omitempty"`
}

// Path returns the backup's folder in its claim or bucket.
func (b Backup) Path() string { return b.Server + "/" + b.Name }

// Argument implements [ui.Named].
func (b Backup) Argument() string { return b.Path() }

const serverPattern = `[a-z0-9][a-z0-9-]*`

var (
	serverName = lazyregexp.New(`^` + serverPattern + `$`)
	manifest   = lazyregexp.New(`^backup (` + serverPattern + `)/(([0-9T-]{19}Z)(?:-([0-9a-f]+-[a-z0-9]+))?) (\d+) \S+ (\S+) (.+)$`)
)

// Parse returns the backups whose manifests are in a log, from the oldest to the newest.
func Parse(log string) (all []Backup) {
	for line := range strings.Lines(log) {
		m := manifest().FindStringSubmatch(strings.TrimSuffix(line, "\n"))
		if m == nil {
			continue
		}
		b := Backup{Server: m[1], Name: m[2], Manual: strings.HasSuffix(m[4], "manual"), Origin: parseOrigin(m[4])}
		b.Time, _ = time.Parse("2006-01-02T15-04-05Z", m[3]) // A folder with an impossible time sorts first.
		kibibytes, _ := strconv.ParseInt(m[5], 10, 48)       // An impossible size is cut to the largest one.
		b.Bytes = kibibytes << 10
		if b.owner != "" {
			b.Image, b.Resource = m[6], m[7]
		}
		all = append(all, b)
	}
	slices.SortFunc(all, func(a, b Backup) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Path(), b.Path())) })
	return all
}

// ServerOf returns the server in a backup's path, or "" if the text is only a name.
func ServerOf(pathOrName string) string {
	if server, _, found := strings.Cut(pathOrName, "/"); found && serverName().MatchString(server) {
		return server
	}
	return ""
}

// StartsWith reports whether the backup's name or path starts with prefix.
func (b Backup) StartsWith(prefix string) bool {
	return strings.HasPrefix(b.Name, prefix) || strings.HasPrefix(b.Path(), prefix)
}

func startingWith(all []Backup, prefix string) []Backup {
	return slices.DeleteFunc(slices.Clone(all), func(b Backup) bool { return !b.StartsWith(prefix) })
}

// Select returns the newest backup whose name or path starts with prefix, unless those backups are known to come from different data: a
// database that has started again after a loss has newer ones, which lack the rows.
func Select(all []Backup, prefix string) (Backup, error) {
	if len(all) == 0 {
		return Backup{}, core.Errorf(core.CodeNotFound, "there is no backup to restore (see radial backup list)")
	}
	if found := startingWith(all, prefix); len(found) > 0 {
		return newest(found)
	}
	return SelectOnly(all, prefix)
}

// SelectOnly returns the only backup whose name or path starts with prefix.
func SelectOnly(all []Backup, prefix string) (Backup, error) {
	found := startingWith(all, prefix)
	switch len(found) {
	case 0:
		return Backup{}, core.Errorf(core.CodeNotFound, "backup %q does not exist (see radial backup list)", prefix)
	case 1:
		return found[0], nil
	}
	return Backup{}, exit.Usagef("%d backups start with %q: use more of the name (see radial backup list)", len(found), prefix)
}

func newest(all []Backup) (Backup, error) {
	last := all[len(all)-1]
	for _, b := range slices.Backward(all) {
		if difference := last.differenceFrom(b.Origin); difference != "" && !b.Empty {
			return Backup{}, exit.Usagef("%s: choose one with --backup, such as the earlier %s (see radial backup list)", difference, b.Name)
		}
	}
	return last, nil
}
