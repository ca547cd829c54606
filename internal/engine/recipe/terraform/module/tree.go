package module

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/platform/sandbox"
)

// These limits apply to a package after decompression.
const (
	maxBytes       = 32 << 20
	maxFiles       = 10_000
	maxDirectories = 10 * maxFiles
	maxPathBytes   = 4096
	// maxLinkSteps limits the names that are followed to resolve one path, and so ends a loop of links.
	maxLinkSteps = 255
)

var errTooLarge = fmt.Errorf("it has more than %d files or %d MiB: publish the module separately", maxFiles, maxBytes>>20)

func outsideError(name string) error {
	return fmt.Errorf("its file %.200q is outside the package", name)
}

// The reasons for which an entry of a package is omitted are worded to follow its name.
const (
	outsideLink  = "is a link that leads outside the package: replace it with a copy"
	danglingLink = "is a link to a file that the package does not have: replace it with a copy"
	specialFile  = "is not a regular file: remove it"
	submodule    = "is a git submodule, which Radial does not fetch: commit its files, or call it by its own address"
	notPinned    = "is not covered by the digest that an earlier version of Radial pinned: roll the recipe out with --pin"
)

type file struct {
	data []byte
	mode fs.FileMode
	// recent means that earlier versions of Radial did not read the file, so the digests that they pinned do not cover it.
	recent bool
}

// tree holds the entries of a package by slash-separated path.
type tree struct {
	files map[string]file
	// links holds the targets of symbolic links. After resolveLinks, it has only links to directories, and their targets are
	// paths in the package.
	links map[string]string
	// omitted holds the reason for each entry that the program does not get.
	omitted map[string]string
	// notes are the other things that a user should know about the package.
	notes []string
	size  int64
}

func newTree() *tree {
	return &tree{files: map[string]file{}, links: map[string]string{}, omitted: map[string]string{}}
}

// claim checks the name of a new entry. As when an archive is unpacked, the entry replaces an earlier one of that name.
func (t *tree) claim(name string) (string, error) {
	if name = path.Clean(name); !fs.ValidPath(name) || name == "." || len(name) > maxPathBytes {
		return "", outsideError(name)
	}
	if _, isFile := t.files[name]; isFile || t.links[name] != "" {
		t.notes = append(t.notes, fmt.Sprintf("the package has %q more than once, and the last one is used", name))
	}
	delete(t.files, name)
	delete(t.links, name)
	delete(t.omitted, name)
	if len(t.files) >= maxFiles || len(t.links)+len(t.omitted)+len(t.notes) >= maxFiles {
		return "", errTooLarge
	}
	return name, nil
}

func (t *tree) add(name string, mode fs.FileMode, r io.Reader) error {
	data, err := io.ReadAll(io.LimitReader(r, maxBytes-t.size+1))
	if err != nil {
		return err
	}
	return t.put(name, file{data: data, mode: 0o644 | mode&0o100})
}

func (t *tree) put(name string, f file) (err error) {
	if t.size += int64(len(f.data)); t.size > maxBytes {
		return errTooLarge
	}
	if name, err = t.claim(name); err == nil {
		t.files[name] = f
	}
	return err
}

func (t *tree) link(name, target string) (err error) {
	if target == "" || len(target) > maxPathBytes {
		return t.omit(name, danglingLink)
	}
	if name, err = t.claim(name); err == nil {
		t.links[name] = target
	}
	return err
}

func (t *tree) omit(name, reason string) (err error) {
	if name, err = t.claim(name); err == nil {
		t.omitted[name] = reason
	}
	return err
}

// follow returns the path without links to which a name leads. The error is the reason why it leads nowhere in the package.
func (t *tree) follow(name string, targetsAreResolved bool) (string, error) {
	at, rest := ".", strings.Split(name, "/")
	for steps := 0; len(rest) > 0; steps++ {
		next := path.Join(at, rest[0])
		target, isLink := t.links[next]
		switch rest = rest[1:]; {
		case steps == maxLinkSteps:
			return "", errors.New(danglingLink)
		case next == ".." || path.IsAbs(target):
			return "", errors.New(outsideLink)
		case !isLink:
			at = next
		case targetsAreResolved:
			at = target
		default:
			rest = append(strings.Split(target, "/"), rest...)
		}
	}
	return at, nil
}

// directories returns the directories that have entries. It refuses an entry below a file or a link, which would be
// written elsewhere than its name says.
func (t *tree) directories() (map[string]bool, error) {
	dirs := map[string]bool{".": true}
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(t.files)), slices.Sorted(maps.Keys(t.links))) {
		for dir := path.Dir(name); !dirs[dir]; dir = path.Dir(dir) {
			if _, isFile := t.files[dir]; isFile || t.links[dir] != "" {
				return nil, fmt.Errorf("its file %.200q is below %.200q, which is not a directory", name, dir)
			}
			if dirs[dir] = true; len(dirs) > maxDirectories {
				return nil, errTooLarge
			}
		}
	}
	return dirs, nil
}

// resolveLinks replaces each link to a file with a copy, and omits the links that lead nowhere in the package. Links to
// directories remain, because relative paths in such a directory start from its real location.
func (t *tree) resolveLinks(copiesAreRecent bool) error {
	dirs, err := t.directories()
	if err != nil {
		return err
	}
	copies, links := map[string]file{}, map[string]string{}
	for name := range t.links {
		target, err := t.follow(name, false)
		switch f, isFile := t.files[target]; {
		case err != nil:
			t.omitted[name] = err.Error()
		case isFile:
			f.recent = copiesAreRecent
			copies[name] = f
		case dirs[target]:
			links[name] = target
		default:
			t.omitted[name] = danglingLink
		}
	}
	t.links = links
	for name, f := range copies {
		if err := t.put(name, f); err != nil {
			return err
		}
	}
	return nil
}

// digest identifies the names, contents and execute permissions of the files, and the links.
func (t *tree) digest() string {
	d := digest.SHA256.Digester()
	for _, name := range slices.Sorted(maps.Keys(t.files)) {
		fmt.Fprintf(d.Hash(), "%q %o %s\n", name, t.files[name].mode, digest.FromBytes(t.files[name].data))
	}
	for _, name := range slices.Sorted(maps.Keys(t.links)) {
		fmt.Fprintf(d.Hash(), "%q -> %q\n", name, t.links[name])
	}
	return d.Digest().String()
}

// withoutRecent returns the part of the package that earlier versions of Radial read. The rest is omitted.
func (t *tree) withoutRecent() *tree {
	part := &tree{files: maps.Clone(t.files), omitted: maps.Clone(t.omitted), notes: t.notes, size: t.size}
	for name := range t.links {
		part.omitted[name] = notPinned
	}
	for name, f := range t.files {
		if f.recent {
			delete(part.files, name)
			part.omitted[name] = notPinned
		}
	}
	return part
}

// Write copies the module's package into a new directory of a run.
func (m *Module) Write(run *sandbox.Dir, dir string) error {
	for name, f := range m.tree.files {
		if err := run.WriteFile(path.Join(dir, name), f.data, f.mode); err != nil {
			return err
		}
	}
	// All directories exist before the first link, so that nothing is written through one where names ignore case.
	for name := range m.tree.links {
		if err := run.MkdirAll(path.Join(dir, path.Dir(name))); err != nil {
			return err
		}
	}
	for name, target := range m.tree.links {
		up := strings.Repeat("../", strings.Count(name, "/"))
		if err := run.Symlink(up+target, path.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}
