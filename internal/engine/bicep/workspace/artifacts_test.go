package workspace

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/testenv/ocitest"
)

func TestPinnedBicepModuleSurvivesAMovedTagAndADamagedCache(t *testing.T) {
	address := ocitest.Private(t)
	t.Setenv("DOCKER_CONFIG", ocitest.DockerConfig(t, address))
	publish := func(text string) {
		built := compile(t, write(t, t.TempDir(), files{"main.bicep": "output o string = '" + text + "'"}), Options{})
		_, err := oci.NewPublisher(nil).Publish(t.Context(), oci.Reference{Path: address + "/m:1", PlainHTTP: true}, built.Template, true)
		must(t, err)
	}
	reference, cache := "br:"+address+"/m:1", t.TempDir()
	dir := write(t, t.TempDir(), files{"main.bicep": module(reference)})
	lock := filepath.Join(dir, lockName)
	build := func(mode LockMode) *Result {
		return compile(t, dir, Options{Registry: oci.New(oci.Options{DockerLogin: true}), CacheDir: cache, Lock: mode})
	}

	publish("first")
	expect(t, build(LockRead), "first")
	expect(t, build(LockRequire), "not in "+lockName)
	expect(t, build(LockAdd), "first")
	publish("second")
	expect(t, compile(t, dir, Options{CacheDir: cache}), "first")

	pins, err := readLock(lock)
	must(t, err)
	write(t, cache, files{pins[reference].Content.Encoded(): "{}"})
	expect(t, build(LockRequire), "first")
	must(t, updateLock(lock, map[string]pin{reference: {pins[reference].Digest, digest.FromString("other")}}))
	expect(t, build(LockAdd), "unexpected digest")
	expect(t, build(LockUpdate), "second")

	write(t, dir, files{lockName: `{"version": 1, "artifacts": {"x": {"content": "sha256:../x"}}}`})
	expect(t, build(LockAdd), "invalid digest")
	must(t, os.Remove(lock))
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	expect(t, build(LockAdd), "docker login "+address)
}

func TestParallelBuildsLoseNoPin(t *testing.T) {
	path, d := filepath.Join(t.TempDir(), lockName), digest.FromString("")
	var builds sync.WaitGroup
	for i := range 16 {
		builds.Go(func() {
			if err := updateLock(path, map[string]pin{fmt.Sprint(i): {d, d}}); err != nil {
				t.Error(err)
			}
		})
	}
	builds.Wait()
	if pins, err := readLock(path); len(pins) != 16 {
		t.Errorf("the lock file has %d pins (%v), want 16", len(pins), err)
	}
}

func TestOnlyLocalAndListedRegistriesAreUsedWithoutTLS(t *testing.T) {
	for host, want := range map[string]bool{"localhost:1": true, "[::1]:1": true, "listed.invalid": true, "localhost.invalid": false} {
		got, err := Contact("br:"+host+"/m:1", []string{"listed.invalid"}, func(r oci.Reference) (bool, error) {
			if !r.PlainHTTP {
				return false, oci.ErrPlainHTTP
			}
			return true, nil
		})
		if got != want || !want && !strings.Contains(err.Error(), "RADIAL_BICEP_PLAIN_HTTP") {
			t.Errorf("%s: plain HTTP = %t (%v), want %t", host, got, err, want)
		}
	}
}
