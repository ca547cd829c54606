package topology

// This file finds the clients of a database outside the cluster. No edge leads to it from other namespaces, which only have its host.

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/address"
)

// serverAddress is a host with its port, which is 0 if it is unknown.
type serverAddress struct {
	host string
	port int
}

// serverIn returns the address among some properties, or zero.
func serverIn(properties json.RawMessage) serverAddress {
	if !bytes.Contains(properties, []byte(`"host"`)) && !bytes.Contains(properties, []byte(`"server"`)) {
		return serverAddress{}
	}

	var values struct {
		Host, Server string
		Port         any
	}
	_ = json.Unmarshal(properties, &values) // A type may use these names for something else.
	a := address.Parse(cmp.Or(values.Host, values.Server))
	if a.Host == "" {
		return serverAddress{}
	}
	return serverAddress{a.Host, cmp.Or(a.Port, address.ParsePort(fmt.Sprint(values.Port)))}
}

// matches reports whether two addresses can be those of one server.
func (a serverAddress) matches(other serverAddress) bool {
	return a.host != "" && a.host == other.host && (a.port == other.port || a.port == 0 || other.port == 0)
}

// externalServerOf returns the address of a resource outside the cluster, or zero. That of an outline is zero too, because typing a host
// in a workload would otherwise confirm a guess.
func (s *clientSearch) externalServerOf(n *node) serverAddress {
	r := n.record
	if r.server.host == "" || !s.mayRead(n) {
		return serverAddress{}
	}

	in := core.Namespace{Cluster: strings.ToLower(r.owner.Cluster), Name: r.owner.Namespace}
	return serverAddress{s.finder.ExternalHostOf(in, r.server.host), r.server.port}
}

func (s *clientSearch) mayRead(n *node) bool { return s.rights.plane || s.rights.mayRead(n.record.id) }

// describersOf returns the other resources that describe the external server of a resource, as each namespace's Recipe for it does.
func (s *clientSearch) describersOf(subject *node) (others []*node) {
	server := s.externalServerOf(subject)
	if server.host == "" {
		return nil
	}

	for _, n := range s.nodes {
		if n != subject && server.matches(s.externalServerOf(n)) {
			others = append(others, n)
		}
	}
	return others
}

// hostUsers returns the workloads that have the host of an external resource in their settings, and that the caller may inspect.
// It counts those of which that cannot be checked as incomplete.
func (s *clientSearch) hostUsers(subject *node) (users []user) {
	server := s.externalServerOf(subject)
	if server.host == "" {
		return nil
	}

	for _, n := range s.nodes {
		if !n.isAdopted() || !s.mayRead(n) {
			continue
		}
		hosts := s.rights.findingsOf(n).ExternalHosts // The workload's own come first.
		i := slices.IndexFunc(hosts, func(h arm.ExternalHost) bool { return server.matches(serverAddress{h.Host, h.Port}) })
		if i < 0 {
			continue
		}

		allowed, err := s.mayInspect(n.record.ownedObjects()[0])
		if err != nil {
			s.incomplete++
			continue
		}
		if allowed {
			users = append(users, user{n, arm.TopologyEdge{Kind: arm.EdgeFound, Shared: hosts[i].Shared}})
		}
	}
	return users
}
