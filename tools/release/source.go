package main

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
	"golang.org/x/mod/semver"
)

const chartDir = "charts/radial"

// maxVersionLength keeps the chart's label radial-VERSION within the 63 characters that Kubernetes allows.
const maxVersionLength = 56

// exportedTime dates the files of a tree that has no git history, unless SOURCE_DATE_EPOCH is set.
var exportedTime = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)

// source is the working directory: a clone of the repository, or an exported tree.
type source struct {
	// commit is empty in an exported tree.
	commit    string
	committed time.Time
}

func openSource() (source, error) {
	if _, err := os.Stat(chartDir); err != nil {
		return source{}, fmt.Errorf("%w: run this program in the root of Radial's repository", err)
	}
	if _, err := os.Stat(".git"); err != nil {
		return source{committed: exportedTime}, nil
	}
	out, err := output(nil, "git", "log", "-1", "--no-show-signature", "--format=%H %ct")
	if err != nil {
		return source{}, err
	}
	commit, seconds, _ := strings.Cut(out, " ")
	n, err := strconv.ParseInt(seconds, 10, 64)
	return source{commit: commit, committed: time.Unix(n, 0).UTC()}, err
}

// time returns the date of the release's files. epoch is the value of SOURCE_DATE_EPOCH.
func (s source) time(epoch string) (time.Time, error) {
	if epoch == "" {
		return s.committed, nil
	}
	n, err := strconv.ParseUint(epoch, 10, 32)
	if err != nil {
		return time.Time{}, fmt.Errorf("invalid SOURCE_DATE_EPOCH %q: use the number of seconds since 1970", epoch)
	}
	return time.Unix(int64(n), 0).UTC(), nil
}

// version validates the requested version, or derives one if it is empty. The result has no prefix v.
func (s source) version(requested string) (version string, err error) {
	if requested == "" {
		if requested, err = s.derivedVersion(); err != nil {
			return "", err
		}
	}
	version = strings.TrimPrefix(requested, "v")
	switch {
	case semver.Build("v"+version) != "":
		return "", fmt.Errorf("invalid version %q: an image tag cannot contain +; use a version such as v1.2.3-rc.1", requested)
	case semver.Canonical("v"+version) != "v"+version || strings.HasSuffix(version, "-"):
		return "", fmt.Errorf("invalid version %q: Helm and krew need a semantic version, such as v1.2.3 or v1.2.3-rc.1; "+
			"leave it out to derive one from the commit", requested)
	case len(version) > maxVersionLength:
		return "", fmt.Errorf("invalid version %q: the chart's labels allow at most %d characters", requested, maxVersionLength)
	}
	return version, nil
}

// derivedVersion returns the tag of an unchanged commit, and otherwise a prerelease of the chart's version. It does
// not use git describe, whose abbreviations depend on the other objects in a clone.
func (s source) derivedVersion() (string, error) {
	var chart struct{ Version string }
	if err := readYAML(chartDir+"/Chart.yaml", &chart); err != nil {
		return "", err
	}
	if s.commit == "" {
		return chart.Version + "-dev", nil
	}
	version := fmt.Sprintf("%s-dev.%s.g%.12s", chart.Version, s.committed.Format("20060102150405"), s.commit)
	if changes, err := output(nil, "git", "status", "--porcelain", "--untracked-files=normal"); err != nil || changes != "" {
		return version + ".dirty", err
	}
	out, err := output(nil, "git", "tag", "--no-column", "--points-at", "HEAD")
	tags := slices.DeleteFunc(strings.Fields(out), func(tag string) bool { return semver.Canonical(tag) != tag })
	if len(tags) > 0 {
		return slices.MaxFunc(tags, semver.Compare), err
	}
	return version, err
}

// files lists the files below a directory. In a clone, it leaves out those that git ignores.
func (s source) files(dir string) ([]string, error) {
	if s.commit == "" {
		return filesBelow(".", dir)
	}
	out, err := output(nil, "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", dir)
	return strings.FieldsFunc(out, func(r rune) bool { return r == 0 }), err
}

// filesBelow lists the files below root/dir, with paths that are relative to root.
func filesBelow(root, dir string) (names []string, err error) {
	err = fs.WalkDir(os.DirFS(root), dir, func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			names = append(names, name)
		}
		return err
	})
	return names, err
}

func readYAML(path string, into any) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := yaml.Unmarshal(content, into); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
