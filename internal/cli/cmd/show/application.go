package show

// This file sums an application up: its addresses, its versions and its databases.

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/address"
	"github.com/radial-project/radial/internal/runtime/task"
)

const (
	// maxResources limits the members that are asked whether they are databases, and parallelRequests those that are asked at once.
	maxResources, parallelRequests = 50, 4
	// maxVersions limits the lines of the field Version, and maxNames the workloads that each of them names.
	maxVersions, maxNames = 4, 3
)

// memberDatabase is a database among the members of an application.
type memberDatabase struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Product string `json:"product"`
	Version string `json:"version,omitempty"`
	Image   string `json:"image,omitempty"`
	// Bytes is the capacity of all its disks.
	Bytes   int64  `json:"bytes,omitempty"`
	Health  string `json:"health"`
	Stopped bool   `json:"stopped,omitempty"`
}

// addMemberDatabases adds the databases of an application: its resources that are one, and the workloads that run one without a Recipe.
func (s *summary) addMemberDatabases(ctx context.Context, api *client.Client) {
	resources := slices.DeleteFunc(slices.Clone(s.Members), func(m arm.MemberHealth) bool {
		id, _ := core.ParseID(m.ID) // A Recipe that is not registered has the id of a Kubernetes object.
		return m.Layer != arm.LayerResource || id.Group() == ""
	})
	if len(resources) > maxResources {
		resources = resources[:maxResources]
		s.Skipped = append(s.Skipped, fmt.Sprintf("the databases after its first %d resources", maxResources))
	}

	described, failures := make([]arm.Database, len(resources)), make([]error, len(resources))
	requests, ctx := task.WithLimit(ctx, parallelRequests)
	for i, m := range resources {
		requests.Go(func() error {
			id, _ := core.ParseID(m.ID)
			described[i], failures[i] = api.Database(ctx, id)
			return nil
		})
	}
	_ = requests.Wait() // Each request has recorded its own failure.

	for i, m := range resources {
		if failures[i] != nil {
			s.Skipped = append(s.Skipped, "whether "+m.Name+" is a database: "+failures[i].Error())
			s.lacksDatabases = true
		} else if described[i].Product != "" {
			s.Databases = append(s.Databases, newMemberDatabase(m, described[i]))
		}
	}
	s.addDatabaseWorkloads()
}

func (s *summary) addDatabaseWorkloads() {
	var found []memberDatabase
	for _, m := range s.Members {
		if !runsContinuously(m) || s.servesDatabase(m) {
			continue
		}
		if t := address.TechnologyOfImage(m.Image.Image); t != nil {
			found = append(found, newMemberDatabase(m, arm.Database{Product: t.Title, Version: tagOf(m.Image.Image), Image: m.Image.Image}))
		}
	}
	s.Databases = append(s.Databases, found...)
}

func newMemberDatabase(m arm.MemberHealth, d arm.Database) memberDatabase {
	database := memberDatabase{
		ID: m.ID, Name: m.Name, Product: d.Product, Version: d.Version, Image: d.Image, Health: m.Health, Stopped: m.Stopped,
	}
	for _, disk := range d.Disks {
		database.Bytes += disk.Bytes
	}
	return database
}

// runsContinuously reports whether a member is a workload with a known image, and neither a Job nor a CronJob.
func runsContinuously(m arm.MemberHealth) bool {
	return m.Layer == arm.LayerWorkload && m.Image != nil && !strings.HasSuffix(path.Dir(m.Owner), "Job")
}

// servesDatabase reports whether a workload is one of the databases, or the server of one.
func (s *summary) servesDatabase(m arm.MemberHealth) bool {
	return slices.ContainsFunc(s.Databases, func(d memberDatabase) bool { return d.ID == m.ID || s.servers[d.ID] == m.ID })
}

// overviewFields returns the labels and the values that sum an application up. Anything else has at most addresses.
func (s summary) overviewFields() []string {
	if !s.isOverview {
		return []string{"Address", strings.Join(s.addressLines(), "\n")}
	}

	noDatabase := "none is known"
	if s.lacksDatabases {
		noDatabase = "unknown"
	}
	return []string{
		"Address", cmp.Or(strings.Join(s.addressLines(), "\n"), s.noAddress()),
		"Version", strings.Join(s.versionLines(), "\n"),
		"Databases", cmp.Or(strings.Join(s.databaseLines(), "\n"), noDatabase),
	}
}

// addressLines lists each address once, with the entry point and, in an application, the members that it leads to.
func (s summary) addressLines() (lines []string) {
	type entry struct{ address, through string }
	targets := map[entry][]string{}
	for _, id := range slices.Sorted(maps.Keys(s.EntryPoints)) {
		for _, e := range s.EntryPoints[id] {
			addresses := e.Addresses
			if len(addresses) == 0 {
				addresses = []string{"not known"}
			}
			for _, a := range addresses {
				key := entry{a, e.Kind + " " + e.Name}
				targets[key] = append(targets[key], ui.NameFromID(id))
			}
		}
	}

	for e, names := range targets {
		if s.isOverview {
			e.through += ", to " + someNames(names)
		}
		lines = append(lines, e.address+" ("+e.through+")")
	}
	slices.Sort(lines)
	return lines
}

// noAddress says why an application has no address.
func (s summary) noAddress() string {
	switch {
	case len(s.UnreadEntryPoints) > 0:
		return "unknown; see below"
	case s.WithoutGatewayAPI:
		return "none: no Ingress or load balancer leads to it, and the Gateway API is not installed"
	}
	return "none: no Ingress, route or load balancer leads to it"
}

// versionLines lists the versions of the workloads, beginning with those that have an address and those that most workloads share.
func (s summary) versionLines() (lines []string) {
	names, exposed := map[string][]string{}, map[string]int{}
	for _, m := range s.Members {
		if runsContinuously(m) && !s.servesDatabase(m) {
			version := versionOf(m.Image, m.Name)
			names[version] = append(names[version], m.Name)
			exposed[version] = max(exposed[version], min(len(s.EntryPoints[m.ID]), 1))
		}
	}

	versions := slices.SortedFunc(maps.Keys(names), func(a, b string) int {
		return cmp.Or(cmp.Compare(exposed[b], exposed[a]), cmp.Compare(len(names[b]), len(names[a])), cmp.Compare(names[a][0], names[b][0]))
	})
	if len(versions) == 1 {
		return versions
	}
	for i, version := range versions {
		if i == maxVersions-1 && len(versions) > maxVersions {
			return append(lines, fmt.Sprintf("and %d more; see -o wide", len(versions)-i))
		}
		lines = append(lines, version+" ("+someNames(names[version])+")")
	}
	return lines
}

func (s summary) databaseLines() (lines []string) {
	rows := s.memberRows()
	for _, d := range s.Databases {
		if i := slices.IndexFunc(rows, func(r memberRow) bool { return r.ID == d.ID }); i >= 0 {
			d.Health, d.Stopped = rows[i].Health, rows[i].Stopped
		}

		parts := []string{strings.TrimSpace(d.Product + " " + d.Version)}
		if d.Bytes > 0 {
			parts = append(parts, ui.FormatBytes(d.Bytes))
		}
		lines = append(lines, d.Name+": "+strings.Join(append(parts, healthText(d.Health, d.Stopped)), ", "))
	}
	return lines
}

// healthText adds to a health that its subject is scaled to zero.
func healthText(health string, stopped bool) string {
	if stopped {
		return health + " (stopped: it is scaled to zero)"
	}
	return health
}

// versionOf returns the version that a container runs, as in "1.6", or "1.5 -> 1.6" during a rollout. It is empty for nil.
func versionOf(image *arm.ContainerImage, workload string) string {
	if image == nil {
		return ""
	}

	// Some projects have one repository, and end each tag with the name of its service.
	version := func(image string) string { return strings.TrimSuffix(tagOf(image), "-"+workload) }

	current := version(image.Image)
	var earlier []string
	for _, other := range image.Earlier {
		if tag := version(other); tag != current && !slices.Contains(earlier, tag) {
			earlier = append(earlier, tag)
		}
	}
	if len(earlier) == 0 {
		return current
	}
	return strings.Join(earlier, ", ") + " -> " + current
}

// tagOf returns the tag of an image, or else the start of its digest.
func tagOf(image string) string {
	location, digest, _ := strings.Cut(image, "@")
	_, tag, _ := strings.Cut(path.Base(location), ":") // A registry may have a port.
	if _, hash, _ := strings.Cut(digest, ":"); tag == "" && hash != "" {
		return fmt.Sprintf("@%.7s", hash)
	}
	return cmp.Or(tag, "latest")
}

func someNames(names []string) string {
	if len(names) <= maxNames {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNames-1], ", "), len(names)-maxNames+1)
}
