package main

import (
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// progress shows how far a step is. In a terminal it rewrites one line. Elsewhere it adds a line twice a minute.
type progress struct {
	out      io.Writer
	terminal bool
	began    time.Time
	state    atomic.Value
	done     chan struct{}
	showing  sync.WaitGroup
}

func startProgress(out io.Writer, title string) *progress {
	p := &progress{out: out, terminal: isTerminal(out), began: time.Now(), done: make(chan struct{})}
	p.state.Store("")
	period, format := 30*time.Second, "%s%s (%s)\n"
	if p.terminal {
		period, format = 250*time.Millisecond, eraseLine+"%s%s (%s)"
	}
	p.showing.Go(func() {
		for ticks := time.Tick(period); ; {
			select {
			case <-ticks:
				fmt.Fprintf(out, format, title, p.state.Load(), p.elapsed())
			case <-p.done:
				return
			}
		}
	})
	return p
}

const eraseLine = "\r\x1b[K"

func isTerminal(out io.Writer) bool {
	file, ok := out.(*os.File)
	if !ok || os.Getenv("TERM") == "dumb" {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

func (p *progress) set(state string) { p.state.Store(": " + state) }

func (p *progress) elapsed() time.Duration { return time.Since(p.began).Round(time.Second) }

// end replaces the progress with the step's result, which may be empty.
func (p *progress) end(result string) {
	close(p.done)
	p.showing.Wait()
	if p.terminal {
		fmt.Fprint(p.out, eraseLine)
	}
	if result != "" {
		fmt.Fprintln(p.out, result)
	}
}
