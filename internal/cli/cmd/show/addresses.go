package show

import (
	"context"
	"net"
	"strconv"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// addresses are the fields of a summary that come from an [arm.AddressList].
type addresses struct {
	FoundEdges    []arm.FoundEdge         `json:"foundEdges,omitempty"`
	ExternalHosts []arm.ExternalHost      `json:"externalHosts,omitempty"`
	Unresolved    []arm.UnresolvedAddress `json:"unresolved,omitempty"`
	FindingOff    []string                `json:"findingOff,omitempty"`
	Incomplete    []string                `json:"incomplete,omitempty"`

	EntryPoints       map[string][]arm.EntryPoint `json:"entryPoints,omitempty"`
	UnreadEntryPoints []string                    `json:"unreadEntryPoints,omitempty"`
	WithoutGatewayAPI bool                        `json:"withoutGatewayApi,omitempty"`
}

// addAddresses adds the entry points of a subject, and where the addresses of its adopted workloads lead.
func (s *summary) addAddresses(ctx context.Context, api *client.Client, id core.ID) {
	list, err := api.Addresses(ctx, id)
	if err != nil {
		s.Incomplete, s.UnreadEntryPoints = []string{err.Error()}, []string{"The server has not answered."}
		return
	}
	s.addresses = addresses{
		FoundEdges: list.Edges, ExternalHosts: list.ExternalHosts, Unresolved: list.Unresolved, FindingOff: list.FindingOff,
		Incomplete:  list.Incomplete,
		EntryPoints: list.EntryPoints, UnreadEntryPoints: list.UnreadEntryPoints, WithoutGatewayAPI: list.WithoutGatewayAPI,
	}
}

// edgeTables returns the tables of the workloads' own edges and of those from shared settings.
func (a addresses) edgeTables() (own, shared ui.Table) {
	own = ui.NewTable("WORKLOAD", "USES", "FOUND IN").WithWide("GROUP").Qualifying("USES")
	shared = ui.NewTable("WORKLOAD", "MAY USE", "SHARED SETTINGS").WithWide("GROUP").Qualifying("MAY USE")
	for _, e := range a.FoundEdges {
		table := &own
		if !e.Shared.IsZero() {
			table = &shared
		}
		to, _ := core.ParseID(e.To) // The server has formatted it.
		table.Add(ui.NameFromID(e.From), to.Name(), e.FoundIn, to.Group())
	}
	return own, shared
}

func (a addresses) hostTables() (external, unresolved ui.Table) {
	external = ui.NewTable("WORKLOAD", "EXTERNAL HOST", "FOUND IN")
	for _, h := range a.ExternalHosts {
		external.Add(ui.NameFromID(h.From), withPort(h.Host, h.Port), placeText(h.FoundIn, h.Shared))
	}

	unresolved = ui.NewTable("WORKLOAD", "UNRESOLVED ADDRESS", "FOUND IN")
	for _, u := range a.Unresolved {
		unresolved.Add(ui.NameFromID(u.From), withPort(u.Host, u.Port), placeText(u.FoundIn, u.Shared))
	}
	return external, unresolved
}

func withPort(host string, port int) string {
	if port == 0 {
		return host
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

func placeText(foundIn string, shared arm.SharedSettings) string {
	if shared.IsZero() {
		return foundIn
	}
	return foundIn + " (shared settings)"
}

// gapsText says what an unresolved address is, and where the server has not looked for addresses.
func (a addresses) gapsText() (text string) {
	if len(a.Unresolved) > 0 {
		text = "\nAn unresolved address leads to nothing that you may read. Its target may be another team's, not adopted, or missing.\n"
	}

	var off []string
	for _, id := range a.FindingOff {
		off = append(off, ui.NameFromID(id))
	}
	if len(off) > 0 {
		text += "\nThe annotation " + radapp.AnnotationFindConnections + " turns the discovery of dependencies off for " + someNames(off) + ".\n"
	}
	return text + bullets("The list of discovered dependencies and external hosts is incomplete", a.Incomplete) +
		bullets("Addresses may be missing", a.UnreadEntryPoints)
}
