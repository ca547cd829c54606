package flux

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

var testLimits = limits{download: 1 << 20, unpacked: 8 << 20, held: 2 << 20, file: 1 << 20, entries: 100}

// member is an entry of an archive. It is a link if it has a target.
type member struct {
	name, content, target string
}

func tarOf(members ...member) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, m := range members {
		h := &tar.Header{Name: m.name, Size: int64(len(m.content)), Typeflag: tar.TypeReg}
		if m.target != "" {
			h.Typeflag, h.Linkname = tar.TypeSymlink, m.target
		}
		_ = w.WriteHeader(h)
		_, _ = w.Write([]byte(m.content))
	}
	_ = w.Close()
	return b.Bytes()
}

func compress(raw []byte) []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	_, _ = w.Write(raw)
	_ = w.Close()
	return b.Bytes()
}

// serve returns a source with an archive, and the number of its downloads.
func serve(t *testing.T, archive []byte) (*Source, *atomic.Int64) {
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		_, _ = w.Write(archive)
	}))
	t.Cleanup(server.Close)
	artifact := &Artifact{URL: server.URL + "/gitrepository/shop/app/1.tar.gz", Digest: digest.FromBytes(archive).String()}
	return &Source{Ref: Ref{GitRepository, "shop", "app"}, Artifact: artifact}, &requests
}

func newDownloader() *Downloader {
	d := NewDownloader(nil)
	d.limits = testLimits
	return d
}

func TestLinksAndPathsOutsideTheArchiveLeadNowhere(t *testing.T) {
	s, requests := serve(t, compress(tarOf(
		member{name: "./app/main.bicep", content: "main"}, member{name: "link", target: "app/main.bicep"}, member{name: "dir", target: "app"},
		member{name: "../up", content: "x"}, member{name: "/absolute", content: "x"},
		member{name: "large", content: strings.Repeat("x", 1<<20+1)},
	)))
	d := newDownloader()
	for name, want := range map[string]string{
		"app/main.bicep": "main", "link": "it is a link", "dir/main.bicep": "does not exist", "up": "does not exist", "../up": "does not exist",
		"absolute": "does not exist", "/absolute": "does not exist", "large": "larger than 1 MiB",
	} {
		files, err := d.Files(t.Context(), s)
		if err != nil {
			t.Fatal(err)
		}
		if content, err := fs.ReadFile(files, name); string(content) != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("reading %s gives %q, %v; want %q", name, content, err, want)
		}
	}
	if n := requests.Load(); n != 1 {
		t.Errorf("the artifact was downloaded %d times, want once", n)
	}
}

func TestBadArtifactsAreRefused(t *testing.T) {
	zeros := func(mebibytes int) string { return string(make([]byte, mebibytes<<20)) }
	many := func(n int, m member) (all []member) {
		for i := range n {
			all = append(all, member{fmt.Sprint(m.name, i), m.content, m.target})
		}
		return all
	}
	noise := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	good := compress(tarOf(member{name: "a", content: "a"}))
	moveTo := func(path string) func(*Artifact) {
		return func(a *Artifact) { a.URL = strings.Replace(a.URL, "/gitrepository/shop/app/", path, 1) }
	}
	for name, c := range map[string]struct {
		archive []byte
		change  func(*Artifact)
		want    string
		limit   bool
	}{
		"announced as 1 GB":   {good, func(a *Artifact) { a.Size = 1 << 30 }, "its archive has more than 1 MiB", true},
		"larger than it says": {compress(tarOf(many(2, member{content: string(noise)})...)), nil, "its archive has more than 1 MiB", true},
		"a bomb":              {compress(tarOf(member{name: "zeros", content: zeros(9)})), nil, "unpacks to more than 8 MiB", true},
		"too much to hold":    {compress(tarOf(many(3, member{content: zeros(1)})...)), nil, "files have more than 2 MiB", true},
		"full of links":       {compress(tarOf(many(101, member{target: "."})...)), nil, "more than 100 entries", true},
		"another digest":      {good, func(a *Artifact) { a.Digest = digest.FromString("").String() }, "does not have the digest", false},
		"no digest":           {good, func(a *Artifact) { a.Digest = "" }, "its digest is missing", false},
		"no archive":          {[]byte("<html>"), nil, "not a valid .tar.gz", false},
		"cut off":             {good[:len(good)/2], nil, "not a valid .tar.gz", false},
		"another's":           {good, moveTo("/gitrepository/bank/app/"), "that of another source", false},
		"another's by ..":     {good, moveTo("/gitrepository/shop/app/%2e%2e/../bank/app/"), "that of another source", false},
	} {
		s, _ := serve(t, c.archive)
		if c.change != nil {
			c.change(s.Artifact)
		}
		_, err := newDownloader().Files(t.Context(), s)
		if _, limit := errors.AsType[*LimitError](err); err == nil || !strings.Contains(err.Error(), c.want) || limit != c.limit {
			t.Errorf("%s: got %v, want %q, and a LimitError only if %t", name, err, c.want, c.limit)
		}
	}
}

func TestFailureBehindAProxyNamesTheProxy(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	defer proxy.Close()
	t.Setenv("HTTP_PROXY", proxy.URL)
	t.Setenv("NO_PROXY", ".cluster.local")
	source, _ := serve(t, nil)
	source.Artifact.URL = "http://source-controller.flux-system.svc.cluster.test./gitrepository/shop/app/1.tar.gz"
	const want = `The request went to a proxy: add "source-controller.flux-system.svc.cluster.test." to NO_PROXY`
	if _, err := newDownloader().Files(t.Context(), source); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func TestTheCacheGivesNoSourceTheFilesOfAnother(t *testing.T) {
	d := newDownloader()
	theirs, _ := serve(t, compress(tarOf(member{name: "a", content: "theirs"})))
	mine, _ := serve(t, compress(tarOf()))
	mine.Name, mine.Artifact.URL = "app2", strings.Replace(mine.Artifact.URL, "/app/", "/app2/", 1)
	mine.Artifact.Digest = theirs.Artifact.Digest
	if _, err := d.Files(t.Context(), theirs); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Files(t.Context(), mine); err == nil {
		t.Error("a source that states the digest of another got its files")
	}
}

func FuzzUnpack(f *testing.F) {
	f.Add(tarOf(member{name: "a/b", content: "c"}, member{name: "a", target: "/"}, member{name: "../a", content: "c"}))
	f.Fuzz(func(t *testing.T, raw []byte) {
		fuzztest.LimitAllocations(t, len(raw), func() {
			files, err := readFiles(bytes.NewReader(compress(raw)), testLimits)
			if err != nil {
				return
			}
			for name := range files.listed {
				if !fs.ValidPath(name) {
					t.Errorf("the name %q leads outside the archive", name)
				}
			}
		})
	})
}

func TestAFolderListsTheFilesThatCannotBeRead(t *testing.T) {
	s, _ := serve(t, compress(tarOf(
		member{name: "data/large", content: strings.Repeat("x", 1<<20+1)},
		member{name: "data/link", target: "small"},
		member{name: "data/small", content: "x"},
	)))
	files, err := newDownloader().Files(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}

	if entries, err := fs.ReadDir(files, "data"); err != nil || len(entries) != 3 {
		t.Errorf("the folder has %v, %v; want all three files", entries, err)
	}
	for name := range files.All() {
		if name != "data/small" {
			t.Errorf("%s has a content, although it was not read", name)
		}
	}
}
