package stack

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/template"
)

// Mode says what others may not do to managed resources.
type Mode = arm.DenyMode

// The modes; "" is none.
const (
	DenyNone           Mode = "none"
	DenyDelete         Mode = "denyDelete"
	DenyWriteAndDelete Mode = "denyWriteAndDelete"
)

// Bounds of deny settings.
const (
	maxPrincipals = 5
	maxActions    = 200
)

// DenySettings are what others may not do to managed resources.
type DenySettings arm.DenySettings

// denies reports whether anything is denied.
func (d DenySettings) denies() bool { return d.Mode != "" && d.Mode != DenyNone }

// Check refuses settings that cannot be meant.
func (d DenySettings) Check() error {
	switch d.Mode {
	case "", DenyNone, DenyDelete, DenyWriteAndDelete:
	default:
		return core.Errorf(core.CodeInvalidContent, "denySettings.mode is %q: it is one of %s, %s and %s", d.Mode,
			DenyNone, DenyDelete, DenyWriteAndDelete).WithTarget("denySettings.mode")
	}
	if len(d.Principals) > maxPrincipals {
		return core.Errorf(core.CodeInvalidContent, "denySettings.excludedPrincipals has %d entries: at most %d are allowed",
			len(d.Principals), maxPrincipals).WithTarget("denySettings.excludedPrincipals")
	}
	if len(d.Actions) > maxActions {
		return core.Errorf(core.CodeInvalidContent, "denySettings.excludedActions has %d entries: at most %d are allowed",
			len(d.Actions), maxActions).WithTarget("denySettings.excludedActions")
	}
	for _, a := range d.Actions {
		if _, err := parseAction(a); err != nil {
			return err
		}
	}
	return nil
}

// excluded is one entry of excludedActions.
type excluded struct{ group, kind, operation string }

func parseAction(text string) (excluded, error) {
	parts := strings.Split(text, "/")
	if len(parts) == 3 {
		e := excluded{parts[0], parts[1], strings.ToLower(parts[2])}
		if e.group != "" && e.kind != "" && (e.operation == "*" || e.operation == "write" || e.operation == "delete") {
			return e, nil
		}
	}
	return excluded{}, core.Errorf(core.CodeInvalidContent, "denySettings.excludedActions has %q: "+
		"an action is <group>/<Kind>/<write or delete>, such as apps/Deployment/write; each part may be *", text).
		WithTarget("denySettings.excludedActions")
}

// cel is the condition under which the action is allowed.
func (e excluded) cel() string {
	conditions := []string{}
	if e.group != "*" {
		group := e.group
		if strings.EqualFold(group, "core") {
			group = ""
		}
		conditions = append(conditions, "request.kind.group == "+quote(group))
	}
	if e.kind != "*" {
		conditions = append(conditions, "request.kind.kind == "+quote(e.kind))
	}
	switch e.operation {
	case "write":
		conditions = append(conditions, `request.operation == "UPDATE"`)
	case "delete":
		conditions = append(conditions, `request.operation == "DELETE"`)
	}
	if len(conditions) == 0 {
		return "true"
	}
	return strings.Join(conditions, " && ")
}

// allowedCEL is the condition under which any excluded action applies, or "" if there
// are none. It is one expression, because a policy has at most 64 match conditions.
func (d DenySettings) allowedCEL() (string, error) {
	terms := make([]string, len(d.Actions))
	for i, a := range d.Actions {
		e, err := parseAction(a)
		if err != nil {
			return "", err
		}
		terms[i] = e.cel()
	}
	return strings.Join(terms, " || "), nil
}

// quote writes a string or a list of strings as a CEL literal, which looks like JSON.
func quote[T string | []string](v T) string {
	b, _ := json.Marshal(v)
	return string(b)
}

// What always may: the controllers of Kubernetes itself. Without them an object
// that is being deleted could not come to its end (finalizers, the garbage
// collector, namespaces), and a Deployment not be rolled out.
const systemMay = `"system:serviceaccounts:kube-system" in request.userInfo.groups || "system:nodes" in request.userInfo.groups || ` +
	`request.userInfo.username in ["system:apiserver", "system:kube-controller-manager", "system:kube-scheduler"]`

// isController recognises Radial's controller in whatever namespace it is installed.
// Anybody can give an account that name, so it must also hold the controller's
// cluster-wide grant.
const isController = `request.userInfo.username.matches("^system:serviceaccount:[^:]+:radial-controller$") && ` +
	`authorizer.group("radapp.io").resource("recipes").subresource("status").check("patch").allowed()`

const (
	typePolicy  = "admissionregistration.k8s.io/ValidatingAdmissionPolicy"
	typeBinding = "admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding"
	typeReview  = "authentication.k8s.io/SelfSubjectReview"
	// ownerLabel is the label by which targets mark what is made for an owner.
	ownerLabel = radapp.AnnotationOwner
)

// OwnerLabelValue is the value of the label on what is made for an owner; it is
// the one that the Kubernetes extension stamps.
func OwnerLabelValue(id core.ID) string {
	sum := sha256.Sum256([]byte(id.Key()))
	return hex.EncodeToString(sum[:16])
}

// What follows a stack's policy's name in those of its further ones.
const (
	namespacesSuffix   = "-namespaces"
	subresourcesSuffix = "-subresources"
)

// policyName is the name of a stack's policy in every cluster.
func policyName(id core.ID) string { return "radial-stack-" + OwnerLabelValue(id) }

// policies makes the template of a stack's admission policies for clusters, each
// given by one resource in it. Who Radial itself is there, the template asks the
// cluster: the way in may be another one the next time.
func policies(id core.ID, d DenySettings, clusters []cluster) ([]byte, error) {
	allowed, err := d.allowedCEL()
	if err != nil {
		return nil, err
	}
	doc := newDocument()
	samples := make([]Managed, len(clusters))
	for i, c := range clusters {
		samples[i] = c.sample
	}
	aliases := doc.imports(samples)
	for i, c := range clusters {
		alias, n := aliases[importKey(c.sample.Affected)], fmt.Sprint(i+1)
		doc.Resources["me"+n] = item{
			Import: alias, Existing: true, Type: typeReview + "@v1", Body: map[string]any{"metadata": metadata{"radial"}},
		}
		for suffix, p := range c.policies(id, d, d.exemptions("me"+n), allowed) {
			doc.policy(alias, n+suffix, p)
		}
	}
	return encode(doc)
}

// exemptions returns the conditions that exclude the users whom no policy restricts.
// self is the symbol of the resource that reads Radial's own user name.
func (d DenySettings) exemptions(self string) []condition {
	conditions := []condition{
		// The template's string() of an array is JSON, and thus a CEL list.
		{"not-radial", "[concat('!(request.userInfo.username in ', string(createArray(reference('" + self +
			"').status.userInfo.username)), ')')]"},
		{"not-the-cluster", "!(" + systemMay + ")"},
		{"not-the-controller", "!(" + isController + ")"},
	}
	if len(d.Principals) > 0 {
		const excluded = "!(request.userInfo.username in %[1]s || request.userInfo.groups.exists(g, g in %[1]s))"
		conditions = append(conditions, condition{"not-excluded", fmt.Sprintf(excluded, quote(d.Principals))})
	}
	return conditions
}

// policies returns the policies of one cluster by the suffix of their symbols in the template.
func (c cluster) policies(id core.ID, d DenySettings, exemptions []condition, allowed string) map[string]policy {
	denial := func(suffix, message string, m match, conditions ...condition) policy {
		return policy{metadata{policyName(id) + suffix}, policySpec{
			Failure: "Fail", Match: m, Conditions: slices.Concat(exemptions, conditions), Validations: []validation{{"false", message}},
		}}
	}
	operations, what := []string{"DELETE"}, "deletions"
	if d.Mode == DenyWriteAndDelete {
		operations, what = []string{"UPDATE", "DELETE"}, "changes and deletions"
	}
	// An object that is being deleted must be able to lose its finalizers.
	conditions := []condition{{"not-ending", `request.operation == "DELETE" || !has(oldObject.metadata.deletionTimestamp)`}}
	if allowed != "" {
		conditions = append(conditions, condition{"not-allowed", "!(" + allowed + ")"})
	}
	message := fmt.Sprintf("this object is managed by the stack %s (%s), whose deny settings (%s) refuse %s by others: "+
		"change it through the stack, or let its excludedPrincipals have you", id.Name(), id, d.Mode, what)
	objects := match{
		Selector: &selector{map[string]string{ownerLabel: OwnerLabelValue(id)}},
		// These two subresources carry the whole Pod with its label. Status is left to controllers.
		Rules: []rule{{[]string{"*"}, []string{"*"}, operations, []string{"*", "pods/ephemeralcontainers", "pods/resize"}, "*"}},
	}
	all := map[string]policy{"": denial("", message, objects, conditions...)}
	if c.hasSubresources() {
		all["s"] = denial(subresourcesSuffix, message, match{Rules: c.subresourceRules()}, condition{"of-managed", c.subresourceOf()})
	}
	if len(c.namespaces) > 0 { // The objects of a deleted namespace are removed by controllers, which are exempt.
		message := fmt.Sprintf("this namespace holds objects of the stack %s (%s), whose deny settings (%s) refuse deletions by others: "+
			"delete the stack first", id.Name(), id, d.Mode)
		namespaces := match{Rules: []rule{{[]string{""}, []string{"*"}, []string{"DELETE"}, []string{"namespaces"}, "*"}}}
		all["n"] = denial(namespacesSuffix, message, namespaces, condition{"holds-managed", "request.name in " + quote(c.namespaces)})
	}
	return all
}

// cluster is one in which resources are managed: one of them, which leads there,
// and the namespaces that they are in.
type cluster struct {
	sample     Managed
	namespaces []string
	subresources
}

// clustersOf finds the clusters of resources, each once however many scopes lead
// there, in the order of their marks, with what deny settings need of them.
func clustersOf(list []Managed, d DenySettings) []cluster {
	found := map[string]*cluster{}
	for _, m := range list {
		if m.Scope == nil || !strings.EqualFold(m.Extension, kubernetes) {
			continue
		}
		key := cmp.Or(clusterID(m.Affected), scopeKey(m.Affected))
		c := found[key]
		if c == nil {
			c = &cluster{sample: m}
			found[key] = c
		}
		// A user's own API server can claim to be any cluster, so what it reports is
		// never written into a policy with the server's credentials.
		if strings.EqualFold(m.Scope.Type, template.ScopeUserOwned) {
			c.sample = m
		}
		if ns, _ := objectName(m); ns != "" && !slices.Contains(c.namespaces, ns) {
			c.namespaces = append(c.namespaces, ns)
		}
		c.add(m, d)
	}
	var out []cluster
	for _, key := range slices.Sorted(maps.Keys(found)) {
		c := *found[key]
		slices.Sort(c.namespaces)
		slices.Sort(c.scaled)
		slices.Sort(c.pods)
		out = append(out, c)
	}
	return out
}

// planned are the policies of clusters as they will be recorded, known before
// they are made: whoever deletes them later finds them by name and owner.
func planned(id core.ID, clusters []cluster) []Managed {
	var out []Managed
	for _, c := range clusters {
		names := []string{policyName(id)}
		if len(c.namespaces) > 0 {
			names = append(names, policyName(id)+namespacesSuffix)
		}
		if c.hasSubresources() {
			names = append(names, policyName(id)+subresourcesSuffix)
		}
		for _, name := range names {
			var before string
			for _, kind := range []string{typePolicy, typeBinding} {
				x := template.ExtensionID{
					Provider: kubernetes, Parts: []template.IDPart{{Key: template.KeyType, Value: kind}, {Key: template.KeyName, Value: name}},
				}
				m := Managed{Status: StatusManaged, Affected: deploy.Affected{
					Scope: c.sample.Scope, ID: x.String(), Extension: c.sample.Extension, Version: c.sample.Version,
					Config: c.sample.Config, Type: kind, APIVersion: "v1",
				}}
				if c.sample.Identity != nil && c.sample.Identity.ConfigID != "" {
					m.Identity = &deploy.Identity{ConfigID: c.sample.Identity.ConfigID}
				}
				if before != "" {
					m.DependsOn = []string{before}
				}
				before = m.Key()
				out = append(out, m)
			}
		}
	}
	sortManaged(out)
	return out
}

// deny makes the policies what the settings say, and deletes those of clusters in
// which nothing is managed any more.
func (r *run) deny(ctx context.Context, d DenySettings) (*core.Error, error) {
	r.next.Deny = d
	if !d.denies() {
		fault, err := r.undeny(ctx)
		r.denyStatus(nil)
		return fault, err
	}
	clusters := clustersOf(r.next.Resources, d)
	want := planned(r.next.ID, clusters)
	gone := setOf(want, ofManaged).missing(r.next.Policies)
	fault, err := r.applyPolicies(ctx, d, clusters, want, gone)
	if err != nil {
		return nil, err
	}
	r.denyStatus(fault)
	if len(gone) == 0 || fault != nil {
		return fault, nil
	}
	return r.deletePolicies(ctx, gone)
}

// applyPolicies records the policies and then makes them.
func (r *run) applyPolicies(ctx context.Context, d DenySettings, clusters []cluster, want, besides []Managed) (*core.Error, error) {
	r.next.Policies = append(slices.Clone(want), besides...)
	sortManaged(r.next.Policies)
	if err := r.save(ctx, StateDeny); err != nil {
		return nil, err
	}
	if len(clusters) == 0 {
		return nil, nil
	}
	r.phase(StateDeny, "applying the deny settings")
	text, err := policies(r.next.ID, d, mergeByScope(clusters))
	if err != nil {
		return nil, err
	}
	q, err := r.request(r.next.ID.Name()+"-deny", text)
	if err != nil {
		return nil, err
	}
	q.Run, q.Previous, q.Record = "", nil, nil
	res, err := r.o.PolicyEngine.Deploy(ctx, q)
	if stopped(ctx, err) {
		return nil, err
	}
	if res != nil {
		if err := r.recordPolicies(ctx, res.Resources); err != nil {
			return nil, err
		}
	}
	if err != nil {
		e := core.AsError(err)
		if causedBy(e, core.CodeForbidden) {
			// Nothing was made now; what no uid is known of never was.
			r.next.Policies = slices.DeleteFunc(r.next.Policies, func(m Managed) bool { return m.Identity == nil || m.Identity.UID == "" })
		}
		return core.Errorf(e.Code, "the deny settings could not be applied, so others may still change what the stack manages: %w", err).
			WithDetails(e.Details...), nil
	}
	return nil, nil
}

// renewPolicies makes policies of before let in who Radial is today, so that its
// own rules do not refuse it.
func (r *run) renewPolicies(ctx context.Context) *core.Error {
	if len(r.next.Policies) == 0 || !r.next.Deny.denies() {
		return nil
	}
	clusters := clustersOf(r.next.Resources, r.next.Deny)
	fault, err := r.applyPolicies(ctx, r.next.Deny, clusters, planned(r.next.ID, clusters), r.beyond(clusters))
	if err != nil {
		return core.AsError(err)
	}
	return fault
}

// beyond are the recorded policies that clusters do not have.
func (r *run) beyond(clusters []cluster) []Managed {
	return setOf(planned(r.next.ID, clusters), ofManaged).missing(r.next.Policies)
}

// undeny takes all policies away.
func (r *run) undeny(ctx context.Context) (*core.Error, error) {
	if len(r.next.Policies) == 0 {
		return nil, nil
	}
	r.phase(StateDeny, "taking the deny settings away")
	return r.deletePolicies(ctx, r.next.Policies)
}

// deletePolicies deletes policies; those that stay are kept, with the failure.
func (r *run) deletePolicies(ctx context.Context, gone []Managed) (*core.Error, error) {
	done, still, _, err := r.pass(ctx, r.o.PolicyEngine, gone, Delete, 0)
	// A short outage must not make a detaching run leave policies behind.
	for n := 1; err == nil && r.action == Detach && n < r.o.Passes && hopeful(still); n++ {
		if err = r.o.Pause(ctx, passBackoff.Delay(n-1)); err == nil {
			done, still, _, err = r.pass(ctx, r.o.PolicyEngine, gone, Delete, 0)
		}
	}
	if err != nil {
		return nil, err
	}
	abandoned, still := r.abandon(still)
	r.next.Policies = without(r.next.Policies, append(done, abandoned...))
	if len(still) == 0 {
		return nil, nil
	}
	return core.Errorf(CodeUnmanage, "the deny settings could not be taken away: %s: %w%s", still[0].ID, still[0].Error, detachAdvice(still)).
		WithTarget(still[0].ID), nil
}

// denyStatus says of each resource what is denied.
func (r *run) denyStatus(fault *core.Error) {
	for i, m := range r.next.Resources {
		status := string(r.next.Deny.Mode)
		switch {
		case !r.next.Deny.denies():
			status = string(DenyNone)
		case m.Scope == nil || !strings.EqualFold(m.Extension, kubernetes):
			status = "notSupported"
		case fault != nil:
			status = string(DenyNone)
		}
		r.next.Resources[i].DenyStatus = status
	}
}
