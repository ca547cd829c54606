package deploy

import (
	"fmt"
	"strings"
	"time"
)

// EventText is an event for people, as one line.
func EventText(e Event) string {
	what := e.Symbol
	switch {
	case what == "" && e.ID != "": // an entry of deletedResources has no symbol
		what = e.ID[strings.LastIndexByte(e.ID, '/')+1:]
	case what == "":
		what = "outputs"
	}
	if e.Deployment != "" {
		what = e.Deployment + "/" + what
	}
	if e.Type != "" {
		what += " (" + e.Type + ")"
	}
	if e.Operation == "Stack" {
		return e.Text
	}
	verb := map[string]string{"Create": "", "Read": "read ", "Delete": "delete ", "Detach": "let go of ", "Action": "ask "}[e.Operation]
	out := e.State + "  " + verb + what
	if e.Duration > 0 && e.State != "Running" {
		out += "  " + e.Duration.Round(time.Millisecond).String()
	}
	switch {
	case e.Error != nil:
		out += ": " + e.Error.Message
	case e.Text != "":
		out += ": " + e.Text
	}
	return out
}

// ISODuration is a duration as ISO 8601 and the wire write it: PT1M2.5S, to the millisecond.
func ISODuration(d time.Duration) string {
	d = max(d, 0)
	out := "PT"
	if h := int(d.Hours()); h > 0 {
		out += fmt.Sprintf("%dH", h)
	}
	if m := int(d.Minutes()) % 60; m > 0 {
		out += fmt.Sprintf("%dM", m)
	}
	return out + fmt.Sprintf("%gS", (d%time.Minute).Round(time.Millisecond).Seconds())
}
