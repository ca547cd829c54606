package config

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"

	"github.com/radial-project/radial/internal/runtime/redact"
)

// Environment sets the flags that were not on the command line from the variables <prefix><FLAG>, with _ for -.
// Empty variables are ignored. It is for programs that need no configuration file. The error names each
// variable with an invalid value.
func Environment(flags *flag.FlagSet, prefix string, lookup func(string) (string, bool)) error {
	given := map[string]bool{}
	flags.Visit(func(f *flag.Flag) { given[f.Name] = true })
	var problems []error
	flags.VisitAll(func(f *flag.Flag) {
		name := variable(prefix, f.Name)
		if v, _ := lookup(name); v != "" && !given[f.Name] {
			if err := f.Value.Set(v); err != nil {
				problems = append(problems, fmt.Errorf("environment variable %s: %w", name, err))
			}
		}
	})
	return errors.Join(problems...)
}

// Logger returns a logger that writes one line per entry to w. level is the value of --log-level (debug, info,
// warn or error), and format that of --log-format (json or text).
func Logger(level, format string, w io.Writer) (*slog.Logger, error) {
	l, err := redact.LogLevel(level)
	if err != nil {
		return nil, err
	}
	o := &slog.HandlerOptions{Level: l}
	switch format {
	case "json":
		return slog.New(slog.NewJSONHandler(w, o)), nil
	case "text":
		return slog.New(slog.NewTextHandler(w, o)), nil
	}
	return nil, fmt.Errorf("--log-format %q is neither json nor text", format)
}
