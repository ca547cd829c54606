package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// dashboard runs the browser benchmarks in web/bench, which start a cluster of their own, and reports their figures.
func (b *bench) dashboard() error {
	playwright, err := filepath.Abs("web/node_modules/.bin/playwright")
	if err != nil {
		return err
	}
	if _, err := os.Stat(playwright); err != nil {
		fmt.Fprintln(os.Stderr, "  skipped: Playwright is not installed; run 'npm ci' in the folder web")
		return nil
	}
	if err := b.stopCluster(); err != nil {
		return err
	}
	file := filepath.Join(b.dir, "dashboard.jsonl")
	cmd := exec.CommandContext(b.ctx, playwright, "test", "-c", "bench")
	cmd.Dir, cmd.Env = "web", append(os.Environ(), "RADIAL_BIN="+b.bin, "BENCH_FIGURES="+file)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // Playwright then stops its cluster.
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("playwright: %w\n%s", err, out)
	}
	lines, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	for line := range bytes.Lines(lines) {
		var figure struct {
			Name, Unit string
			Value      float64
		}
		if err := json.Unmarshal(line, &figure); err != nil {
			return fmt.Errorf("reading %s: %w", file, err)
		}
		b.add(result{Name: figure.Name, Value: figure.Value, Unit: figure.Unit})
	}
	return nil
}
