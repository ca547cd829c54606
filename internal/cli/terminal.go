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
	// Asks is set if a person can answer questions, and Terminal if Err can show progress.
	Asks, Terminal bool
}

// terminal prints results, shows progress and asks questions.
type terminal struct {
	IOStreams
	// output is the format of results: table, json or yaml.
	output string
	// waitingFor and progress describe the current wait. They are reported if the command is interrupted or times out.
	waitingFor pending
	progress   string
	// mu keeps the spinner and printLine from writing at the same time.
	mu sync.Mutex
}

// eraseLine moves the cursor to the start of the line and clears the line.
const eraseLine = "\r\033[K"

// status replaces the line of progress on a terminal. An empty text removes it.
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

// background starts run in a goroutine. The returned function cancels it and waits for its end.
func background(ctx context.Context, run func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// working shows a spinner with a fixed label until stop is called.
func (term *terminal) working(what string) (stop func()) {
	return term.spin(func() string { return what })
}

// waiting records why a wait is not over, and shows it on standard error whenever it changes.
func (term *terminal) waiting(reason string) {
	if reason == term.progress {
		return
	}
	term.progress = reason
	term.printLine("Waiting: " + oneLine(reason))
}

// pending is an operation that this run waits for.
type pending struct{ name, what string }

// goesOn says how what the run waited for stands, and what becomes of it.
func (term *terminal) goesOn() string {
	if term.progress != "" {
		if strings.HasSuffix(term.progress, "?") {
			return capital(term.progress)
		}
		return capital(term.progress) + "."
	}
	if p := term.waitingFor; p.name != "" {
		return fmt.Sprintf("The server goes on %[1]s: radial operation show %[2]s tells how it stands, radial operation cancel %[2]s ends it.",
			p.what, p.name)
	}
	return "What the server had accepted goes on there: radial operation list --live shows it."
}

// confirm asks before something is deleted. Where nobody can answer, it must have been said beforehand.
func (term *terminal) confirm(yes bool, question string) error {
	if yes {
		return nil
	}
	if !term.Asks {
		return usagef("%s: say so with --yes, since nobody can be asked here", strings.TrimSuffix(question, "?"))
	}
	fmt.Fprintf(term.Err, "%s [y/N] ", question)
	line, err := bufio.NewReader(term.In).ReadString('\n')
	if answer := strings.ToLower(strings.TrimSpace(line)); answer == "y" || answer == "yes" {
		return nil
	}
	if err != nil {
		fmt.Fprintln(term.Err)
	}
	return fmt.Errorf("nothing was deleted")
}
