package main

import (
	"context"
	"fmt"

	"github.com/radial-project/radial/test/e2e/walkthrough"
)

// pauses are the questions before some steps, by their numbers, which leave a person time to look at the dashboard.
var pauses = map[string]string{
	"1.4": "The dashboard shows the same cause. Press Enter to correct the mistake.",
	"1.6": "The dashboard draws the same graph. Press Enter to uninstall.",
}

// outline prints the titles of the parts and steps, and pauses between them if a person is watching.
type outline struct {
	// ctx ends a pause when the demo is interrupted.
	ctx      context.Context
	attended bool
}

// Part implements walkthrough.Outline.
func (o outline) Part(number int, p walkthrough.Part) {
	if number > 1 {
		o.pause(fmt.Sprintf("Press Enter to continue with part %d.", number))
	}
	if o.ctx.Err() != nil {
		return
	}

	printTitle(fmt.Sprintf("== Part %d: %s ==", number, p.Title))
	fmt.Println(p.Simulated)
}

// Step implements walkthrough.Outline.
func (o outline) Step(part, number int, s walkthrough.Step) {
	label := fmt.Sprintf("%d.%d", part, number)
	if question := pauses[label]; question != "" {
		o.pause(question)
	}
	if o.ctx.Err() != nil {
		return
	}

	printTitle(label + " " + s.Title)
	if s.Why != "" {
		fmt.Println(indent("   ", s.Why))
	}
}

// pause waits for Enter or an interruption.
func (o outline) pause(question string) {
	if !o.attended {
		return
	}

	fmt.Printf("\n%s ", question)
	ctx, pressed := context.WithCancel(o.ctx)
	go func() {
		_, _ = fmt.Scanln()
		pressed()
	}()
	<-ctx.Done()
}
