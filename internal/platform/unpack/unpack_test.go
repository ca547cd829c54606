package unpack

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// member is an entry of a test's archive. Its data is the target if it is a link.
type member struct {
	name, data string
	mode       fs.FileMode
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func tarOf(members ...member) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, m := range members {
		h := &tar.Header{Name: m.name, Mode: int64(m.mode.Perm()) | 0o4000, Typeflag: tar.TypeReg}
		switch m.mode.Type() {
		case fs.ModeDir:
			h.Typeflag = tar.TypeDir
		case fs.ModeSymlink:
			h.Typeflag, h.Linkname = tar.TypeSymlink, m.data
		case fs.ModeNamedPipe:
			h.Typeflag = tar.TypeFifo
		default:
			h.Size = int64(len(m.data))
		}
		must(0, w.WriteHeader(h))
		must(w.Write([]byte(m.data[:h.Size])))
	}
	must(0, w.Close())
	return b.Bytes()
}

func zipOf(members ...member) []byte {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for _, m := range members {
		h := &zip.FileHeader{Name: m.name}
		h.SetMode(m.mode | fs.ModeSetuid)
		must(must(w.CreateHeader(h)).Write([]byte(m.data)))
	}
	must(0, w.Close())
	return b.Bytes()
}

// compressor is shared, because a new one allocates a megabyte.
var compressor = must(gzip.NewWriterLevel(nil, gzip.BestSpeed))

func compress(data []byte) []byte {
	var b bytes.Buffer
	compressor.Reset(&b)
	must(compressor.Write(data))
	must(0, compressor.Close())
	return b.Bytes()
}

// formats has each way to pack and to read an archive.
var formats = map[string]func(Limits, ...member) iter.Seq2[*Entry, error]{
	"tar":    func(l Limits, m ...member) iter.Seq2[*Entry, error] { return Any(tarOf(m...), l) },
	"zip":    func(l Limits, m ...member) iter.Seq2[*Entry, error] { return Any(zipOf(m...), l) },
	"tar.gz": func(l Limits, m ...member) iter.Seq2[*Entry, error] { return Any(compress(tarOf(m...)), l) },
	"stream": func(l Limits, m ...member) iter.Seq2[*Entry, error] {
		return TarGz(bytes.NewReader(compress(tarOf(m...))), l)
	},
}

// describe returns a line for each entry, and reads each file that is not named "skipped".
func describe(entries iter.Seq2[*Entry, error]) (lines []string, _ error) {
	for e, err := range entries {
		if err != nil {
			return lines, err
		}
		data := []byte(e.Target)
		if e.Type == File && e.Path != "skipped" {
			if data, err = e.ReadAll(); err != nil {
				return lines, err
			}
		}
		kind := map[Type]string{Outside: "outside", File: "file", Symlink: "symlink", HardLink: "hard link", Special: "special"}[e.Type]
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %q %o %s", kind, e.Path, e.Mode, data)))
	}
	return lines, nil
}

func TestEntriesHaveATypeAndASafePath(t *testing.T) {
	for name, c := range map[string]struct {
		member member
		want   string
	}{
		"a file loses setuid":        {member{"./a//b", "text", 0o755}, `file "a/b" 755 text`},
		"a name that returns":        {member{name: "a/../b"}, `file "b" 0`},
		"a name with two dots":       {member{name: "..a"}, `file "..a" 0`},
		"a name that is not UTF-8":   {member{name: "\xff"}, `file "\xff" 0`},
		"a name that leads up":       {member{name: "a/../../b"}, `outside "" 0`},
		"the parent":                 {member{name: ".."}, `outside "" 0`},
		"an absolute name":           {member{name: "/a"}, `outside "" 0`},
		"the archive's own name":     {member{name: "a/.."}, `outside "" 0`},
		"a link is not followed":     {member{"a", "../../b", fs.ModeSymlink}, `symlink "a" 0 ../../b`},
		"a link that lies outside":   {member{"../a", "b", fs.ModeSymlink}, `outside "" 0 b`},
		"a pipe":                     {member{name: "a", mode: fs.ModeNamedPipe}, `special "a" 0`},
		"a directory is not visited": {member{name: "../a/", mode: fs.ModeDir}, ""},
	} {
		for format, read := range formats {
			if lines, err := describe(read(UpTo(1<<20), c.member)); err != nil || strings.Join(lines, "\n") != c.want {
				t.Errorf("%s in %s: got %q and %v, want %q", name, format, lines, err, c.want)
			}
		}
	}
}

func TestRefusalNamesItsLimit(t *testing.T) {
	limits := Limits{Total: 1 << 20, File: 600_000, Entries: 3}
	file := func(name string, size int) member { return member{name: name, data: strings.Repeat("x", size)} }
	dir := member{name: "d/", mode: fs.ModeDir}
	for name, c := range map[string]struct {
		limits  Limits
		members []member
		want    string
	}{
		"at the limits":          {limits, []member{file("a", 600_000), dir, dir}, ""},
		"a large file":           {limits, []member{file("a", 600_001)}, `its file "a" has more than 600000 bytes`},
		"a large file, not read": {limits, []member{file("skipped", 600_001), file("a", 1)}, ""},
		"too much in all":        {limits, []member{file("a", 600_000), file("b", 600_000)}, "it unpacks to more than 1 MiB"},
		"too many directories":   {limits, []member{dir, dir, dir, dir}, "it has more than 3 entries"},
		"no limits":              {Limits{}, []member{file("a", 0)}, "more than 0"},
	} {
		for format, read := range formats {
			_, err := describe(read(c.limits, c.members...))
			_, refused := errors.AsType[*LimitError](err)
			if refused != (c.want != "") || err != nil && (!refused || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("%s in %s: got %v, want %q", name, format, err, c.want)
			}
		}
	}
}

// retyped returns a tar archive whose first header has another type, which the writer of the standard library may refuse.
func retyped(archive []byte, flag byte) []byte {
	const sumOffset, flagOffset = 148, 156
	archive[flagOffset] = flag
	copy(archive[sumOffset:flagOffset], "        ")
	sum := 0
	for _, b := range archive[:blockSize] {
		sum += int(b)
	}
	copy(archive[sumOffset:], fmt.Sprintf("%06o\x00", sum))
	return archive
}

// sparse returns a tar archive with a file that is one hole of a terabyte.
func sparse() []byte {
	records := "22 GNU.sparse.major=0\n22 GNU.sparse.minor=1\n33 GNU.sparse.size=1099511627776\n" +
		"26 GNU.sparse.numblocks=1\n22 GNU.sparse.map=0,0\n"
	return retyped(tarOf(member{name: "header", data: records}, member{name: "hole"}), tar.TypeXHeader)
}

// bzipped is a tar archive with one file. The standard library cannot compress with bzip2.
const bzipped = "QlpoOTFBWSZTWbvLA8wAAGz7gMmAAAhAAGeAAADqAZ4ACAggAFRBAAAaGgipqBoNNAB9WZCIeWoiad0m" +
	"VzxwQSQSKQMSE2hLrxElAy5BiyEfeGnkJJiIgHxdyRThQkLvLA8w"

func TestUnusualArchives(t *testing.T) {
	one, filler := member{name: "a", data: "content"}, member{name: "skipped", data: strings.Repeat("x", 1<<20-blockSize)}
	flipped := func(data []byte, i int) []byte { data[i] ^= 1; return data }
	tgz, zipped := compress(tarOf(one)), zipOf(one)
	for name, c := range map[string]struct {
		data []byte
		want string
	}{
		"nothing":                  {nil, "neither a zip nor"},
		"a web page":               {[]byte("<html>"), "neither a zip nor"},
		"a hard link":              {retyped(tarOf(member{"b", "a", fs.ModeSymlink}), tar.TypeLink), `[hard link "b" 0 a] <nil>`},
		"a cut in a file":          {tarOf(one)[:blockSize+1], "unexpected EOF"},
		"a wrong checksum of gzip": {flipped(slices.Clone(tgz), len(tgz)-5), "its checksum is wrong"},
		"a wrong checksum of zip":  {flipped(zipped, bytes.Index(zipped, []byte(one.data))), "checksum error"},
		"padding after gzip":       {append(slices.Clone(tgz), make([]byte, 100)...), `[file "a" 0 content] <nil>`},
		"a sparse file":            {sparse(), `its file "hole" has more than 1 MiB`},
		"an overlong link in zip":  {zipOf(member{"a", strings.Repeat("x", maxZippedLink+1), fs.ModeSymlink}), `[symlink "a" 0] <nil>`},
		"a limit between entries":  {tarOf(filler, one), "unpacks to more than 1 MiB"},
		"bzip2":                    {must(base64.StdEncoding.DecodeString(bzipped)), `[file "a" 644 content] <nil>`},
	} {
		if got := fmt.Sprintln(describe(Any(c.data, UpTo(1<<20)))); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// checkSafety reads all that an archive offers, and fails for a path that leads outside it and for an exceeded limit.
func checkSafety(t *testing.T, entries iter.Seq2[*Entry, error], l Limits) {
	count, total := 0, int64(0)
	for e, err := range entries {
		if err != nil {
			return
		}
		if inside := "/root/" + e.Path; (e.Type == Outside) != (e.Path == "") || e.Path != "" && path.Clean(inside) != inside {
			t.Errorf("the entry %q of type %d has the path %q", e.RawName, e.Type, e.Path)
		}
		size, _ := io.Copy(io.Discard, e)
		if count, total = count+1, total+size; size > l.File || total > l.Total || count > l.Entries {
			t.Fatalf("entry %d has %d of %d bytes, want it within %+v", count, size, total, l)
		}
	}
}

func TestRandomArchivesAreReadWholeOrRefused(t *testing.T) {
	random, names := fuzztest.Rand(t), []string{"a", "b", "..", ".", "", strings.Repeat("long", 30)}
	for range 300 {
		members, size, largest := make([]member, 1+random.IntN(5)), 0, 0
		for i := range members {
			m := &members[i]
			for range random.IntN(4) {
				m.name += names[random.IntN(len(names))] + "/"
			}
			m.name, m.data = m.name+"file", strings.Repeat(fmt.Sprint(i), random.IntN(3000))
			size, largest = size+len(m.data), max(largest, len(m.data))
		}
		l := Limits{Total: random.Int64N(20_000), File: random.Int64N(6000), Entries: random.IntN(10)}
		for format, read := range formats {
			checkSafety(t, read(l, members...), l)
			total := size
			if format != "zip" {
				total = len(tarOf(members...))
			}
			fits := int64(total) <= l.Total && int64(largest) <= l.File && len(members) <= l.Entries
			got, err := contents(read(l, members...))
			_, refused := errors.AsType[*LimitError](err)
			if fits && (err != nil || !slices.Equal(got, members)) || !fits && !refused {
				t.Fatalf("%s with %d entries, %d bytes and a file of %d, within %+v: got %d entries and %v",
					format, len(members), total, largest, l, len(got), err)
			}
		}
	}
}

func contents(entries iter.Seq2[*Entry, error]) (all []member, _ error) {
	for e, err := range entries {
		if err != nil {
			return all, err
		}
		data, err := e.ReadAll()
		if err != nil {
			return all, err
		}
		all = append(all, member{name: e.RawName, data: string(data)})
	}
	return all, nil
}

func FuzzArchives(f *testing.F) {
	members := []member{{"a/b", "c", 0o644}, {"a", "/", fs.ModeSymlink}, {name: "../a"}, {name: "d/", mode: fs.ModeDir}}
	for _, seed := range [][]byte{tarOf(members...), zipOf(members...), compress(tarOf(members...)), sparse()} {
		f.Add(seed)
	}
	limits := Limits{Total: 1 << 20, File: 1 << 16, Entries: 20}
	f.Fuzz(func(t *testing.T, data []byte) {
		fuzztest.LimitAllocations(t, len(data), func() {
			checkSafety(t, Any(data, limits), limits)
			_, _ = contents(Any(data, limits))
		})
	})
}
