package promises

import (
	"cmp"
	"maps"
	"net/http"
	"path"
	"slices"

	"github.com/radial-project/radial/internal/core"
)

// way is the adapter of a way in.
type way struct {
	name string
	// covers names the kinds of plans and of custom resources that the adapter stands for.
	covers []string
	// templates is set if it takes templates, and manifests if it takes Kubernetes objects. Otherwise it takes resources.
	templates, manifests bool
	// controlled is set if a controller carries out its requests, and retries them.
	controlled bool
	// stacked is set if a stack records what it has created, and fromGit if its files come from a repository.
	stacked, fromGit bool

	// preview returns the arguments of the command that previews the owner's design. It is nil if there is none.
	preview func(r *run, o *owner) []string
	// send asks for the owner's design, which deletes the owner if it has no items, and waits for the answer.
	send func(r *run, o *owner) outcome
	// stack returns the arguments that name the owner's stack to `radial drift`.
	stack func(r *run, o *owner) []string
}

// outcome is Radial's answer to a request.
type outcome struct {
	state   state
	message string
}

var ways = []*way{
	{name: "api", covers: []string{"Write", "Deletion"}, send: (*run).sendResources},
	{
		name: "deploy", covers: []string{"Deployment"}, templates: true, send: (*run).sendDeployment,
		preview: func(r *run, o *owner) []string { return append(r.deployCommand(o), "--what-if") },
	},
	{
		name: "stack", covers: []string{"Stack"}, templates: true, stacked: true, send: (*run).sendStack,
		preview: func(r *run, o *owner) []string { return r.stackCommand(o, "what-if") },
		stack:   func(r *run, o *owner) []string { return append([]string{"stack/" + o.name}, r.siteFlags(o.site)...) },
	},
	{name: "recipe", covers: []string{"Recipe"}, manifests: true, controlled: true, send: (*run).sendManifests},
	{
		name: "inline", covers: []string{"DeploymentTemplate"}, templates: true, controlled: true, stacked: true,
		send: (*run).sendInline, stack: (*run).templateStack,
	},
	{name: "git", templates: true, controlled: true, stacked: true, fromGit: true, send: (*run).sendGit, stack: (*run).templateStack},
	{name: "config", templates: true, controlled: true, stacked: true, fromGit: true, send: (*run).sendConfig, stack: (*run).templateStack},
}

// carries reports whether the way can ask for items of a driver.
func (w *way) carries(d *driver) bool {
	if w.manifests {
		return d.manifest != nil || d.hasData()
	}
	return d.resource != nil || d.declare != nil && w.templates
}

// allows reports whether the way can express an option of an item.
func (w *way) allows(d *driver, option string) bool {
	switch option {
	case "module":
		return w.templates
	case "existing", "once":
		return w.stacked && d.resource != nil
	case "manual":
		return !w.manifests && slices.Contains(d.options, option)
	}
	return slices.Contains(d.options, option)
}

// dropped returns the items that the owner has sent and no longer declares, with the workloads first.
func (o *owner) dropped() (all []item) {
	for _, connects := range []bool{true, false} {
		for _, name := range slices.Sorted(maps.Keys(o.sent)) {
			if it := o.sent[name]; o.design.index(name) < 0 && it.driver.connects == connects {
				all = append(all, it)
			}
		}
	}
	return all
}

// resourceID returns the id of an item's resource.
func (o *owner) resourceID(it item) string {
	s := o.site
	if o.way.manifests {
		return s.derivedGroup() + "/providers/" + cmp.Or(it.driver.bundled, typeThing) + "/" + it.name
	}
	return s.id(it.driver.resource(use{it, o.design, s}).resourceType, it.name)
}

// derivedGroup returns the id of the group that the controller creates for the site's Recipes.
func (s *site) derivedGroup() string {
	return groupID(core.ImplicitGroup(s.cluster, path.Base(s.environment), s.name))
}

func (r *run) sendResources(o *owner) outcome {
	for _, it := range o.design.items {
		u := use{it, o.design, o.site}
		declared := it.driver.resource(u)
		body := object{"tags": u.tags(), "properties": declared.properties}
		query := "?api-version=" + declared.apiVersion + when(o.forces, "&forceConflicts=true")
		if out := r.write(o.site.user, http.MethodPut, o.resourceID(it)+query, body); out.state != succeeded {
			return out
		}
	}
	return r.deleteDropped(o, func(it item) outcome {
		version := it.driver.resource(use{it, o.design, o.site}).apiVersion
		return r.write(o.site.user, http.MethodDelete, o.resourceID(it)+"?api-version="+version, nil)
	})
}

// deleteDropped deletes the resources that have left the design of an owner without a stack.
func (r *run) deleteDropped(o *owner, remove func(item) outcome) outcome {
	for _, it := range o.dropped() {
		if it.driver.resource != nil && !o.design.detach {
			if out := remove(it); out.state != succeeded {
				return out
			}
		}
	}
	return outcome{state: succeeded}
}

// siteFlags returns the flags with which the manual chooses an environment. Environments of the same name need their groups.
func (r *run) siteFlags(s *site) []string {
	if r.tenants {
		return []string{"-e", s.environment, "-g", s.name}
	}
	return []string{"-e", s.name}
}

// templateFlags writes the owner's files, and returns the path of its template and the flags for it.
func (r *run) templateFlags(o *owner) (string, []string) {
	folder := o.site.name + "/" + o.name + "/"
	r.writeFiles(folder, o.template())
	flags := append(r.siteFlags(o.site), "-p", "token="+o.site.token())
	if o.forces {
		flags = append(flags, "--force-conflicts")
	}
	return folder + o.name + ".bicep", flags
}

func (r *run) deployCommand(o *owner) []string {
	file, flags := r.templateFlags(o)
	return append([]string{"deploy", file}, flags...)
}

func (r *run) sendDeployment(o *owner) outcome {
	if len(o.design.items) > 0 {
		if out := r.radial(o.site.user, r.deployCommand(o)...).outcome(); out.state != succeeded {
			return out
		}
	}
	return r.deleteDropped(o, func(it item) outcome {
		return r.radial(o.site.user, "resource", "delete", o.resourceID(it), "--yes").deletion()
	})
}

func (o *owner) unmanageFlags() []string {
	if o.design.detach {
		return []string{"--action-on-unmanage", "detach"}
	}
	return []string{"--action-on-unmanage", "delete"}
}

func (r *run) stackCommand(o *owner, verb string) []string {
	file, flags := r.templateFlags(o)
	return slices.Concat([]string{"stack", verb, o.name, "-f", file}, flags, o.unmanageFlags())
}

func (r *run) sendStack(o *owner) outcome {
	if len(o.design.items) == 0 {
		command := slices.Concat([]string{"stack", "delete", o.name, "--yes"}, r.siteFlags(o.site), o.unmanageFlags())
		return r.radial(o.site.user, command...).deletion()
	}
	return r.radial(o.site.user, r.stackCommand(o, "apply")...).outcome()
}
