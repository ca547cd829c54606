package dashboard

import (
	"io/fs"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func get(target, encodings string) (*httptest.ResponseRecorder, error) {
	r, w := httptest.NewRequest("GET", target, nil), httptest.NewRecorder()
	r.Header.Set("Accept-Encoding", encodings)
	return w, Serve(w, r, strings.Trim(strings.TrimPrefix(r.URL.Path, "/dashboard"), "/"))
}

func TestEveryFileIsServedWithThePolicy(t *testing.T) {
	err := fs.WalkDir(files, "dist", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || path.Ext(name) == ".br" {
			return err
		}
		want, _ := files.ReadFile(name)
		w, err := get("/dashboard"+strings.TrimPrefix(name, "dist"), "gzip")
		if err != nil || w.Body.String() != string(want) || w.Header().Get("Content-Security-Policy") != policy {
			t.Errorf("%s: got %d bytes, %v and error %v; want the file with the policy", name, w.Body.Len(), w.Header(), err)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestScriptsAreCompressedForBrowsersThatAcceptIt(t *testing.T) {
	scripts, _ := fs.Glob(files, "dist/assets/*.js")
	for encodings, want := range map[string]string{"": "", "gzip, br": "br", "BR;q=0.5": "br", "gzip, br; q=0": "", "brotli": ""} {
		w, err := get("/dashboard"+strings.TrimPrefix(scripts[0], "dist"), encodings)
		content, _ := files.ReadFile(strings.TrimSuffix(scripts[0]+"."+want, "."))
		if got := w.Header().Get("Content-Encoding"); err != nil || got != want || w.Body.String() != string(content) {
			t.Errorf("Accept-Encoding %q: got encoding %q and error %v, want the file in encoding %q", encodings, got, err, want)
		}
	}
}

func TestPageIsRedirectedToItsFolderWithItsQuery(t *testing.T) {
	for target, want := range map[string]string{
		"/dashboard": "dashboard/", "/dashboard?page=types": "dashboard/?page=types", "/dashboard/": "",
	} {
		if w, err := get(target, ""); err != nil || w.Header().Get("Location") != want {
			t.Errorf("%s: got location %q and error %v, want %q", target, w.Header().Get("Location"), err, want)
		}
	}
}

func TestUnknownFilesAreNotFound(t *testing.T) {
	for _, name := range []string{"missing.js", "assets", "../dashboard.go"} {
		if _, err := get("/dashboard/"+name, ""); !core.IsCode(err, core.CodeNotFound) {
			t.Errorf("%s: got %v, want NotFound", name, err)
		}
	}
}
