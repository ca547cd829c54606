package doctest

import (
	"flag"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/radial-project/radial/internal/platform/config"
)

const settingsPage = "docs/reference/settings.md"

// CheckSettings checks the table of a program that has a configuration file, in the page of settings.
func CheckSettings(t *testing.T, program string, flags *pflag.FlagSet, settings *config.Settings) {
	t.Helper()
	Check(t, settingsPage, program, Table(settingRows(flags, settings)))
}

// CheckFlags checks the table of a program that reads its flags with [config.Environment], in the page of settings.
func CheckFlags(t *testing.T, program string, flags *flag.FlagSet, prefix string) {
	t.Helper()
	converted := pflag.NewFlagSet(program, pflag.ContinueOnError)
	converted.AddGoFlagSet(flags)
	rows := settingRows(converted, config.New(converted, prefix))
	for i := range rows {
		rows[i] = slices.Delete(rows[i], 2, 3) // The program has no file.
	}
	Check(t, settingsPage, program, Table(rows))
}

func settingRows(flags *pflag.FlagSet, settings *config.Settings) [][]string {
	rows := [][]string{{"Flag", "Variable", "Key in the file", "Default", "Meaning"}}
	prose := strings.NewReplacer("*", `\*`, "<", `\<`)
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Name == "help" || f.Name == "version" {
			return
		}
		value, usage := pflag.UnquoteUsage(f)
		rows = append(rows, []string{
			code(strings.TrimSpace("--" + f.Name + " " + value)), code(settings.Variable(f.Name)), code(settings.Key(f.Name)),
			code(defaultOf(f)), prose.Replace(usage),
		})
	})
	return rows
}

// defaultOf returns the default of a flag as a user would write it, or "" if it is empty.
func defaultOf(f *pflag.Flag) string {
	text := f.DefValue
	if _, isList := f.Value.(pflag.SliceValue); isList {
		return strings.Trim(text, "[]")
	}
	if f.Value.Type() == "duration" {
		return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(text)
	}
	return text
}

func code(text string) string {
	if text == "" {
		return ""
	}
	return "`" + text + "`"
}
