package show

import (
	"context"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// shownRevisions limits the revisions in the text.
const shownRevisions = 5

// addRevisions adds the latest revisions of an adopted workload.
func (s *summary) addRevisions(ctx context.Context, api *client.Client, id core.ID) {
	list, err := api.Revisions(ctx, id)
	if err != nil {
		s.Skipped = append(s.Skipped, "its revisions: "+err.Error())
		return
	}
	s.Revisions, s.Skipped = list.Revisions, append(s.Skipped, list.Skipped...)
}

func (s summary) revisionsText() string {
	if len(s.Revisions) == 0 {
		return ""
	}

	t := ui.NewTable("REVISION", "CREATED", "CHANGES")
	for _, r := range s.Revisions[:min(len(s.Revisions), shownRevisions)] {
		created := ui.FormatTime(r.Created)
		if r.Restores != 0 {
			created = fmt.Sprintf("rollback to %d", r.Restores)
		} else if r.Created.IsZero() {
			created = "rollback"
		}
		t.Add(strconv.Itoa(r.Number), created, changesText(r))
	}
	return "\n" + t.String()
}

// changesText names the differences of a revision in one line.
func changesText(r arm.Revision) string {
	var parts []string
	for _, c := range r.Images {
		switch {
		case c.Before == "":
			parts = append(parts, "container "+c.Container+" added")
		case c.After == "":
			parts = append(parts, "container "+c.Container+" removed")
		case path.Dir(c.Before) == path.Dir(c.After):
			parts = append(parts, "image "+path.Base(c.Before)+" -> "+path.Base(c.After))
		default:
			parts = append(parts, "image "+c.Before+" -> "+c.After)
		}
	}

	names := map[string][]string{}
	for _, v := range r.Variables {
		names[v.Change] = append(names[v.Change], v.Name)
	}
	for _, change := range []string{arm.VariableAdded, arm.VariableChanged, arm.VariableRemoved} {
		if len(names[change]) > 0 {
			parts = append(parts, "variables "+change+": "+strings.Join(names[change], ", "))
		}
	}
	if r.OmittedVariables > 0 && len(r.Variables) > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", r.OmittedVariables))
	} else if r.OmittedVariables > 0 {
		parts = append(parts, ui.Pluralize(r.OmittedVariables, "variable")+" that you may not see")
	}
	if len(r.Fields) > 0 {
		parts = append(parts, strings.Join(r.Fields, ", "))
	}

	text := strings.Join(parts, "; ")
	if r.Previous != r.Number-1 {
		text = fmt.Sprintf("since %d: %s", r.Previous, text)
	}
	return text
}
