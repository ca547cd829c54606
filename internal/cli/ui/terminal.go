// Package ui prints results in the selected format, shows progress and prompts the user.
package ui

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/core"
)

// IOStreams are the standard streams of a command line.
type IOStreams struct {
	In       io.Reader
	Out, Err io.Writer
	// Interactive is set if the user can respond to prompts. Terminal is set if Err can show progress.
	Interactive, Terminal bool
	// OutTerminal is set if Out is a terminal.
	OutTerminal bool
	// Width, if set, returns the number of columns of Err's terminal, or zero if it is unknown.
	Width func() int
}

// Terminal prints results, shows progress and prompts the user.
type Terminal struct {
	IOStreams
	// Raw are the streams before [Terminal.Adapt], for a program that the command runs.
	Raw IOStreams
	// Output is the format of results: table, json, yaml, name, jsonpath, or one that only the command has.
	Output string
	// Wide adds columns to the format table, and template is the template of the format jsonpath.
	Wide     bool
	Template string
	// Colored is set if results may have colors.
	Colored bool
	// Capture, if set, receives the view of a command instead of standard output.
	Capture *View
	// Interrupted ends a read of the user's input when it is closed.
	Interrupted <-chan struct{}
	// WaitingFor and progress describe the current wait. They are reported if the command is interrupted or times out.
	WaitingFor PendingOperation
	Progress   string
	// mu keeps the spinner and PrintLine from writing at the same time. It also guards Progress while the spinner shows that.
	mu sync.Mutex
	// showsProgress is set between [Terminal.ShowProgress] and its end.
	showsProgress bool
	// printed has the lines of progress that have been printed since then. mu guards it.
	printed map[string]bool
	// approval is the last message of [Terminal.ReportApproval]. mu guards it.
	approval string
}

// Adapt applies the user's settings for colors and progress, makes standard error printable, and lets ctx end a prompt.
func (term *Terminal) Adapt(ctx context.Context, getenv func(string) string) {
	term.Raw = term.IOStreams
	dumb := getenv("TERM") == "dumb"
	colored := !dumb && getenv("NO_COLOR") == ""
	term.Terminal = term.Terminal && !dumb // A dumb terminal cannot erase a line.
	term.Colored = colored && term.OutTerminal
	term.Err = printableWriter{to: term.Err, colored: colored && term.Terminal}
	if term.Interactive {
		term.In, term.Interrupted = interruptibleReader{from: term.In, term: term}, ctx.Done()
	}
}

// eraseLine moves the cursor to the start of the line and clears the line.
const eraseLine = "\r\033[K"

// Status replaces the progress line on a terminal. An empty string clears it.
func (term *Terminal) Status(text string) {
	if term.Terminal {
		term.mu.Lock()
		defer term.mu.Unlock()
		fmt.Fprint(term.Err, eraseLine+term.fit(text))
	}
}

// fit shortens text to one line of the terminal, because eraseLine cannot remove a line that has wrapped.
func (term *Terminal) fit(text string) string {
	line := []rune(Printable(OneLine(text)))
	if term.Width != nil {
		if width := term.Width(); width > 1 && len(line) >= width {
			return string(line[:width-2]) + "…"
		}
	}
	return string(line)
}

// PrintLine writes a line to standard error, above the spinner if there is one.
func (term *Terminal) PrintLine(text string) {
	if term.Terminal {
		text = eraseLine + text
	}
	term.mu.Lock()
	defer term.mu.Unlock()
	fmt.Fprintln(term.Err, text)
}

// Spin shows a spinner on a terminal until stop is called. It calls label for each frame, from another goroutine.
func (term *Terminal) Spin(label func() string) (stop func()) {
	if !term.Terminal {
		return func() {}
	}
	return Background(context.Background(), func(ctx context.Context) {
		frames, began := []rune("⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏"), time.Now()
		for i := 0; core.Sleep(ctx, 120*time.Millisecond) == nil; i++ {
			term.Status(fmt.Sprintf("%c %s (%d s)", frames[i%len(frames)], label(), int(time.Since(began).Seconds())))
		}
		term.Status("")
	})
}

// Background starts run in a goroutine. The returned function cancels it and waits for it to return.
func Background(ctx context.Context, run func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// StartSpinner shows a spinner with a fixed label until stop is called.
func (term *Terminal) StartSpinner(what string) (stop func()) {
	return term.Spin(func() string { return what })
}

// ShowProgress keeps the reason for waiting in one line of a terminal until stop is called. The line begins as what.
func (term *Terminal) ShowProgress(what string) (stop func()) {
	term.showsProgress, term.printed = true, map[string]bool{}
	stopSpinner := term.Spin(func() string {
		term.mu.Lock()
		defer term.mu.Unlock()
		return cmp.Or(term.Progress, what)
	})
	return func() {
		stopSpinner()
		term.showsProgress = false
	}
}

// ReportWaiting records the reason for waiting, and prints it to standard error whenever it changes. During [Terminal.ShowProgress],
// a terminal has it in the line of progress instead, and any other output gets each reason once.
func (term *Terminal) ReportWaiting(reason string) {
	const longest = 400 // An error or a timeout has the whole reason.
	term.mu.Lock()
	before, line := core.Truncate(OneLine(term.Progress), longest), core.Truncate(OneLine(reason), longest)
	term.Progress = reason
	isRepeated := term.printed[line]
	if term.showsProgress {
		term.printed[line] = true
	}
	term.mu.Unlock()

	switch {
	case !term.showsProgress && line != before:
		term.PrintLine("Waiting: " + line)
	case term.showsProgress && !term.Terminal && !isRepeated:
		term.PrintLine(Capitalize(line))
	}
}

// ReportApproval is like [Terminal.ReportWaiting] for the message of a change that waits for approval. That message is long, so it is
// printed once, with a line for each sentence, and neither the progress nor a timeout repeats it.
func (term *Terminal) ReportApproval(message string) {
	term.mu.Lock()
	isRepeated := term.approval == message
	term.approval = message
	term.Progress = "the change still waits for approval"
	term.mu.Unlock()
	if isRepeated {
		return
	}

	start := "Waiting: "
	for sentence := range strings.SplitAfterSeq(OneLine(message), ". ") {
		term.PrintLine(start + Wrap(sentence, "  "))
		start = "  "
	}
}

// EndWaiting forgets the reason for waiting.
func (term *Terminal) EndWaiting() {
	term.mu.Lock()
	defer term.mu.Unlock()
	term.Progress = ""
}

// PendingOperation is an operation that the command is waiting for.
type PendingOperation struct{ Name, What string }

// WaitFor records the operation that the command waits for. The returned function forgets it, unless the wait was cut short.
func (term *Terminal) WaitFor(ctx context.Context, name, what string) (done func()) {
	term.WaitingFor = PendingOperation{name, what}
	return func() {
		if ctx.Err() == nil {
			term.WaitingFor = PendingOperation{}
		}
	}
}

// Canceling describes the wait for an operation that was asked to stop.
const Canceling = "canceling"

// InterruptionHint describes the state of the work that an interrupted command was waiting for.
func (term *Terminal) InterruptionHint() string {
	if term.Progress != "" {
		if strings.HasSuffix(term.Progress, "?") {
			return Capitalize(term.Progress)
		}
		return Capitalize(term.Progress) + "."
	}
	if p := term.WaitingFor; p.What == Canceling {
		return fmt.Sprintf("The operation may not have stopped yet. Check it with radial operation show %s.", p.Name)
	} else if p.Name != "" {
		return fmt.Sprintf("The server is still %[1]s. Check it with radial operation show %[2]s, or stop it with radial operation cancel %[2]s.",
			p.What, p.Name)
	}
	return "Accepted operations continue on the server. List them with radial operation list --live."
}

// Confirm prompts before a deletion, unless yes is set. It fails if the session is not interactive.
func (term *Terminal) Confirm(yes bool, question string) error {
	if yes {
		return nil
	}
	if !term.Interactive {
		return exit.Usagef("%s: --yes is required when not running interactively", strings.TrimSuffix(question, "?"))
	}
	yes, err := term.Ask(question)
	if err != nil {
		term.Progress = "nothing was changed"
	}
	if yes || err != nil {
		return err
	}
	return errors.New("nothing was changed")
}

// Ask prompts for yes or no. The end of the input means no, and an interrupt returns [context.Canceled].
func (term *Terminal) Ask(question string) (yes bool, err error) {
	fmt.Fprintf(term.Err, "%s [y/N] ", question)
	line, err := bufio.NewReader(term.In).ReadString('\n')
	if err != nil {
		fmt.Fprintln(term.Err)
	}
	if errors.Is(err, context.Canceled) {
		return false, err
	}
	line = strings.ToLower(strings.TrimSpace(line))
	return line == "y" || line == "yes", nil
}

// interruptibleReader lets Ctrl-C end a read from the terminal with [context.Canceled].
type interruptibleReader struct {
	from io.Reader
	term *Terminal
}

// Read implements [io.Reader].
func (r interruptibleReader) Read(p []byte) (int, error) {
	var n int
	buffer, done := make([]byte, len(p)), make(chan error, 1) // An abandoned read must not write to p.
	go func() {
		var err error
		n, err = r.from.Read(buffer)
		done <- err
	}()
	select {
	case err := <-done:
		return copy(p, buffer[:n]), err
	case <-r.term.Interrupted:
		return 0, context.Canceled
	}
}
