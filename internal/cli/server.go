package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/address"
	"github.com/radial-project/radial/internal/store/backup"
)

func serverCommand(f *factory) *cobra.Command {
	c := &cobra.Command{
		Use: "server", Short: "Back up, restore and check the store of a control plane",
		Long: `Works on the store itself, not through a control plane: a SQLite file (whose control plane must be stopped,
since one process uses a file at a time) or a PostgreSQL database (whose control planes may run).`,
	}
	c.AddCommand(serverBackup(f), serverRestore(f), serverCheck(f))
	return c
}

func storeFlag(c *cobra.Command, name *string) {
	c.Flags().StringVar(name, "store", "",
		"the store: sqlite:FILE or postgres://... (RADIAL_STORE, which keeps a password off the command line)")
}

// storeAddress is the store of --store, else of RADIAL_STORE.
func storeAddress(f *factory, named string) (address.Address, error) {
	a, err := address.Parse(cmp.Or(named, f.getenv("RADIAL_STORE")))
	if err != nil {
		return a, usageError{err}
	}
	return a, nil
}

// openExisting opens a store that must be there: a mistyped name is not to become an empty store.
func openExisting(ctx context.Context, a address.Address) (store.Store, error) {
	if a.File != "" {
		if _, err := os.Stat(a.File); errors.Is(err, fs.ErrNotExist) {
			return nil, core.Errorf(core.CodeNotFound, "there is no store at %s", a.File)
		}
	}
	return a.Open(ctx, address.Options{})
}

func serverBackup(f *factory) *cobra.Command {
	var named, to string
	c := &cobra.Command{
		Use: "backup --store STORE --to FILE", Short: "Write everything that a store holds to one file", Args: cobra.NoArgs,
		Long: `Writes a snapshot of a store to one file (- is standard output), compressed and with a checksum. Sealed values
stay sealed: what a backup holds can be used only with the key of the server, which is not in it. Keep that
too, and elsewhere.

A store of an older release is brought forward by this: back it up with the release that last used it.`,
		Example: `  radial server backup --store sqlite:/var/lib/radial/radial.db --to radial-2026-03-01.backup
  RADIAL_STORE=postgres://... radial server backup --to - | upload`,
		RunE: func(c *cobra.Command, _ []string) error {
			a, err := storeAddress(f, named)
			if err != nil {
				return err
			}
			from, err := openExisting(c.Context(), a)
			if err != nil {
				return err
			}
			defer from.Close() // it has changed nothing
			var sum backup.Summary
			write := func(w io.Writer) error {
				p, stop := countRecords(f.term, "backing up")
				defer stop()
				sum, err = backup.Write(c.Context(), from, w, time.Now(), p)
				return err
			}
			if to == "-" {
				return write(f.term.Out)
			}
			if err := newFile(to, write); err != nil {
				return err
			}
			return f.term.done(stored{Store: a.String(), File: to, Summary: sum}, "Backed up %s to %s: %s, sha256 %s.", a,
				to, contents(sum.Records), sum.SHA256)
		},
	}
	storeFlag(c, &named)
	c.Flags().StringVar(&to, "to", "", "file to write, which must not exist; - for standard output")
	required(c, "to")
	return c
}

// stored is what a backup or a restoration did.
type stored struct {
	Store string `json:"store,omitempty"`
	File  string `json:"file"`
	backup.Summary
}

// newFile writes a file that must not exist, readable by its user alone. It is there whole, on disk, or not at all.
func newFile(path string, write func(io.Writer) error) (err error) {
	if _, err := os.Lstat(path); err == nil {
		return core.Errorf(core.CodeConflict, "%s exists: choose another name, or remove it", path)
	}
	f, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return fmt.Errorf("cannot write the backup: %w", err)
	}
	defer func() {
		if err != nil {
			_ = f.Close()
			_ = os.Remove(f.Name())
		}
	}()
	if err := write(f); err != nil {
		return err
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("cannot write the backup: %w", err)
	}
	// Link, unlike rename, replaces nothing that came meanwhile.
	if err := os.Link(f.Name(), path); err != nil {
		return fmt.Errorf("cannot write the backup: %w", err)
	}
	return os.Remove(f.Name())
}

func serverRestore(f *factory) *cobra.Command {
	var named, from string
	c := &cobra.Command{
		Use: "restore --from FILE --store STORE", Short: "Fill an empty store from a backup", Args: cobra.NoArgs,
		Long: `Fills an empty store from a backup, all of it or nothing: a SQLite file that does not exist yet, or an empty
PostgreSQL database. The backup may be of the other kind of store. A damaged one changes nothing.

Stop the old control plane before a new one starts on the restored store: both would work on the same
clusters. Operations that were under way when the backup was made are taken up again.`,
		Example: "  radial server restore --from radial-2026-03-01.backup --store sqlite:/var/lib/radial/radial.db",
		RunE: func(c *cobra.Command, _ []string) (err error) {
			a, err := storeAddress(f, named)
			if err != nil {
				return err
			}
			file, err := openBackup(from, f.term.In)
			if err != nil {
				return err
			}
			defer file.Close()
			if a.File != "" {
				if _, missing := os.Stat(a.File); errors.Is(missing, fs.ErrNotExist) {
					defer func() {
						if err != nil { // leave nothing that looks like a store
							for _, suffix := range []string{"", "-wal", "-shm", ".lock"} {
								_ = os.Remove(a.File + suffix)
							}
						}
					}()
				}
			}
			to, err := a.Open(c.Context(), address.Options{})
			if err != nil {
				return err
			}
			p, stop := countRecords(f.term, "restoring")
			sum, err := backup.Restore(c.Context(), to, file, p)
			stop()
			if err := errors.Join(err, to.Close()); err != nil {
				return err
			}
			return f.term.done(stored{Store: a.String(), File: from, Summary: sum},
				"Restored %s of %s into %s. A control plane that starts on it needs the key of the old one.", contents(sum.Records),
				sum.Time.Local().Format(time.DateTime), a)
		},
	}
	storeFlag(c, &named)
	c.Flags().StringVar(&from, "from", "", "the backup, - for standard input")
	required(c, "from")
	return c
}

// checked is what a check found.
type checked struct {
	Store string `json:"store,omitempty"`
	File  string `json:"file,omitempty"`
	backup.Report
}

func serverCheck(f *factory) *cobra.Command {
	var named, from string
	c := &cobra.Command{
		Use: "check --store STORE | --from FILE", Short: "Check a store, or a backup, from end to end", Args: cobra.NoArgs,
		Long: `Asks the database whether its own structures are sound, reads every record, and looks whether they fit
together. Of a backup it checks that it is whole and can be read. Nothing is changed; a store of an older
release is brought forward.`,
		RunE: func(c *cobra.Command, _ []string) error {
			if from != "" && named != "" {
				return usagef("check one at a time: --store or --from")
			}
			if from != "" {
				return checkBackup(c.Context(), f, from)
			}
			a, err := storeAddress(f, named)
			if err != nil {
				return err
			}
			opened, err := openExisting(c.Context(), a)
			if err != nil {
				return err
			}
			defer opened.Close() // it has changed nothing
			out := checked{Store: a.String()}
			p, stop := countRecords(f.term, "checking")
			out.Report, err = backup.Check(c.Context(), opened, p)
			stop()
			if err != nil {
				return err
			}
			if n := len(out.Faults); n > 0 {
				if f.term.output != "table" {
					if err := f.term.show(view{data: out}); err != nil {
						return err
					}
				}
				e := core.Errorf(core.CodeInternal, "%s is not sound; restore the last good backup, and report this", a)
				for _, f := range out.Faults {
					e.Details = append(e.Details, core.Error{Message: f})
				}
				return e
			}
			return f.term.done(out, "%s is sound: %s.", a, contents(out.Records))
		},
	}
	storeFlag(c, &named)
	c.Flags().StringVar(&from, "from", "", "a backup to check instead, - for standard input")
	return c
}

func checkBackup(ctx context.Context, f *factory, from string) error {
	file, err := openBackup(from, f.term.In)
	if err != nil {
		return err
	}
	defer file.Close()
	p, stop := countRecords(f.term, "checking")
	sum, err := backup.Verify(ctx, file, p)
	stop()
	if err != nil {
		return err
	}
	return f.term.done(stored{File: from, Summary: sum}, "%s is whole: %s, of %s, by release %s, sha256 %s.",
		from, contents(sum.Records), sum.Time.Local().Format(time.DateTime), sum.Release, sum.SHA256)
}

// contents says what a store holds.
func contents(records map[store.Kind]int) string {
	return fmt.Sprintf("%s and %s", count(records[store.KindResource], "resource"), count(records[store.KindOperation], "operation"))
}

// countRecords shows on a terminal how many records are done, until stop is called.
func countRecords(term *terminal, what string) (progress backup.Progress, stop func()) {
	if !term.Terminal {
		return nil, func() {}
	}
	var shown time.Time
	return func(done, total int) {
		if now := time.Now(); now.Sub(shown) > 100*time.Millisecond || done == total {
			shown = now
			term.status(fmt.Sprintf("%s: %d of %d records (%d %%)", what, done, total, 100*done/max(total, 1)))
		}
	}, func() { term.status("") }
}

// openBackup opens a backup file, or standard input for "-".
func openBackup(path string, in io.Reader) (io.ReadCloser, error) {
	if path == "-" {
		return io.NopCloser(in), nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, usagef("cannot read the backup: %w", err)
	}
	return file, nil
}
