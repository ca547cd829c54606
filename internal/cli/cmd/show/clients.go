package show

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// These notes say why a list of clients may be short for a user with a team's view, why it may be for anyone, and why it may be long.
const (
	partialNote = "other teams may have further clients, which the role GraphReader shows"
	unseenNote  = "Radial sees no address in a Secret, an image or a workload that is not adopted"
	sharedNote  = "they have its address only from settings that many workloads share"
)

// addClients adds the team and the clients of a resource.
func (s *summary) addClients(ctx context.Context, api *client.Client, id core.ID) {
	list, err := api.Clients(ctx, id)
	if err != nil {
		s.Skipped = append(s.Skipped, "its clients: "+err.Error())
		return
	}
	if len(list.Value) > 0 {
		s.setClients(list.Value[0], list)
	}
}

func (s *summary) setClients(r arm.ResourceClients, list arm.ClientList) {
	s.Team, s.knowsTeam = r.Team, true
	s.Clients, s.PartialClients = r.Clients, list.Partial
	s.knowsClients = !core.IsEnvironment(r.Type)
	for _, skipped := range list.Skipped {
		if !slices.Contains(s.Skipped, skipped) {
			s.Skipped = append(s.Skipped, skipped)
		}
	}
}

// teamText returns the name of the team. Only of an application is it worth saying that it has none.
func (s summary) teamText() string {
	if s.isOverview && s.knowsTeam {
		return cmp.Or(s.Team, "none")
	}
	return s.Team
}

// ofOutline describes a resource that the user may see but not read. It returns cause, the error of the lookup, if there is none.
func ofOutline(ctx context.Context, f *cmdutil.Factory, filter resolve.Filter, args []string, cause error) (summary, error) {
	ref, err := resolve.Parse(args...)
	if err != nil {
		return summary{}, cause
	}
	cp, err := f.Connect()
	if err != nil {
		return summary{}, cause
	}
	list, err := cp.API.ClientsByName(ctx, ref.Name)
	if err != nil {
		return summary{}, cause
	}

	found := slices.DeleteFunc(list.Value, func(r arm.ResourceClients) bool { return !r.Outline || !selects(filter, ref, r.ResourceOutline) })
	if slices.ContainsFunc(found, isApplication) { // As for a readable name, an application comes before its members.
		found = slices.DeleteFunc(found, func(r arm.ResourceClients) bool { return !isApplication(r) })
	}
	all := slices.Clone(found)
	found = slices.DeleteFunc(found, func(r arm.ResourceClients) bool {
		return slices.ContainsFunc(all, func(other arm.ResourceClients) bool { return isRecipeOf(other, r) })
	})
	if len(found) == 0 {
		return summary{}, cause
	}
	isPreferred := func(r arm.ResourceClients) bool { return r.Namespace != "" && r.Namespace == filter.PreferredNamespace }
	if slices.ContainsFunc(found, isPreferred) {
		found = slices.DeleteFunc(found, func(r arm.ResourceClients) bool { return !isPreferred(r) })
	}
	if len(found) > 1 {
		var choices []string
		for _, r := range found {
			choices = append(choices, cmp.Or(ui.OwnerText(ownerOf(r.ResourceOutline)), ui.Describe(r.ID, ""))+": "+r.ID)
		}
		return summary{}, exit.Usagef("%q is ambiguous: specify --environment or --namespace, or use the id of one:\n  %s",
			ref.Name, strings.Join(choices, "\n  "))
	}

	r := found[0]
	s := summary{
		HealthReport: arm.HealthReport{ID: r.ID, Health: r.Health}, Name: r.Name, Type: r.Type, Group: ui.GroupFromID(r.ID),
		Application: r.Application, Environment: r.Environment, Owner: ui.OwnerText(ownerOf(r.ResourceOutline)),
		Skipped: []string{"its details and the reason for its health, which need the role Reader or membership of its team"},
	}
	s.object = diagnose.RepresentedBy(&arm.Resource{Owner: ownerOf(r.ResourceOutline)})
	s.Backups = r.Backups
	s.setClients(r, list)
	return s, nil
}

func isApplication(r arm.ResourceClients) bool { return core.IsApplication(r.Type) }

// isRecipeOf reports whether a resource is the Recipe that describes an adopted database, whose workload has the same name.
func isRecipeOf(recipe, workload arm.ResourceClients) bool {
	return recipe.Owner == "Recipe/"+workload.Name && recipe.Application == workload.Application && path.Dir(workload.Owner) != "Recipe"
}

// selects reports whether a name and the flags of the command select a resource.
func selects(f resolve.Filter, ref resolve.Ref, r arm.ResourceOutline) bool {
	names := func(flag, id string) bool {
		return flag == "" || strings.EqualFold(flag, id) || strings.EqualFold(flag, ui.NameFromID(id))
	}
	inGroup := f.Group == resolve.AnyGroup || strings.EqualFold(f.Group, ui.GroupFromID(r.ID))
	inNamespace := f.Namespace == "" || f.Namespace == r.Namespace
	return ref.Matches(r.ID) && inGroup && inNamespace && names(f.Environment, r.Environment) && names(f.Application, r.Application)
}

// ownerOf returns the Kubernetes object that a resource represents, or nil.
func ownerOf(r arm.ResourceOutline) *arm.Owner {
	if r.Owner == "" {
		return nil
	}
	return &arm.Owner{Cluster: r.Cluster, Namespace: r.Namespace, Kind: path.Dir(r.Owner), Name: path.Base(r.Owner)}
}

// clientFields returns the labels and the values that list the direct, the indirect and the possible clients. Unless wide is set, a
// long list is cut.
func (s summary) clientFields(wide bool) []string {
	var direct, indirect, possible []string
	for _, c := range s.Clients {
		switch {
		case !c.Shared.IsZero():
			possible = append(possible, clientText(c))
		case c.Through != "":
			indirect = append(indirect, clientText(c))
		default:
			direct = append(direct, clientText(c))
		}
	}

	if !wide {
		direct = firstClients(direct)
		indirect = firstClients(indirect)
		possible = firstClients(possible)
	}

	if d := s.Database; d != nil && d.HiddenClients > 0 {
		direct = append(direct, fmt.Sprintf("%d that you may not read", d.HiddenClients))
	}

	// A database that only has the annotation is a workload like any other, so every subject says that none is known.
	if len(direct) == 0 && s.knowsClients {
		direct = []string{"none is known"}
		if !s.PartialClients {
			direct = append(direct, "("+unseenNote+")")
		}
	}
	if s.PartialClients {
		direct = append(direct, "("+partialNote+")")
	}
	if len(possible) > 0 {
		possible = append(possible, "("+sharedNote+")")
	}
	return []string{
		"Clients", strings.Join(direct, "\n"), "Indirect clients", strings.Join(indirect, "\n"), "Possible clients", strings.Join(possible, "\n"),
	}
}

// shownClients limits each list of clients in the text.
const shownClients = 10

func firstClients(lines []string) []string {
	if len(lines) <= shownClients+1 {
		return lines
	}
	return append(lines[:shownClients], fmt.Sprintf("and %d more, which -o wide lists", len(lines)-shownClients))
}

func clientText(c arm.Client) string {
	parts := []string{cmp.Or(ui.OwnerText(ownerOf(c.ResourceOutline)), ui.NameAndType(c.ID))}
	if c.Team != "" {
		parts = append(parts, "team "+c.Team)
	}
	if c.Through != "" {
		parts = append(parts, "through "+ui.NameFromID(c.Through))
	}
	if c.Shared.Name != "" {
		parts = append(parts, "by "+c.Shared.Name)
	}
	return strings.Join(append(parts, c.Health), ", ")
}
