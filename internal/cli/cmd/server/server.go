// Package server implements radial server.
package server

import (
	"cmp"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/address"
	"github.com/radial-project/radial/internal/store/backup"
)

// NewCommand returns radial server.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "server", Short: "Back up, restore and check Radial's own database (the store)",
		Long: `A backup comes from the running control plane. With --store, these commands access a store directly.
A SQLite file must not be in use then; the chart's value maintenance=true stops its server.`,
	}
	c.AddCommand(serverBackup(f), serverRestore(f), serverCheck(f), serverIdle())
	return c
}

func storeFlag(c *cobra.Command, name *string) {
	c.Flags().StringVar(name, "store", "",
		"sqlite:FILE or postgres://... (default: $RADIAL_STORE, which keeps passwords off the command line)")
}

// storeAddress parses --store, or RADIAL_STORE if the flag is not set.
func storeAddress(f *cmdutil.Factory, storeName string) (address.Address, error) {
	a, err := address.Parse(cmp.Or(storeName, f.Getenv("RADIAL_STORE")))
	if err != nil {
		return a, exit.Usagef("%w", err)
	}
	return a, nil
}

// serverIdle is the process of the chart's maintenance pod, whose image has no shell.
func serverIdle() *cobra.Command {
	return &cobra.Command{
		Use: "idle", Short: "Do nothing until interrupted", Hidden: true, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			<-c.Context().Done()
			return nil
		},
	}
}

// backupResult is the output of the commands that write, restore or check a backup.
type backupResult struct {
	Store string `json:"store,omitempty"`
	File  string `json:"file"`
	// Replaced is the new path of the SQLite file that a restore has set aside.
	Replaced string `json:"replaced,omitempty"`
	backup.Summary
}

// recordSummary formats the number of resources and operations in a store.
func recordSummary(records map[store.Kind]int) string {
	return fmt.Sprintf("%s and %s", ui.Pluralize(records[store.KindResource], "resource"),
		ui.Pluralize(records[store.KindOperation], "operation"))
}

// countRecords shows the number of processed records on a terminal until stop is called.
func countRecords(term *ui.Terminal, what string) (progress backup.Progress, stop func()) {
	if !term.Terminal {
		return nil, func() {}
	}
	var lastUpdate time.Time
	return func(done, total int) {
		if now := time.Now(); now.Sub(lastUpdate) > 100*time.Millisecond || done == total {
			lastUpdate = now
			term.Status(fmt.Sprintf("%s: %d of %d records (%d %%)", what, done, total, 100*done/max(total, 1)))
		}
	}, func() { term.Status("") }
}
