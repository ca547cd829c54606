package cli

import (
	"context"
	"fmt"
)

// waiting records why a wait is not over, and shows it on standard error whenever it changes.
func (s *session) waiting(reason string) {
	if reason == s.stands {
		return
	}
	s.stands = reason
	erase := ""
	if s.Terminal {
		erase = "\r\033[K" // The spinner has the line.
	}
	fmt.Fprintf(s.Err, "%sWaiting: %s\n", erase, oneLine(reason))
}

// logFollower shows the latest line of an operation's log as the reason of a wait. The log is an extra: the wait
// goes on if it cannot be read. The session's reason may be used by others only after stop.
type logFollower struct {
	s                *session
	state, operation string
	cancel           context.CancelFunc
	done             chan struct{}
}

// follow shows state, and then the log of the operation unless that is "". Repeating a call changes nothing.
func (f *logFollower) follow(ctx context.Context, state, operation string) {
	if state == f.state && operation == f.operation {
		return
	}
	f.stop()
	f.state, f.operation = state, operation
	f.s.waiting(state)
	if operation == "" {
		return
	}
	c, err := f.s.client()
	if err != nil {
		return
	}
	ctx, f.cancel = context.WithCancel(ctx)
	f.done = make(chan struct{})
	go func() {
		defer close(f.done)
		for after := int64(0); ; {
			messages, err := c.Messages(ctx, operation, after, true)
			if err != nil {
				return
			}
			if n := len(messages); n > 0 {
				after = messages[n-1].Seq
				f.s.waiting(state + ": " + messages[n-1].Text)
			} else if op, err := c.Operation(ctx, operation); err != nil || op.EndTime != nil {
				return
			}
		}
	}()
}

func (f *logFollower) stop() {
	if f.cancel != nil {
		f.cancel()
		<-f.done
	}
}
