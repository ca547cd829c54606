package registry

import (
	"fmt"

	"github.com/spf13/pflag"

	"github.com/radial-project/radial/internal/platform/config"
)

// Flags holds the settings that register extensions. The --extension flag registers one, and the extensions
// setting accepts a list with all fields of [Registration].
type Flags struct {
	named []string
	list  []Registration
}

// Add declares the flags.
func (f *Flags) Add(flags *pflag.FlagSet) {
	f.AddOne(flags)
	flags.Var(config.JSON[[]Registration]{Value: &f.list}, "extensions",
		"list of additional `extensions`, each with name, version, and either url, caFile, tokenFile or path, args, env")
}

// AddOne declares only --extension, for commands without a configuration file.
func (f *Flags) AddOne(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.named, "extension", nil, "extension that templates may import: "+
		"`NAME[@VERSION]=URL` for an HTTP service, or NAME[@VERSION]=PATH for an executable (repeatable)")
}

// Registrations returns the extensions that the flags specify.
func (f *Flags) Registrations() ([]Registration, error) {
	list := append([]Registration(nil), f.list...)
	for _, text := range f.named {
		r, err := parseRegistration(text)
		if err != nil {
			return nil, fmt.Errorf("--extension: %w", err)
		}
		list = append(list, r)
	}
	return list, nil
}

// Check validates the registrations without accessing files or the network.
func (f *Flags) Check() error {
	list, err := f.Registrations()
	if err != nil {
		return err
	}
	for _, r := range list {
		if err := r.Check(); err != nil {
			return err
		}
	}
	return nil
}

// Open returns a registry of the extensions that the flags specify.
func (f *Flags) Open(o Options) (*Registry, error) {
	list, err := f.Registrations()
	if err != nil {
		return nil, err
	}
	return New(list, o)
}
