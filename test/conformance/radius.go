package main

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
	"github.com/radial-project/radial/internal/testenv/realbicep"
)

// radiusFiles builds the Bicep files of the Radius project with both compilers.
func radiusFiles(s *session, t *tally) error {
	compiler, err := s.compiler()
	if err != nil {
		return err
	}
	archives, err := radiusExtensions()
	if err != nil {
		return err
	}
	files := map[string]string{}
	for _, repository := range []string{"radius", "recipes", "contrib", "samples"} {
		if root, err := checkout(strings.ToUpper(repository)+"_CHECKOUT", "."); err != nil {
			t.notes["checkout left out: "+err.Error()]++
		} else if err := readSources(files, repository, root); err != nil {
			return err
		}
	}
	root, err := stage(compiler, files, archives)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if path.Ext(name) != ".bicep" || !s.name.MatchString(name) {
			continue
		}
		want, err := compiler.BuildStaged(filepath.Join(root, name))
		if err != nil {
			return err
		}
		switch got := (project{root: root}).compile(name); {
		case want.Template != nil || got.panicked:
			s.compare(t, project{root: root, older: true}, name, got, want.Template)
		case got.failure == "":
			t.notes["left out, only Radial compiles "+name]++
		default:
			t.notes["left out, both compilers refuse: "+cmp.Or(errorCode.FindString(got.failure), name)]++
		}
	}
	return nil
}

var (
	errorCode  = regexp.MustCompile(`BCP\d+ [^;]{0,60}`)
	loadedFile = regexp.MustCompile(`\bload\w+\('([^']+)'`)
)

// readSources adds the Bicep files of a checkout, and the files that they load, to files.
func readSources(files map[string]string, prefix, root string) error {
	names, err := findFiles(root, ".", ".bicep")
	if err != nil {
		return err
	}
	for _, name := range names {
		text, err := fs.ReadFile(os.DirFS(root), name)
		if err != nil {
			return err
		}
		files[path.Join(prefix, name)] = string(text)
		for _, m := range loadedFile.FindAllSubmatch(text, -1) {
			loaded := path.Join(path.Dir(name), string(m[1]))
			// The compilers report a file that is missing.
			if content, err := fs.ReadFile(os.DirFS(root), loaded); err == nil {
				files[path.Join(prefix, loaded)] = string(content)
			}
		}
	}
	return nil
}

// radiusExtensions returns the archives of Radius' own types and of those in RADIUS_EXTENSIONS, by file name.
func radiusExtensions() (map[string]string, error) {
	generated, err := checkout("RADIUS_CHECKOUT", "hack/bicep-types-radius/generated")
	if err != nil {
		return nil, err
	}
	archives := map[string]string{}
	if dir := os.Getenv("RADIUS_EXTENSIONS"); dir != "" {
		names, _ := fs.Glob(os.DirFS(dir), "*.tgz")
		for _, name := range names {
			archive, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil {
				return nil, err
			}
			archives[name] = string(archive)
		}
	}
	archive, err := typeindex.Archive(os.DirFS(generated), "index.json")
	if err != nil {
		return nil, err
	}
	archive, err = typeindex.Package(archive)
	archives["radius.tgz"] = string(archive)
	return archives, err
}

// stage writes the files to a directory that is named after their content, with a configuration that takes extensions
// from the archives instead of a registry. The real compiler looks for the archives beside each source file.
func stage(compiler *realbicep.Compiler, files, archives map[string]string) (root string, err error) {
	root = filepath.Join(compiler.CacheDir, fmt.Sprintf("radius-%.6x", sha256.Sum256(fmt.Append(nil, files, archives))))
	done := filepath.Join(root, "staged")
	if _, err := os.Stat(done); err == nil {
		return root, nil
	}
	files = maps.Clone(files)
	beside, extensions := maps.Clone(archives), map[string]string{}
	for file := range archives {
		name := strings.TrimSuffix(file, ".tgz")
		extensions[name] = "./" + file
		files["extensions.bicep"] += "extension " + name + "\n"
	}
	config, err := json.Marshal(map[string]any{
		"experimentalFeaturesEnabled": map[string]bool{"extensibility": true, "extensionRegistry": true, "dynamicTypeLoading": true},
		"extensions":                  extensions,
		"cacheRootDirectory":          filepath.Join(root, "cache"),
	})
	if err != nil {
		return "", err
	}
	beside["bicepconfig.json"] = string(config)
	for _, source := range slices.Collect(maps.Keys(files)) {
		for name, content := range beside {
			files[path.Join(path.Dir(source), name)] = content
		}
	}
	if err := realbicep.WriteFiles(root, files); err != nil {
		return "", err
	}
	// The first build unpacks the archives into the cache. The command "restore" of Bicep 0.29 crashes on them.
	if log, err := compiler.Command("build", filepath.Join(root, "extensions.bicep")).CombinedOutput(); err != nil {
		return "", fmt.Errorf("the real compiler cannot unpack the extensions: %w\n%s", err, log)
	}
	return root, os.WriteFile(done, nil, 0o644)
}
