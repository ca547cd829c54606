package walkthrough

import (
	"context"
	"fmt"
)

// Part is the part of the demo that shows one of Radial's systems. The parts share a cluster, but none relies on another.
type Part struct {
	Title string
	// Simulated says in a sentence or two what is not real in this part.
	Simulated string
	Steps     []Step
	// Tutorial is the page that has the reader type the steps, as a path from the repository's root.
	Tutorial string
	// Explore lists commands that show what the part has left behind, for a demo that keeps running.
	Explore []string
}

// DemoFlags are the flags of radial dev start that the parts need.
var DemoFlags = []string{"--mock-aks", "--services"}

// Parts returns the parts of the demo in order.
func (w *Walk) Parts() []Part {
	return []Part{
		w.adoptionPart(),
		w.resourceTypePart(),
		w.stackPart(),
		w.providerPart(),
	}
}

// Outline receives the titles of the demo, each before its part or step runs. Numbers start at 1.
type Outline interface {
	Part(number int, p Part)
	Step(part, number int, s Step)
}

// Part implements [Outline].
func (l Log) Part(number int, p Part) { l(fmt.Sprintf("part %d: %s", number, p.Title)) }

// Step implements [Outline].
func (l Log) Step(part, number int, s Step) { l(fmt.Sprintf("step %d.%d: %s", part, number, s.Title)) }

// RunDemo runs all parts of the demo.
func (w *Walk) RunDemo(ctx context.Context, outline Outline) error {
	if err := w.Connect(ctx); err != nil {
		return err
	}

	for i, p := range w.Parts() {
		outline.Part(i+1, p)
		err := w.runSteps(ctx, p.Steps, func(number int, s Step) { outline.Step(i+1, number, s) })
		if err != nil {
			return fmt.Errorf("part %d (%s): %w", i+1, p.Title, err)
		}
	}
	return nil
}
