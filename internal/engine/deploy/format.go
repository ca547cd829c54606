package deploy

import (
	"fmt"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// EventText formats an event as one human-readable line.
func EventText(e applier.Event) string {
	subject := withoutAzureType(e.Symbol, e.Type, e.ID)
	switch {
	case subject == "" && e.ID != "": // A deletedResources entry has no symbol.
		subject = e.ID[strings.LastIndexByte(e.ID, '/')+1:]
	case subject == "":
		subject = "outputs"
	}
	if e.Deployment != "" {
		subject = e.Deployment + "/" + subject
	}
	if e.Type != "" {
		subject += " (" + e.Type + ")"
	}
	if e.Operation == "Stack" {
		return e.Text
	}
	verb := map[string]string{"Create": "", "Read": "read ", "Delete": "delete ", "Detach": "detach ", "Action": "invoke "}[e.Operation]
	out := e.State + "  " + verb + subject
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

// withoutAzureType removes the type from the symbol of a resource in Azure, which has it in a template without symbolic names.
func withoutAzureType(symbol, resourceType, id string) string {
	if !azureid.IsARMID(id) {
		return symbol
	}
	return strings.Replace(symbol, resourceType+"/", "", 1)
}

// ISODuration formats a duration in ISO 8601 with millisecond precision, for example PT1M2.5S.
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
