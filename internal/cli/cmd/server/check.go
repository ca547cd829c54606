package server

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store/backup"
)

// checkResult is the output of checking a store.
type checkResult struct {
	Store string `json:"store,omitempty"`
	File  string `json:"file,omitempty"`
	backup.Report
}

func serverCheck(f *cmdutil.Factory) *cobra.Command {
	var storeName string
	var in input
	c := &cobra.Command{
		Use: "check --store STORE | --from FILE", Short: "Check the integrity of Radial's database or of a backup", Args: cobra.NoArgs,
		Long: `Run the database's integrity check, read every record, and verify that the records are consistent.
With --from, verify that a backup is complete and readable instead.

The check changes nothing, even in the store of an older release.`,
		RunE: func(c *cobra.Command, _ []string) error {
			if in.from != "" && storeName != "" {
				return exit.Usagef("--store and --from cannot be used together")
			}
			if in.from != "" {
				return in.check(c.Context(), f)
			}
			if in.keyFile != "" {
				return exit.Usagef("--key-file needs --from")
			}

			a, err := storeAddress(f, storeName)
			if err != nil {
				return err
			}
			opened, err := a.OpenReadOnly(c.Context())
			if err != nil {
				return err
			}
			defer opened.Close() // Nothing was written, so the error can be ignored.
			out := checkResult{Store: a.String()}
			p, stop := countRecords(f.Term, "checking")
			out.Report, err = backup.Check(c.Context(), opened, p)
			stop()
			if err != nil {
				return err
			}
			if n := len(out.Problems); n > 0 {
				if f.Term.Output != "table" {
					if err := f.Term.Show(ui.View{Data: out}); err != nil {
						return err
					}
				}
				e := core.Errorf(core.CodeInternal, "%s is corrupted; restore the last good backup and report this problem", a)
				for _, f := range out.Problems {
					e.Details = append(e.Details, core.Error{Message: f})
				}
				return e
			}
			return f.Term.ShowResult(out, "%s is consistent: %s.", a, recordSummary(out.Records))
		},
	}
	storeFlag(c, &storeName)
	in.addFlags(c, "backup file, directory or bucket's URL to check instead of a store, or - for standard input")
	return c
}

// check verifies the backup in --from. In a directory, a damaged backup does not hide the others.
func (in input) check(ctx context.Context, f *cmdutil.Factory) error {
	from, name, err := openFolder(f, in.from, in.bucketKeys)
	if err != nil {
		return err
	}
	if name != "" {
		return in.checkFile(ctx, f, from, name)
	}

	entries, failure := listBackups(ctx, from)
	for _, e := range slices.Backward(entries) {
		err := in.checkFile(ctx, f, from, e.name)
		if err != nil && len(entries) > 1 {
			f.Term.PrintLine(ui.Printable(from.locate(e.name) + ": " + err.Error()))
		}
		failure = cmp.Or(failure, err)
	}
	return failure
}

func (in input) checkFile(ctx context.Context, f *cmdutil.Factory, from folder, name string) error {
	file, err := in.open(ctx, f, from, name)
	if err != nil {
		return err
	}
	defer file.Close()

	p, stop := countRecords(f.Term, "checking")
	sum, err := file.restoreInto(ctx, backup.Discard{}, p)
	stop()
	if err != nil {
		return err
	}

	path := from.locate(name)
	return f.Term.ShowResult(backupResult{File: path, Summary: sum}, "%s is intact: %s, created %s by release %s, sha256 %s. It is of %s.",
		path, recordSummary(sum.Records), sum.Time.Local().Format(time.DateTime), sum.Release, sum.SHA256, sum.Origin())
}
