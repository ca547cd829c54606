package server

import (
	"cmp"
	"context"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/backup"
	"github.com/radial-project/radial/internal/store/seal"
)

// input holds the flags that name a backup and its key.
type input struct{ from, keyFile string }

func (in *input) addFlags(c *cobra.Command, fromUsage string) {
	c.Flags().StringVar(&in.from, "from", "", fromUsage)
	c.Flags().StringVar(&in.keyFile, "key-file", "", "file with the server's keys, which must open the backup (default: $RADIAL_KEY_FILE)")
	cmdutil.CompleteFiles(c, "from")
	cmdutil.CompleteFiles(c, "key-file")
}

func serverRestore(f *cmdutil.Factory) *cobra.Command {
	var storeName string
	var in input
	var replace bool
	c := &cobra.Command{
		Use: "restore --from FILE --store STORE", Short: "Restore a backup into an empty store", Args: cobra.NoArgs,
		Long: `Restore a backup into a new SQLite file or an empty PostgreSQL database. The backup can come from
either kind of store. The restore is atomic: a damaged backup changes nothing.

Stop the old control plane before you start one on the restored store, or both will manage the same
clusters. For the steps with the chart, see docs/operate/backup.md.`,
		Example: "  radial server restore --from radial-2026-03-01.backup --store sqlite:/var/lib/radial/radial.db",
		RunE:    func(c *cobra.Command, _ []string) error { return in.restore(c.Context(), f, storeName, replace) },
	}
	storeFlag(c, &storeName)
	in.addFlags(c, "backup file, directory whose newest backup to use, or - for standard input")
	c.Flags().BoolVar(&replace, "replace", false, "take the place of an existing SQLite file, and keep that under another name")
	cmdutil.RequireFlags(c, "from")
	return c
}

func (in input) restore(ctx context.Context, f *cmdutil.Factory, storeName string, replace bool) error {
	a, err := storeAddress(f, storeName)
	if err != nil {
		return err
	}
	files, err := backupsAt(in.from)
	if err != nil {
		return err
	}
	out := backupResult{Store: a.String(), File: files[len(files)-1]}
	file, err := in.open(ctx, f, out.File)
	if err != nil {
		return err
	}
	defer file.Close()

	fill := func(to store.Portable) (err error) {
		p, stop := countRecords(f.Term, "restoring")
		defer stop()
		out.Summary, err = file.restoreInto(ctx, to, p)
		return err
	}
	if replace {
		out.Replaced, err = a.Replace(ctx, fill)
	} else {
		err = a.Fill(ctx, fill)
	}
	if err != nil {
		return err
	}

	if out.Replaced != "" {
		f.Term.PrintLine("The replaced store is kept as " + out.Replaced + ".")
	}
	return f.Term.ShowResult(out, "Restored %s from the backup of %s into %s. Start the control plane with the original key.",
		recordSummary(out.Records), out.Time.Local().Format(time.DateTime), a)
}

// backupFile is an open backup with the key that must fit it, if one was named.
type backupFile struct {
	io.ReadCloser
	key seal.KEK
}

func (in input) open(ctx context.Context, f *cmdutil.Factory, path string) (file backupFile, err error) {
	if keyFile := cmp.Or(in.keyFile, f.Getenv("RADIAL_KEY_FILE")); keyFile != "" {
		file.key, err = seal.NewTextKEK(ctx, keyFile, func(context.Context) (string, error) {
			content, err := os.ReadFile(keyFile)
			return string(content), err
		})
		if err != nil {
			return file, exit.Usagef("cannot read the key of the backup: %w; with the chart, name its Secret in keys.existingSecret", err)
		}
	}

	file.ReadCloser, err = openBackup(path, f.Term.In)
	return file, err
}

func (b backupFile) restoreInto(ctx context.Context, to backup.Destination, p backup.Progress) (backup.Summary, error) {
	if b.key != nil {
		to = keyCheck{to, b.key}
	}
	return backup.Restore(ctx, to, b, p)
}

// keyCheck ends an import at the first keyset that its key does not open.
type keyCheck struct {
	to  backup.Destination
	key seal.KEK
}

// Import implements [backup.Destination].
func (k keyCheck) Import(ctx context.Context, next func() (store.Record, error)) error {
	return k.to.Import(ctx, func() (store.Record, error) {
		r, err := next()
		if r.Keyset != nil && seal.CheckKey(ctx, k.key, *r.Keyset) != nil {
			return r, core.Errorf(core.CodeInvalidContent, "no key in %s opens the backup, and nothing was changed: "+
				"add the key of the backup's time as a further line", k.key.Source())
		}
		return r, err
	})
}
