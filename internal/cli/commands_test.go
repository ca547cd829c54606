package cli

import "testing"

func TestCommandsAreListedUnderTheirNames(t *testing.T) {
	f := newFactory(IOStreams{}, func(string) string { return "" })
	for name := range commands {
		root := rootCommand(f, &rootOptions{args: []string{"radial", name}})
		if all := root.Commands(); len(all) != 1 || all[0].Name() != name {
			t.Errorf("radial %s defines %d commands, the first of them %q; want only that command", name, len(all), all[0].Name())
		}
	}
}
