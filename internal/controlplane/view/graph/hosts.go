package graph

import (
	"bytes"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// containerTypes lists the types whose resource name is also a host name inside the cluster.
var containerTypes = []string{"applications.core/containers", "radius.compute/containers"}

// hostEdges derives edges from URLs. For example, a connection or a route to "http://backend:8080" points to
// the container named backend. URLs with other hosts produce no edge. A URL is only used for the lookup and
// never appears in the graph. Omitted nodes are never targets, so that a URL cannot reveal their IDs. If perGroup
// is set, a URL points only to a container in the resource group of its source.
func hostEdges(g store.Graph, omitted []bool, perGroup bool) []store.GraphEdge {
	if !slices.ContainsFunc(g.Nodes, hasURL) {
		return nil
	}
	hosts := indexHosts(g, omitted, perGroup)
	if len(hosts) == 0 {
		return nil
	}
	var edges []store.GraphEdge
	for i, n := range g.Nodes {
		if !hasURL(n) {
			continue // Most nodes connect by ID, and those edges already exist.
		}
		type link struct {
			name string
			to   int32
		}
		seen := map[link]bool{}
		for _, c := range URLConnections(n.Properties) {
			to, known := hosts[HostKey(n.ID, c.Host, perGroup)]
			if known && to >= 0 && to != int32(i) && !seen[link{c.Name, to}] {
				seen[link{c.Name, to}] = true
				edges = append(edges, store.GraphEdge{From: int32(i), To: to, Kind: core.EdgeConnection, Name: c.Name})
			}
		}
	}
	return edges
}

// URLConnection is a connection or a route whose target is a URL. Host is in lower case, and a route has no Name.
type URLConnection struct{ Name, Host string }

// URLConnections returns the connections and routes in a resource's properties whose targets are URLs, in no
// particular order.
func URLConnections(properties json.RawMessage) (found []URLConnection) {
	var p struct {
		Connections map[string]struct {
			Source string `json:"source"`
		} `json:"connections"`
		Routes []struct {
			Destination string `json:"destination"`
		} `json:"routes"`
	}
	if !bytes.Contains(properties, []byte("://")) || json.Unmarshal(properties, &p) != nil {
		return nil // A type may use these property names for something else.
	}
	for name, c := range p.Connections {
		found = append(found, URLConnection{name, host(c.Source)})
	}
	for _, route := range p.Routes {
		found = append(found, URLConnection{"", host(route.Destination)})
	}
	return slices.DeleteFunc(found, func(c URLConnection) bool { return c.Host == "" })
}

// IsContainer reports whether resources of a type are containers, whose names are the hosts of URLs.
func IsContainer(resourceType string) bool {
	return slices.Contains(containerTypes, strings.ToLower(resourceType))
}

// indexHosts returns the indexes of the containers by [HostKey], or -1 for a key that several containers have.
func indexHosts(g store.Graph, omitted []bool, perGroup bool) map[string]int32 {
	hosts := map[string]int32{}
	for i, n := range g.Nodes {
		name, kind, err := NameAndType(n.ID)
		if omitted[i] || err != nil || !IsContainer(kind) {
			continue
		}
		key := HostKey(n.ID, name, perGroup)
		if _, duplicate := hosts[key]; duplicate {
			hosts[key] = -1
			continue
		}
		hosts[key] = int32(i)
	}
	return hosts
}

// HostKey returns a lowercase host name, qualified with the resource group of id if perGroup is set.
func HostKey(id, name string, perGroup bool) string {
	if perGroup {
		name = groupOf(id) + "/" + name
	}
	return strings.ToLower(name)
}

func hasURL(n store.Node) bool { return bytes.Contains(n.Properties, []byte("://")) }

// host returns the lowercase host of a URL, or "" if it has none.
func host(target string) string {
	if !strings.Contains(target, "://") {
		return ""
	}
	u, err := url.Parse(target)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Hostname())
}
