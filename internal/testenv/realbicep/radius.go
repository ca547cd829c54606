package realbicep

import (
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
)

// Staged is a copy of the Bicep files of the Radius project that both compilers can build without a registry.
type Staged struct {
	Root string
	// Sources are the .bicep files, relative to Root.
	Sources []string
	// Unset lists the environment variables of the checkouts that were left out.
	Unset []string
}

// StageRadius copies the files of RADIUS_CHECKOUT and, if set, RECIPES_CHECKOUT, CONTRIB_CHECKOUT and SAMPLES_CHECKOUT.
func (c *Compiler) StageRadius() (*Staged, error) {
	archives, err := radiusExtensions()
	if err != nil {
		return nil, err
	}
	staged, files := &Staged{}, map[string]string{}
	for _, repository := range []string{"radius", "recipes", "contrib", "samples"} {
		variable := strings.ToUpper(repository) + "_CHECKOUT"
		if root := os.Getenv(variable); root == "" {
			staged.Unset = append(staged.Unset, variable)
		} else if err := readSources(files, repository, root); err != nil {
			return nil, err
		}
	}
	staged.Sources = slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool { return path.Ext(name) != ".bicep" })
	staged.Root, err = c.stage(files, archives)
	return staged, err
}

var loadedFile = regexp.MustCompile(`\bload\w+\('([^']+)'`)

// readSources adds the Bicep files of a checkout, and the files that they load, to files.
func readSources(files map[string]string, prefix, root string) error {
	names, err := FindFiles(root, ".", ".bicep")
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
	generated := filepath.Join(os.Getenv("RADIUS_CHECKOUT"), "hack/bicep-types-radius/generated")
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
func (c *Compiler) stage(files, archives map[string]string) (root string, err error) {
	root = filepath.Join(c.CacheDir, fmt.Sprintf("radius-%.6x", sha256.Sum256(fmt.Append(nil, files, archives))))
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
	if err := writeFiles(root, files); err != nil {
		return "", err
	}
	// The first build unpacks the archives into the cache. The command "restore" of Bicep 0.29 crashes on them.
	if log, err := c.Command("build", filepath.Join(root, "extensions.bicep")).CombinedOutput(); err != nil {
		return "", fmt.Errorf("the real compiler cannot unpack the extensions: %w\n%s", err, log)
	}
	return root, os.WriteFile(done, nil, 0o644)
}

// FindFiles returns the files below a directory of root whose path ends in suffix, relative to root.
func FindFiles(root, dir, suffix string) (names []string, err error) {
	err = fs.WalkDir(os.DirFS(root), dir, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (entry.Name() == ".git" || entry.Name() == "node_modules"):
			return fs.SkipDir
		case entry.Type().IsRegular() && strings.HasSuffix(name, suffix):
			names = append(names, name)
		}
		return nil
	})
	return names, err
}
