package promises

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/testenv/gitopstest"
	"github.com/radial-project/radial/test/promises/oracle"
)

const requestedAt = "reconcile.fluxcd.io/requestedAt"

// watched is an object for which the controller reports.
type watched struct {
	Metadata struct {
		Generation        int
		DeletionTimestamp string
		Annotations       map[string]string
	}
	Spec struct {
		Paused         bool
		DeletionPolicy string
	}
	Status struct {
		ObservedGeneration                                   int
		Conditions                                           []condition
		Stack, LastAttemptedRevision, LastHandledReconcileAt string
		Phrase                                               string
	}
}

type condition struct{ Type, Status, Reason, Message string }

// answer returns what the conditions say about the current spec. It has no state while the controller has not finished.
func (r *run) answer(s *site, w *watched) outcome {
	i := slices.IndexFunc(w.Status.Conditions, func(c condition) bool { return c.Type == "Ready" })
	if i < 0 || w.Status.ObservedGeneration != w.Metadata.Generation {
		return outcome{message: "the controller has not seen it"}
	}
	ready := w.Status.Conditions[i]
	out := outcome{message: ready.Reason + ": " + ready.Message}
	switch ready.Reason {
	case "Provisioning", "Deleting", "ServerUnavailable", "SourceNotFound", "SourceNotReady", "WaitingForHandover":
	case "Ready":
		if w.Metadata.DeletionTimestamp == "" {
			out.state = succeeded
		}
	case "WaitingForApproval":
		if r.awaitsApproval(s, toJSON(w.Status.Conditions)) {
			out.state = waiting
		}
	case "PlanRejected":
		if r.rejecting {
			out.state = failed
		}
	default:
		retried := r.place.Verb == "cancel" && strings.Contains(strings.ToLower(out.message), "canceled")
		if !retried && !r.namesEndedHold(s, out.message) {
			out.state = failed
		}
	}
	return out
}

// await polls until there is an answer.
func (r *run) await(what string, poll func() outcome) (out outcome) {
	if r.hasty {
		return out
	}

	r.eventually(what, func() string {
		if out = poll(); out.state == "" {
			return "it says " + out.message
		}
		return ""
	})
	r.note("%s: %s", out.state, out.message)
	return out
}

func (u use) recipeManifest(retries int) object {
	parameters := u.thingProperties()
	maps.Copy(parameters, u.recipeParameters())
	parameters["attempt"] = retries // A new value makes the controller retry at once.
	spec := object{"type": typeThing, "environment": u.site.environment, "recipe": u.driver.name, "parameters": parameters}
	if u.driver.bundled != "" {
		parameters = u.serverParameters()
		parameters["size"] = u.size()
		spec = object{"type": u.driver.bundled, "environment": u.site.environment, "parameters": parameters}
	}
	if u.has("retain") {
		spec["deletionPolicy"] = "Retain"
	}
	renames := u.site.renames[u.name]
	if renames > 0 {
		spec["continues"] = recipeName(u.name, renames-1)
	}
	return object{"apiVersion": "radapp.io/v1alpha3", "kind": "Recipe", "metadata": object{"name": recipeName(u.name, renames)}, "spec": spec}
}

func (it item) collection() string {
	if it.driver.manifest != nil {
		return "deployments"
	}
	return "recipes"
}

func (o *owner) manifests() (all []any) {
	for _, it := range o.design.items {
		if u := (use{it, o.design, o.site}); it.driver.manifest != nil {
			all = append(all, it.driver.manifest(u))
		} else {
			all = append(all, u.recipeManifest(o.retries))
		}
	}
	return all
}

// sendManifests applies Recipes and workloads and deletes the former ones without waiting in between, as the release of a chart does.
func (r *run) sendManifests(o *owner) outcome {
	for _, it := range o.design.items {
		if it.driver.manifest == nil {
			r.takeBackDeletion(o, it.collection(), o.objectName(it), it)
		}
	}
	r.declare(o.site, o.manifests()...)
	for _, it := range o.dropped() {
		r.kubectl(o.site, "delete", it.collection(), o.objectName(it), "--wait=false", "--ignore-not-found")
	}
	return r.await("the Recipes and workloads", func() outcome {
		worst := outcome{state: succeeded}
		for _, it := range slices.Concat(o.design.items, o.dropped()) {
			w, declared := r.watch(o.site, it.collection(), o.objectName(it)), o.design.index(it.name) >= 0
			if w == nil { // A later Recipe of the item has no predecessor.
				delete(o.site.renames, it.name)
			}

			var out outcome
			switch {
			case w == nil && declared: // It was applied while it was being deleted.
				r.declare(o.site, o.manifests()...)
			case w == nil && it.driver.manifest == nil:
				out = r.deletionAnswer(o, it, worst)
			case w == nil, it.driver.manifest != nil && worst.state != succeeded:
				continue
			case it.driver.manifest != nil:
				out = r.workloadAnswer(o, it, w)
			default:
				out = r.answer(o.site, w)
			}
			if out.state == "" {
				return out
			}
			if out.state == failed || worst.state == succeeded {
				worst = out
			}
		}
		return worst
	})
}

// deletionAnswer says what has become of the resource of a Recipe that is gone. Where data is kept, it waits for its users, and then for
// its plan. rest is the outcome of the request so far, without which the users stay.
func (r *run) deletionAnswer(o *owner, it item, rest outcome) outcome {
	var stored struct{ Tags map[string]string }
	r.read(o.resourceID(it)+when(it.driver.bundled != "", "?api-version="+coreAPIVersion), &stored)
	if stored.Tags["radapp.io/pending-deletion"] == "" {
		return outcome{state: succeeded}
	}

	if stored.Tags["radapp.io/used-by"] != "" && rest.state != succeeded {
		return rest
	}

	out := outcome{message: "its deletion is pending"}
	type finding struct {
		Subject struct{ ID string }
		Plan    string
	}
	for _, pending := range about[finding](r, o.site, systemPath+"/findings?source=pendingDeletions") {
		if !strings.EqualFold(pending.Subject.ID, o.resourceID(it)) || pending.Plan == "" {
			continue
		}
		var deciding struct{ State string }
		r.read(systemPath+"/plans/"+pending.Plan, &deciding)
		switch {
		case deciding.State == "WaitingForApproval" && r.awaitsApproval(o.site, pending.Plan):
			out.state = waiting
		case deciding.State == "Rejected" && r.rejecting:
			out.state = failed
		}
	}
	return out
}

// awaitReplacements waits for the last step of a staged replacement, because a Recipe is Ready before its replaced objects are deleted.
// It does not wait for a deletion that the Recipe reports as failed or as subject to a plan.
func (r *run) awaitReplacements(o *owner) {
	if !o.way.manifests {
		return
	}
	for _, it := range o.design.items {
		if it.driver.manifest != nil {
			continue
		}
		r.poll(func() string { // If the patience runs out, checkSuccess reports what remains.
			var stored struct {
				Properties struct {
					Status struct{ ReplacedOutputs []string }
				}
			}
			r.read(o.resourceID(it)+when(it.driver.bundled != "", "?api-version="+coreAPIVersion), &stored)
			if len(stored.Properties.Status.ReplacedOutputs) == 0 {
				return ""
			}
			w := r.watch(o.site, it.collection(), o.objectName(it))
			stopped := w == nil || slices.ContainsFunc(w.Status.Conditions, func(c condition) bool {
				return c.Type == "Replacing" && c.Reason != "WaitingForRollout"
			})
			return when(!stopped, "a replaced object remains")
		})
	}
}

// takeBackDeletion prepares to declare an object again whose deletion waits for approval or was rejected. Kubernetes cannot undo a
// deletion, so the person follows the advice to let the object go without its items. Where data is kept, a Recipe needs no such step.
func (r *run) takeBackDeletion(o *owner, collection, name string, items ...item) {
	w := r.watch(o.site, collection, name)
	if w == nil || w.Metadata.DeletionTimestamp == "" {
		return
	}
	retains := w.Spec.DeletionPolicy == "Retain" || o.site.retain
	if !retains && !strings.Contains(toJSON(w.Status.Conditions), "set spec.deletionPolicy to Retain") {
		return
	}
	if collection == "recipes" && !o.site.optedOut && !retains {
		r.end(oracle.Violation{Promise: oracle.Recovery, Subject: "Recipe/" + name, Text: "needs a patch before the edit can be undone"})
	}

	for _, it := range items {
		o.site.remains[it.name] = map[bool]oracle.Exception{true: oracle.Detached, false: oracle.Retained}[o.way.stacked]
	}
	r.kubectl(o.site, "patch", collection, name, "--type=merge", "-p", `{"spec": {"deletionPolicy": "Retain"}}`)
	defer func(approving bool) { r.approving = approving }(r.approving)
	r.approving = true // An environment can demand approval even of a deletion that keeps everything.
	r.awaitRemoval(o.site, collection, name)
}

func (r *run) awaitRemoval(s *site, collection, name string) {
	r.await("a deletion that keeps everything", func() outcome {
		if w := r.watch(s, collection, name); w != nil {
			return outcome{message: r.answer(s, w).message}
		}
		return outcome{state: succeeded}
	})
}

// workloadAnswer reads the conditions of an adopted workload from its annotation. That does not say which spec it describes,
// so Ready counts only once the rollout is released and the workload's resource has the item's image.
func (r *run) workloadAnswer(o *owner, it item, w *watched) outcome {
	s := o.site
	w.Status.Conditions, w.Status.ObservedGeneration = nil, w.Metadata.Generation
	_ = json.Unmarshal([]byte(w.Metadata.Annotations["radapp.io/status"]), &w.Status) // Without it, there is no answer.
	out := r.answer(s, w)
	var stored struct {
		Properties struct{ Container struct{ Image string } }
	}
	if out.state == succeeded {
		r.read(s.derivedGroup()+"/providers/"+typeContainer+"/"+it.name, &stored)
	}
	rejected := r.rejecting && strings.HasPrefix(out.message, "PlanRejected")
	outdated := w.Spec.Paused || stored.Properties.Container.Image != use{item: it}.image()
	source, _ := o.design.source(it)
	held := strings.Contains(out.message, "to the empty database "+source.name+",")
	if (out.state == failed && !rejected && !held) || (out.state == succeeded && outdated) {
		out.state = ""
	}
	return out
}

// templateName returns the name of the owner's DeploymentTemplate. One that a configuration lists has the name of its file.
func (o *owner) templateName() string { return o.name + when(o.way.name == "config", ".bicep") }

func (r *run) templateStack(o *owner) []string {
	return []string{r.watch(o.site, "deploymenttemplates", o.templateName()).Status.Stack}
}

func (r *run) sendInline(o *owner) outcome {
	if len(o.design.items) == 0 {
		return r.deleteTemplate(o)
	}
	file, _ := r.templateFlags(o)
	return r.applyTemplate(o, object{"template": r.must(r.radial(o.site.user, "bicep", "build", file, "--stdout"))})
}

func (r *run) sendGit(o *owner) outcome {
	if len(o.design.items) == 0 {
		return r.deleteTemplate(o)
	}
	files := o.template()
	if o.truncated {
		files[o.name+".bicep"] = ""
	}
	r.setPolicy(o) // The controller acts on a commit at once.
	r.commit(o, files)
	return r.applyTemplate(o, object{"sourceRef": object{"kind": "GitRepository", "name": o.name}, "path": o.name + ".bicep"})
}

// sendConfig lists the template in radius-gitops-config.yaml, from which the controller creates the DeploymentTemplate.
func (r *run) sendConfig(o *owner) outcome {
	files, s := o.template(), o.site
	files[o.name+".bicepparam"] = fmt.Sprintf("using '%s.bicep'\nparam token = '%s'\n", o.name, s.token()) +
		when(!o.design.implicit, "param environment = '"+s.environment+"'\n")
	config := fmt.Sprintf("config:\n  - {name: %s.bicep, params: %[1]s.bicepparam, namespace: %s, resourceGroup: %[2]s}\n", o.name, s.name)
	switch {
	case o.truncated:
		config = "config:\n"
	case len(o.design.items) == 0:
		config = "config: []\n"
	}
	files["radius-gitops-config.yaml"] = config
	if o.retries > 0 {
		files["retries"] = strconv.Itoa(o.retries)
	}
	r.setPolicy(o)
	r.commit(o, files)
	return r.awaitTemplate(o, "")
}

func (o *owner) deletionPolicy() string {
	if o.design.detach {
		return "Retain"
	}
	return "Delete"
}

// setPolicy sets the deletion policy of the owner's DeploymentTemplate, if that exists.
func (r *run) setPolicy(o *owner) {
	if r.watch(o.site, "deploymenttemplates", o.templateName()) != nil && (o.design.detach || o.detaches) {
		o.detaches = o.design.detach
		r.kubectl(o.site, "patch", "deploymenttemplate", o.templateName(), "--type=merge",
			"-p", toJSON(object{"spec": object{"deletionPolicy": o.deletionPolicy()}}))
	}
}

func (r *run) deleteTemplate(o *owner) outcome {
	r.setPolicy(o)
	r.kubectl(o.site, "delete", "deploymenttemplate", o.name, "--wait=false", "--ignore-not-found")
	return r.awaitTemplate(o, "")
}

func (r *run) applyTemplate(o *owner, spec object) outcome {
	r.takeBackDeletion(o, "deploymenttemplates", o.name, slices.Collect(maps.Values(o.sent))...)
	spec["parametersFrom"], spec["deletionPolicy"] = []any{object{"secretName": "input"}}, o.deletionPolicy()
	if !o.design.implicit {
		spec["parameters"] = object{"environment": o.site.environment}
	}
	request := strconv.Itoa(o.requests)
	o.detaches = o.design.detach
	r.declare(o.site, object{
		"apiVersion": "radapp.io/v1alpha3", "kind": "DeploymentTemplate", "spec": spec,
		"metadata": object{"name": o.name, "annotations": object{requestedAt: request}},
	})
	return r.awaitTemplate(o, request)
}

// awaitTemplate waits until the DeploymentTemplate has answered the last commit and the request, if any, or is gone if it should be.
func (r *run) awaitTemplate(o *owner, request string) outcome {
	deleting := len(o.design.items) == 0
	return r.await("the DeploymentTemplate", func() outcome {
		w := r.watch(o.site, "deploymenttemplates", o.templateName())
		switch {
		case w == nil && (deleting || o.truncated):
			return outcome{state: succeeded}
		case w == nil:
			return outcome{message: "that it does not exist"}
		}
		out := r.answer(o.site, w)
		switch {
		case deleting && w.Status.Phrase == "Deleting" && w.Status.LastAttemptedRevision == o.revision: // It has lost its entry.
		case w.Metadata.DeletionTimestamp != "" && (deleting || o.truncated || out.state == waiting):
		case o.truncated && strings.HasPrefix(out.message, "InvalidConfig"):
		case deleting && out.state != waiting, w.Metadata.DeletionTimestamp != "",
			o.way.fromGit && w.Status.LastAttemptedRevision != o.revision, request != "" && w.Status.LastHandledReconcileAt != request:
			out.state = ""
		}
		return out
	})
}

// commit publishes a revision of the owner's GitRepository, as Flux's source-controller does.
func (r *run) commit(o *owner, files map[string]string) {
	archive, err := gitopstest.Archive(files)
	r.check(err)
	sum := fmt.Sprintf("%x", sha256.Sum256(archive))
	if revision := "main@sha1:" + sum[:40]; revision != o.revision {
		o.revision = revision
		r.writeFiles(o.site.name+"/"+o.name+"/", files)
		r.record("git -C %s/%s commit --all && git -C %[1]s/%[2]s push # Flux then does this:", o.site.name, o.name)
		r.check(os.WriteFile(filepath.Join(r.artifacts, sum), archive, 0o600))
		r.apply(o.site, object{
			"apiVersion": "source.toolkit.fluxcd.io/v1", "kind": "GitRepository",
			"metadata": object{"name": o.name, "labels": object{oracle.UserLabel: "true"}},
			"status":   object{"artifact": object{"url": r.artifactURL + "/" + sum, "revision": revision, "digest": "sha256:" + sum}},
		})
	}
}
