// Package logs implements radial logs.
package logs

import (
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/subject"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/text/logline"
)

// format says what precedes the text of a line.
type format struct{ prefix, timestamps bool }

// occurrences is a boolean flag that counts how often it is set. In "service/NAME -p PROJECT --previous", the first is no --previous.
type occurrences int

func (n *occurrences) String() string { return strconv.FormatBool(*n > 0) }

// Type implements pflag.Value.
func (n *occurrences) Type() string { return "bool" }

// Set implements pflag.Value.
func (n *occurrences) Set(text string) error {
	set, err := strconv.ParseBool(text)
	if set {
		*n++
	} else {
		*n = 0
	}
	return err
}

// cutProject separates a service from the project before or after it, which a boolean -p has left among the arguments.
func cutProject(args []string, previous occurrences) (project string, rest []string) {
	isService := func(words []string) bool {
		ref, err := resolve.Parse(words...)
		return err == nil && ref.Kind == resolve.Service
	}
	switch last := len(args) - 1; {
	case previous == 0, last < 1:
	case isService(args[:last]):
		return args[last], args[:last]
	case isService(args[1:]):
		return args[0], args[1:]
	}
	return "", args
}

// NewCommand returns radial logs.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	selector := subject.Selector{Guess: true}
	var o pods.LogOptions
	var lines format
	var previous occurrences
	c := &cobra.Command{
		Use: "logs [" + subject.Usage + "]",
		Args: func(c *cobra.Command, args []string) error {
			_, rest := cutProject(args, previous)
			return cobra.MaximumNArgs(2)(c, rest)
		},
		Short: "Print or follow the logs of an application, a workload or a resource",
		Long: `Print the logs of all pods of an application, a workload or a provisioned resource, merged by time.
With --follow, go on with new lines, new pods and restarted containers until interrupted.

` + subject.Help + "\n\n" + subject.GuessHelp + `

The command uses your own permissions in the cluster of --kubeconfig and --kube-context, and refuses
another cluster than the one that the subject runs in. It removes colors from the lines and escapes
other control characters. -o json prints one object for each line, with its exact text.

The members of a service's organization need no kubeconfig: the server then reads the last 5,000 lines
of each container. -p is --previous, but in service/NAME -p PROJECT it selects the project.`,
		Example: `  radial logs app/shop -e production
  radial logs --follow
  radial logs deployment/web -n shop --previous
  radial logs recipe/db -n shop --since 10m --tail 50`,
		RunE: func(c *cobra.Command, args []string) error {
			if project, rest := cutProject(args, previous); project != "" && selector.Project == "" {
				selector.Project, args = project, rest
				previous--
			}
			o.Previous = previous > 0

			switch {
			case o.Follow && o.Previous:
				return exit.Usagef("--follow and --previous cannot be used together")
			case o.Since != 0 && o.Since < time.Second:
				return exit.Usagef("--since %s is less than a second", o.Since)
			case o.Tail < -1:
				return exit.Usagef("--tail %d is negative: use -1 for all lines", o.Tail)
			}
			return pods.ReadLogs(c.Context(), f, &selector, args, o, func(e pods.LogEntry) error { return lines.print(f.Term, e) })
		},
	}
	selector.AddFlags(f, c, "")
	c.Flags().BoolVarP(&o.Follow, "follow", "f", false, "print new lines until interrupted or until --timeout")
	c.Flags().VarPF(&previous, "previous", "p", "print the logs from before the last restart of each container").NoOptDefVal = "true"
	c.Flags().StringVarP(&o.Container, "container", "c", "", "`name` of the only containers to read (default: all)")
	c.Flags().DurationVar(&o.Since, "since", 0, "print only the lines of this last period, such as 10m")
	c.Flags().Int64Var(&o.Tail, "tail", -1, "number of earlier lines of each container, or -1 for all")
	c.Flags().BoolVar(&lines.prefix, "prefix", true, "begin each line with its pod, and its container if the pod has several")
	c.Flags().BoolVar(&lines.timestamps, "timestamps", false, "print the time of each line")
	return c
}

func (f format) print(term *ui.Terminal, e pods.LogEntry) error {
	text, err := f.text(e), error(nil)
	if term.PrintsData() {
		if term.OutTerminal { // JSON does not escape every character that a terminal acts on.
			e.Text = logline.Harmless(e.Text)
		}
		if text, err = term.Render(ui.View{Data: e}); term.Output == "yaml" {
			text = "---\n" + text
		}
	}
	if err == nil {
		_, err = io.WriteString(term.Out, text)
	}
	return err
}

func (f format) text(e pods.LogEntry) string {
	text := e.Text
	if f.timestamps && !e.Time.IsZero() {
		text = e.Time.UTC().Format("2006-01-02T15:04:05.000Z") + " " + text
	}
	if f.prefix && e.Alone {
		text = "[" + e.Pod + "] " + text
	} else if f.prefix {
		text = "[" + e.Pod + "/" + e.Container + "] " + text
	}
	return logline.Harmless(text) + "\n"
}
