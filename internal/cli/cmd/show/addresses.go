package show

import (
	"context"
	"net"
	"strconv"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// addresses are the fields of a summary that come from an [arm.AddressList].
type addresses struct {
	FoundEdges    []arm.FoundEdge    `json:"foundEdges,omitempty"`
	ExternalHosts []arm.ExternalHost `json:"externalHosts,omitempty"`
	Incomplete    []string           `json:"incomplete,omitempty"`

	EntryPoints       map[string][]arm.EntryPoint `json:"entryPoints,omitempty"`
	UnreadEntryPoints []string                    `json:"unreadEntryPoints,omitempty"`
	WithoutGatewayAPI bool                        `json:"withoutGatewayApi,omitempty"`
}

// addAddresses adds the entry points of a subject, and where the addresses of its adopted workloads lead.
func (s *summary) addAddresses(ctx context.Context, api *client.Client, id core.ID) {
	list, err := api.Addresses(ctx, id)
	if core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeInvalidResourceType) { // A server before 0.7.0 lacks the route.
		if s.isOverview {
			s.UnreadEntryPoints = []string{"The server is too old to know them."}
		}
		return
	}
	if err != nil {
		s.Incomplete, s.UnreadEntryPoints = []string{err.Error()}, []string{"The server has not answered."}
		return
	}
	s.addresses = addresses{
		FoundEdges: list.Edges, ExternalHosts: list.ExternalHosts, Incomplete: list.Incomplete,
		EntryPoints: list.EntryPoints, UnreadEntryPoints: list.UnreadEntryPoints, WithoutGatewayAPI: list.WithoutGatewayAPI,
	}
}

func (a addresses) addressTables() (edges, hosts ui.Table) {
	edges, hosts = ui.NewTable("WORKLOAD", "USES", "GROUP", "FOUND IN"), ui.NewTable("WORKLOAD", "EXTERNAL HOST", "FOUND IN")
	for _, e := range a.FoundEdges {
		to, _ := core.ParseID(e.To) // The server has formatted it.
		edges.Add(ui.NameFromID(e.From), to.Name(), to.Group(), e.FoundIn)
	}
	for _, h := range a.ExternalHosts {
		host := h.Host
		if h.Port != 0 {
			host = net.JoinHostPort(h.Host, strconv.Itoa(h.Port))
		}
		hosts.Add(ui.NameFromID(h.From), host, h.FoundIn)
	}
	return edges, hosts
}

// gapsText says where the server could not look for addresses.
func (a addresses) gapsText() string {
	return bullets("The list of found connections and external hosts is incomplete", a.Incomplete) +
		bullets("Addresses may be missing", a.UnreadEntryPoints)
}
