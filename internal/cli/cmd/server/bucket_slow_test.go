//go:build integration && slow

package server

import (
	"bytes"
	"crypto/rand"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

func TestOnlyAStoresOwnBackupsAreCountedInABucket(t *testing.T) {
	rclone, err := proctest.FindProgram("databases/rclone")
	if err != nil {
		t.Skip("databases/rclone is not installed: run `make slow-programs`, which needs micromamba")
	}
	root, keys := t.TempDir(), t.TempDir()
	must(t, os.Mkdir(root+"/store", 0o700))
	log := filepath.Join(t.TempDir(), "log")
	s3, err := proctest.Start(exec.Command(rclone+"/bin/rclone", "serve", "s3", root, "--addr=127.0.0.1:0", "--auth-key=account,secret"), log)
	must(t, err)
	t.Cleanup(s3.Terminate)
	_, err = s3.WaitFor(log, "Starting s3 server")
	must(t, err)
	location := regexp.MustCompile(`http://[0-9.:]+`).FindString(contents(t, log)[log]) + "/store/eu/production"

	t.Setenv("TEST_RADIAL_BUCKET_KEYS", keys)
	must(t, os.WriteFile(keys+"/accountName", []byte("\ufeffaccount\r\n"), 0o600))
	must(t, os.WriteFile(keys+"/accountKey", []byte("wrong\n"), 0o600))
	run(t, "", "check --from "+location, "SignatureDoesNotMatch")

	must(t, os.WriteFile(keys+"/accountKey", []byte("secret\n"), 0o600))
	shareFolder(t, location, root+"/store/eu/production")
	sendInParts(t, location+"-large", keys)
}

func sendInParts(t *testing.T, location, keys string) {
	b, err := openBucket(cmdutil.NewFactory(ui.IOStreams{}, os.Getenv), location, keys)
	must(t, err)
	content := make([]byte, 2*partBytes+1)
	rand.Read(content)
	write := func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	}
	must(t, b.create(t.Context(), "large", write))
	if err := b.create(t.Context(), "large", write); !core.IsCode(err, core.CodeConflict) {
		t.Errorf("got %v for a second upload, want a conflict", err)
	}

	stored, err := b.open(t.Context(), "large")
	must(t, err)
	defer stored.Close()
	got, err := io.ReadAll(stored)
	must(t, err)
	if !bytes.Equal(got, content) {
		t.Errorf("got %d bytes that differ from the %d of the upload", len(got), len(content))
	}
}
