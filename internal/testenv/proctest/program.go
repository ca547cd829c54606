package proctest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/radial-project/radial/internal/testenv/tier"
)

// FewerCollections is an environment variable with which a short-lived Go program trades memory for speed.
const FewerCollections = "GOGC=400"

// Program returns the path of a program that the Makefile builds, and fails the test if it is missing.
func Program(tb testing.TB, name string) string {
	tb.Helper()
	tier.RequireIntegration(tb, "the program "+name)
	path, err := FindProgram(name)
	if err != nil {
		tb.Fatal(err)
	}
	return path
}

// FindProgram returns the path of a program in the directory RADIAL_BIN, which defaults to bin/ in the repository.
func FindProgram(name string) (string, error) {
	dir := os.Getenv("RADIAL_BIN")
	if dir == "" {
		root, err := RepositoryRoot()
		if err != nil {
			return "", err
		}
		dir = filepath.Join(root, "bin")
	}
	path := filepath.Join(dir, name)
	if _, err := os.Stat(path); err != nil {
		return "", fmt.Errorf("%s is not built: run `make test-programs`, or `make slow-programs` for a slow test: %w", name, err)
	}
	return path, nil
}

// RepositoryRoot returns the nearest directory at or above the working directory that contains go.mod.
func RepositoryRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", errors.New("no go.mod above the working directory")
		}
		dir = parent
	}
}
