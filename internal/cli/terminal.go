package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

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

// terminal prints results, shows progress and prompts the user.
type terminal struct {
	IOStreams
	// output is the format of results: table, json, yaml, name, jsonpath, or one of the command's extraFormats.
	output string
	// wide adds columns to the format table, and template is the template of the format jsonpath.
	wide     bool
	template string
	// colored is set if results may have colors.
	colored bool
	// capture, if set, receives the view of a command instead of standard output.
	capture *view
	// interrupted ends a read of the user's input when it is closed.
	interrupted <-chan struct{}
	// waitingFor and progress describe the current wait. They are reported if the command is interrupted or times out.
	waitingFor pendingOperation
	progress   string
	// mu keeps the spinner and printLine from writing at the same time.
	mu sync.Mutex
}

// adapt applies the user's settings for colors and progress, makes standard error printable, and lets ctx end a prompt.
func (term *terminal) adapt(ctx context.Context, getenv func(string) string) {
	dumb := getenv("TERM") == "dumb"
	colored := !dumb && getenv("NO_COLOR") == ""
	term.Terminal = term.Terminal && !dumb // A dumb terminal cannot erase a line.
	term.colored = colored && term.OutTerminal
	term.Err = printableWriter{to: term.Err, colored: colored && term.Terminal}
	if term.Interactive {
		term.In, term.interrupted = interruptibleReader{from: term.In, term: term}, ctx.Done()
	}
}

// eraseLine moves the cursor to the start of the line and clears the line.
const eraseLine = "\r\033[K"

// status replaces the progress line on a terminal. An empty string clears it.
func (term *terminal) status(text string) {
	if term.Terminal {
		term.mu.Lock()
		defer term.mu.Unlock()
		fmt.Fprint(term.Err, eraseLine+term.fit(text))
	}
}

// fit shortens text to one line of the terminal, because eraseLine cannot remove a line that has wrapped.
func (term *terminal) fit(text string) string {
	line := []rune(printable(oneLine(text)))
	if term.Width != nil {
		if width := term.Width(); width > 1 && len(line) >= width {
			return string(line[:width-2]) + "…"
		}
	}
	return string(line)
}

// printLine writes a line to standard error, above the spinner if there is one.
func (term *terminal) printLine(text string) {
	if term.Terminal {
		text = eraseLine + text
	}
	term.mu.Lock()
	defer term.mu.Unlock()
	fmt.Fprintln(term.Err, text)
}

// spin shows a spinner on a terminal until stop is called. It calls label for each frame, from another goroutine.
func (term *terminal) spin(label func() string) (stop func()) {
	if !term.Terminal {
		return func() {}
	}
	return background(context.Background(), func(ctx context.Context) {
		frames, began := []rune("⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏"), time.Now()
		for i := 0; core.Sleep(ctx, 120*time.Millisecond) == nil; i++ {
			term.status(fmt.Sprintf("%c %s (%d s)", frames[i%len(frames)], label(), int(time.Since(began).Seconds())))
		}
		term.status("")
	})
}

// background starts run in a goroutine. The returned function cancels it and waits for it to return.
func background(ctx context.Context, run func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// startSpinner shows a spinner with a fixed label until stop is called.
func (term *terminal) startSpinner(what string) (stop func()) {
	return term.spin(func() string { return what })
}

// reportWaiting records the reason for waiting, and prints it to standard error whenever it changes.
func (term *terminal) reportWaiting(reason string) {
	if reason == term.progress {
		return
	}
	term.progress = reason
	term.printLine("Waiting: " + oneLine(reason))
}

// pendingOperation is an operation that the command is waiting for.
type pendingOperation struct{ name, what string }

// waitFor records the operation that the command waits for. The returned function forgets it, unless the wait was cut short.
func (term *terminal) waitFor(ctx context.Context, name, what string) (done func()) {
	term.waitingFor = pendingOperation{name, what}
	return func() {
		if ctx.Err() == nil {
			term.waitingFor = pendingOperation{}
		}
	}
}

// canceling describes the wait for an operation that was asked to stop.
const canceling = "canceling"

// interruptionHint describes the state of the work that an interrupted command was waiting for.
func (term *terminal) interruptionHint() string {
	if term.progress != "" {
		if strings.HasSuffix(term.progress, "?") {
			return capitalize(term.progress)
		}
		return capitalize(term.progress) + "."
	}
	if p := term.waitingFor; p.what == canceling {
		return fmt.Sprintf("The operation may not have stopped yet. Check it with radial operation show %s.", p.name)
	} else if p.name != "" {
		return fmt.Sprintf("The server is still %[1]s. Check it with radial operation show %[2]s, or stop it with radial operation cancel %[2]s.",
			p.what, p.name)
	}
	return "Accepted operations continue on the server. List them with radial operation list --live."
}

// confirm prompts before a deletion, unless yes is set. It fails if the session is not interactive.
func (term *terminal) confirm(yes bool, question string) error {
	if yes {
		return nil
	}
	if !term.Interactive {
		return usagef("%s: --yes is required when not running interactively", strings.TrimSuffix(question, "?"))
	}
	yes, err := term.ask(question)
	if err != nil {
		term.progress = "nothing was changed"
	}
	if yes || err != nil {
		return err
	}
	return errors.New("nothing was changed")
}

// ask prompts for yes or no. The end of the input means no, and an interrupt returns [context.Canceled].
func (term *terminal) ask(question string) (yes bool, err error) {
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
