package deploy

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/azureid"
	"github.com/radial-project/radial/internal/engine/extensionid"
)

// Error codes of failed deployments.
const (
	// CodeFailed means that resources failed to deploy. Details has one error for each.
	CodeFailed core.Code = "DeploymentFailed"
	// CodeDeleteFailed means that an output could not be deleted.
	CodeDeleteFailed core.Code = "DeletionFailed"
	// codeAssertion means that an assertion in the template is false.
	codeAssertion core.Code = "AssertionFailed"
)

// defaultParallel is the default number of resources created or deleted concurrently.
const defaultParallel = 16

// outputsError marks a failure in the template's outputs or assertions, after all resources were deployed.
type outputsError struct{ error }

func (e *outputsError) Unwrap() error { return e.error }

// IsOutputsError reports whether a deployment created all its resources but failed in its outputs or
// assertions.
func IsOutputsError(err error) bool {
	var o *outputsError
	return errors.As(err, &o)
}

// summaryError wraps its causes without including them in its message.
type summaryError struct {
	text  string
	cause error
}

func (j *summaryError) Error() string { return j.text }
func (j *summaryError) Unwrap() error { return j.cause }

// failures collects the errors of several resources.
type failures struct {
	details []core.Error
	causes  []error
}

func (f *failures) add(target, prefix string, err error) {
	e := *core.AsError(err)
	if azureid.IsARMID(e.Target) {
		e.Info = append(slices.Clip(e.Info), core.ErrorInfo{Type: azureid.InfoResource, Info: map[string]any{"id": e.Target}})
	}
	e.Target, e.Message = target, prefix+e.Message
	f.details, f.causes = append(f.details, e), append(f.causes, err)
}

// summary returns one error for all failures. If there are several, their count precedes the message.
func (f *failures) summary(code core.Code, total int, what, message string) error {
	if len(f.details) > 1 {
		message = fmt.Sprintf("%d of %d %s; the first: %s", len(f.details), total, what, message)
	}
	return core.Errorf(code, "%w", &summaryError{message, errors.Join(f.causes...)}).WithDetails(f.details...)
}

// failure returns the result of [failureOf] for a deployment and those nested in it.
func (f *frame) failure() error { return failureOf(f.allItems()) }

// failureOf returns an error that reports each failed item once, or nil if none failed.
func failureOf(items []*item) error {
	var failed failures
	var skipped []string
	for _, it := range items {
		if it.notRun {
			skipped = append(skipped, it.name())
		} else if it.err != nil && !errors.Is(it.err, errChildFailed) && !errors.Is(it.err, errWaiting) {
			failed.add(it.name(), it.producer.subject()+": ", it.err)
		}
	}
	if len(failed.details) == 0 {
		return nil
	}
	message := failed.details[0].Message
	if len(skipped) > 0 {
		message += "; skipped as a result: " + strings.Join(skipped, ", ")
	}
	return failed.summary(CodeFailed, len(items), "resources failed", message)
}

// subject implements [producer]. It says where the resource is declared, unless its error has a position in that file.
func (n *node) subject() string {
	subject := "resource " + n.title()
	if n.res.Deployment {
		subject = "deployment " + n.title()
	}
	at := n.res.Source()
	if file, _, _ := strings.Cut(at, ":"); at == "" || strings.Contains(n.err.Error(), file+":") {
		return subject
	}
	return at + ": " + subject
}

// result builds the run's result and final error.
func (r *run) result(ctx context.Context, err error) (*Result, error) {
	res := &Result{States: r.states(), Warnings: r.warnings, Deployments: r.nested, Deleted: r.deleted, Left: r.left}
	res.Secrets, res.Kept = r.targets.used, r.kept()
	slices.Sort(res.Warnings)
	slices.SortFunc(res.Deployments, func(a, b Nested) int { return cmp.Compare(a.Path, b.Path) })
	items := r.items()
	for _, it := range items {
		if !it.representsEntry() {
			continue
		}
		res.Journal = append(res.Journal, it.entry.current())
		if (it.created || slices.ContainsFunc(it.entry.turns, func(other *item) bool { return other.created })) &&
			(it.entry.out.Managed || r.req.Owner.IsZero()) {
			res.Resources = append(res.Resources, it.affected())
		}
	}
	sortAffected(res.Resources)
	switch {
	case err == nil:
	case ctx.Err() != nil:
		err = fmt.Errorf("the deployment was stopped: %w", context.Cause(ctx))
	case errors.Is(err, errWaiting):
		res.Waiting, err = true, nil
	case errors.Is(err, errChildFailed):
		err = failureOf(items)
	case IsOutputsError(err):
		err = &outputsError{redact.From(ctx).Error(err)}
	default:
		err = redact.From(ctx).Error(err)
	}
	if err == nil && r.root != nil {
		res.Outputs = r.root.outputs
	}
	return res, err
}

// sortAffected sorts list by ID and then by scope.
func sortAffected(list []Affected) { slices.SortFunc(list, compareIDs) }

func compareIDs(a, b Affected) int {
	if a.ID != b.ID {
		return strings.Compare(a.ID, b.ID)
	}
	return strings.Compare(scopeKey(a), scopeKey(b))
}

func scopeKey(a Affected) string {
	if a.Scope == nil {
		return ""
	}
	return a.Scope.Key()
}

// affected describes a deployed item, including its identity and dependencies.
func (it *item) affected() Affected {
	a := it.describeRecorded()
	h := it.entry.handle
	a.Identifiers = h.Ref.Identifiers
	if it.provider != "" {
		a.Identity = &Identity{ConfigID: h.Ref.ConfigID, UID: h.Ref.UID}
		a.Scope = toResultScope(h.Scope)
	}
	for _, m := range it.dependencies() {
		if m.created {
			a.DependsOn = append(a.DependsOn, m.describeRecorded().Key())
		}
	}
	slices.Sort(a.DependsOn)
	a.DependsOn = slices.Compact(a.DependsOn)
	return a
}

// describeRecorded is like describePlanned but uses the graph ID from the journal entry, which some extensions
// only assign on creation.
func (it *item) describeRecorded() Affected {
	a := it.describePlanned()
	if it.entry == nil {
		return a
	}
	if a.Output = it.entry.handle.Ref.ID.String(); a.Output == "" {
		a.Output = it.entry.out.ID.String()
	}
	return a
}

// describePlanned describes the resource using only information from planning and binding.
func (it *item) describePlanned() Affected {
	a := Affected{ID: it.publicID, Type: it.declared.Type, APIVersion: it.declared.APIVersion, Symbol: it.name()}
	if it.provider != "" {
		a.ID, a.Extension, a.Version = it.id.String(), it.provider, it.version
		if it.dest != nil {
			scope, config := it.dest.snapshot()
			a.Scope = toResultScope(scope)
			if len(config) > 0 {
				a.Config = config
			}
		}
		a.Output = it.ref.ID.String()
		a.Identifiers = it.ref.Identifiers
	}
	return a
}

// identifiersOf extracts the identifying properties from an extension ID.
func identifiersOf(id extensionid.ID) json.RawMessage {
	if strings.EqualFold(id.Provider, providerKubernetes) {
		meta := map[string]string{"name": id.Get(extensionid.KeyName)}
		if ns := id.Get(extensionid.KeyNamespace); ns != "" {
			meta["namespace"] = ns
		}
		return mustJSON(map[string]any{"metadata": meta})
	}
	full := map[string]any{}
	for _, p := range id.Parts {
		path, ok := strings.CutPrefix(p.Key, "properties.")
		if !ok {
			continue
		}
		at := full
		names := strings.Split(path, ".")
		for _, name := range names[:len(names)-1] {
			next, ok := at[name].(map[string]any)
			if !ok {
				next = map[string]any{}
				at[name] = next
			}
			at = next
		}
		at[names[len(names)-1]] = p.Value
	}
	return mustJSON(full)
}
