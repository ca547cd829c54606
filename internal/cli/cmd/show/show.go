// Package show implements radial show.
package show

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/explain"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/subject"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// notReady is the health of a subject that the server does not know, and that radial why finds not to be ready.
const notReady = "NotReady"

// summary is the result of radial show.
type summary struct {
	arm.HealthReport
	Name        string `json:"name"`
	Type        string `json:"type"`
	Group       string `json:"group,omitempty"`
	Application string `json:"application,omitempty"`
	Environment string `json:"environment,omitempty"`
	Owner       string `json:"owner,omitempty"`
	Team        string `json:"team,omitempty"`
	// Clients are the direct, the indirect and the possible ones. PartialClients is as Partial in [arm.ClientList].
	Clients        []arm.Client `json:"clients,omitempty"`
	PartialClients bool         `json:"partialClients,omitempty"`
	// Pending and Skipped are as in [arm.HealthList] and [arm.ObjectList].
	Pending []string            `json:"pending,omitempty"`
	Objects []arm.ClusterObject `json:"objects,omitempty"`
	Skipped []string            `json:"skipped,omitempty"`
	// Backups is set for a database, and MemberBackups for an application or an environment.
	Backups       *arm.BackupStatus     `json:"backups,omitempty"`
	MemberBackups []arm.ResourceBackups `json:"memberBackups,omitempty"`
	// Findings are those of the subject and of its members.
	Findings []arm.Finding `json:"findings,omitempty"`
	Database *database     `json:"database,omitempty"`
	// Databases is set for an application, and Revisions for an adopted workload.
	Databases []memberDatabase `json:"databases,omitempty"`
	Revisions []arm.Revision   `json:"revisions,omitempty"`
	addresses

	// isOverview is true for an application that the user may read. lacksDatabases means that Databases may be incomplete.
	isOverview, lacksDatabases bool
	// knowsTeam is true if an empty Team means that there is none.
	knowsTeam bool
	// knowsClients is true if the server has searched for the clients of a subject that can have some.
	knowsClients bool
	// object is the workload or the Recipe that the resource represents, or zero.
	object arm.Owner
	// server is the health of the workload that runs an adopted database, or zero.
	server arm.HealthReport
	// servers has the id of the workload that runs each adopted database of an application, by the id of its Recipe.
	servers map[string]string
}

// NewCommand returns radial show.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	o := subject.Selector{Guess: true}
	c := &cobra.Command{
		Use: "show [" + subject.Usage + "]", Args: cobra.MaximumNArgs(2), Annotations: cmdutil.Formats("wide"),
		Short: "Show the health, members and pods of an application, a workload or a resource",
		Long: `Show the health of an application, a workload or a resource as the dashboard does, with its team, its
members and pods, and its direct and indirect clients with their teams. An application also has its
addresses, its versions and its databases, and a workload its latest revisions. For a database, it adds the
product and its version, the disks, the last backup, verification and rotation, and what a deletion would
do. It measures the use of a disk by running df in the database's pod, with your own permissions in the
cluster of --kubeconfig and --kube-context.

` + subject.Help + "\n\n" + subject.GuessHelp + `

For an adopted workload, it lists the dependencies that Radial has discovered in its addresses, and
the external hosts and unresolved addresses if you may read the workload's YAML. For an application,
it sums those up, and of more than ten members or pods it lists only those that are not ready. -o wide
lists everything.

An object without a resource is Ready or NotReady, as radial why finds it. The exit code does not
depend on the health. radial resource show prints the properties of a resource.`,
		Example: "  radial show shop -e production\n  radial show\n  radial show db -e production\n  radial show deployment/web -n shop -o json",
		RunE: func(c *cobra.Command, args []string) error {
			s, err := find(c.Context(), f, &o, args)
			if core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeForbidden) {
				s, err = ofOutline(c.Context(), f, o.Filter, args, err)
			}
			if err != nil {
				return err
			}
			if s.Database != nil {
				s.measureDisks(c.Context(), &o.Cluster)
			}
			return f.Term.Show(ui.View{Data: s, Text: s.text(f.Term.Wide)})
		},
	}
	o.AddFlags(f, c, "p")
	return c
}

func find(ctx context.Context, f *cmdutil.Factory, o *subject.Selector, args []string) (summary, error) {
	id, err := o.Find(ctx, f, args...)
	if err != nil {
		return summary{}, err
	}
	return summarize(ctx, f, &o.Cluster, id)
}

func summarize(ctx context.Context, f *cmdutil.Factory, k *cmdutil.KubernetesFlags, id core.ID) (summary, error) {
	resource := id
	if subject.InKubeconfig(id) {
		resource = resourceOf(ctx, f, k, id)
	}
	if strings.EqualFold(resource.Plane.Type, "radius") {
		s, err := ofResource(ctx, f, resource)
		// The explanation suggests names, and needs no role for an object or a service.
		if err == nil || !subject.InKubeconfig(id) && !core.IsCode(err, core.CodeNotFound) && !core.IsCode(err, core.CodeForbidden) {
			return s, err
		}
	}
	e, err := explain.Subject(ctx, f, k, id)
	if err != nil {
		return summary{}, err
	}
	first, root := e.Chain[0], e.Chain[len(e.Chain)-1]
	s := summary{HealthReport: arm.HealthReport{ID: first.ID, Health: arm.HealthReady}, Name: first.Name, Type: first.Kind, Skipped: e.Skipped}
	s.Findings = e.Findings
	if !e.Ready {
		s.Health, s.Reason = notReady, diagnose.Describe(root)+": "+root.Message
	}
	return s, nil
}

// resourceOf returns the resource that an object of the user's cluster has in the selected control plane, or the zero id.
func resourceOf(ctx context.Context, f *cmdutil.Factory, k *cmdutil.KubernetesFlags, id core.ID) core.ID {
	cluster, clusterErr := pods.Connect(f, k)
	cp, err := f.Connect()
	if clusterErr != nil || err != nil {
		return core.ID{}
	}
	live, err := cluster.Read(ctx, id)
	if err != nil || pods.ResourceOf(live).IsZero() {
		return core.ID{}
	}
	list, _ := cp.API.Objects(ctx, pods.ResourceOf(live)) // Without the list, the resource may be a namesake's in another cluster.
	for _, o := range list.Objects {
		if o.UID == string(live.GetUID()) {
			return pods.ResourceOf(live)
		}
	}
	return core.ID{}
}

func ofResource(ctx context.Context, f *cmdutil.Factory, id core.ID) (s summary, _ error) {
	cp, err := f.Connect()
	if err != nil {
		return s, err
	}
	r, err := cp.Names.Find(ctx, resolve.Filter{}, resolve.RefTo(id), resolve.Member)
	if err != nil {
		return s, err
	}
	health, err := cp.API.Health(ctx, client.HealthQuery{ID: id}, "")
	if err != nil {
		return s, err
	}
	s = summary{
		HealthReport: arm.HealthReport{ID: r.ID, Health: arm.HealthUnknown}, Name: r.Name, Type: r.Type, Group: id.Group(),
		Application: core.StringAt(r.Properties, "application"), Environment: cmp.Or(r.Environments...),
		Owner: ui.OwnerText(r.Owner), Pending: health.Pending, object: diagnose.RepresentedBy(r.Resource),
	}
	if len(health.Value) > 0 {
		s.HealthReport = health.Value[0]
	}
	holder := id
	if server, isDatabase, err := cp.Names.ServerOf(ctx, id); err != nil {
		return s, err
	} else if isDatabase {
		holder = server.ParsedID
		own, _ := cp.API.Health(ctx, client.HealthQuery{ID: holder}, "") // Without it, the Recipe's reason names the server.
		if len(own.Value) > 0 {
			s.server = own.Value[0]
		}
	}
	objects, err := cp.API.Objects(ctx, holder)
	s.Objects, s.Skipped = objects.Objects, objects.Skipped
	if err != nil {
		s.Skipped = []string{"its pods: " + err.Error()}
	}
	if err := s.addBackups(ctx, cp.API, r.Resource); err != nil {
		s.Skipped = append(s.Skipped, "its backups: "+err.Error())
	}
	s.addFindings(ctx, cp.API, id, holder)
	s.addClients(ctx, cp.API, id)
	s.isOverview = core.IsApplication(r.Type)
	if s.isOverview {
		s.addServers(ctx, cp.API, r)
		s.addMemberDatabases(ctx, cp.API)
	} else {
		s.addDatabase(ctx, cp.API, id)
	}
	if s.Database == nil { // The server would first read all adopted workloads.
		s.addAddresses(ctx, cp.API, id)
	}
	if r.Owner != nil && workload.HasRevisions(r.Owner.Kind) {
		s.addRevisions(ctx, cp.API, id)
	}
	return s, ctx.Err()
}

// addFindings adds what needs attention in some subjects, and names what could not be asked.
func (s *summary) addFindings(ctx context.Context, api *client.Client, subjects ...core.ID) {
	list, err := api.Findings(ctx, "", subjects...)
	if err != nil {
		s.Skipped = append(s.Skipped, "what needs attention: "+err.Error())
	}
	s.Findings = list.Value
	for _, u := range list.Unanswered {
		s.Skipped = append(s.Skipped, diagnose.DescribeUnanswered(u))
	}
}

// text formats a summary. That of an application is brief unless wide is set.
func (s summary) text(wide bool) string {
	s.HealthReport = ui.DatabaseHealth(s.HealthReport, s.server)

	if !wide {
		s.Group = ""
	}
	fields := append(s.identityFields(),
		"Application", ui.NameFromID(s.Application), "Environment", ui.NameFromID(s.Environment),
		"Group", s.Group, "Team", s.teamText(), "Health", healthText(s.Health, s.Stopped), "Reason", s.Reason,
	)
	brief := s.isOverview && !wide
	fields = slices.Concat(fields, s.overviewFields(), s.contentFields(), s.databaseFields(), s.clientFields(wide))
	return ui.Fields(fields...) + diagnose.FindingsText(s.Findings) + diagnose.BackupsText(s.MemberBackups) + s.tablesText(brief) +
		s.revisionsText() + s.gapsText() + bullets("Not registered yet", s.Pending) + bullets("Not checked", s.Skipped)
}

func bullets(title string, items []string) string {
	if len(items) == 0 {
		return ""
	}
	return fmt.Sprintf("\n%s:\n  - %s\n", title, strings.Join(items, "\n  - "))
}
