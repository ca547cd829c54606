package cli

import (
	"bufio"
	"context"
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
}

// terminal prints results, shows progress and prompts the user.
type terminal struct {
	IOStreams
	// output is the format of results: table, json, yaml, or one of the command's extraFormats.
	output string
	// waitingFor and progress describe the current wait. They are reported if the command is interrupted or times out.
	waitingFor pendingOperation
	progress   string
	// mu keeps the spinner and printLine from writing at the same time.
	mu sync.Mutex
}

// eraseLine moves the cursor to the start of the line and clears the line.
const eraseLine = "\r\033[K"

// status replaces the progress line on a terminal. An empty string clears it.
func (term *terminal) status(text string) {
	if term.Terminal {
		term.mu.Lock()
		defer term.mu.Unlock()
		fmt.Fprint(term.Err, eraseLine+text)
	}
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

// interruptionHint describes the state of the work that an interrupted command was waiting for.
func (term *terminal) interruptionHint() string {
	if term.progress != "" {
		if strings.HasSuffix(term.progress, "?") {
			return capitalize(term.progress)
		}
		return capitalize(term.progress) + "."
	}
	if p := term.waitingFor; p.name != "" {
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
	fmt.Fprintf(term.Err, "%s [y/N] ", question)
	line, err := bufio.NewReader(term.In).ReadString('\n')
	if response := strings.ToLower(strings.TrimSpace(line)); response == "y" || response == "yes" {
		return nil
	}
	if err != nil {
		fmt.Fprintln(term.Err)
	}
	return fmt.Errorf("nothing was changed")
}
