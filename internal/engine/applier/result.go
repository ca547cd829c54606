package applier

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// Error codes of failed deployments.
const (
	// CodeFailed means that resources failed to deploy. Details has one error for each.
	CodeFailed core.Code = "DeploymentFailed"
	// CodeDeleteFailed means that an output could not be deleted.
	CodeDeleteFailed core.Code = "DeletionFailed"
)

// OutputsError marks a failure in a source's outputs or assertions, after all resources were deployed.
type OutputsError struct{ Err error }

func (e *OutputsError) Error() string { return e.Err.Error() }
func (e *OutputsError) Unwrap() error { return e.Err }

// IsOutputsError reports whether a deployment created all its resources but failed in its outputs or
// assertions.
func IsOutputsError(err error) bool {
	var o *OutputsError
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
	cloud   extension.Cloud
	details []core.Error
	causes  []error
}

func (f *failures) add(target, prefix string, err error) {
	e := *core.AsError(err)
	e.Info = append(slices.Clip(e.Info), f.cloud.ErrorInfo(e.Target)...)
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

// FailureOf returns an error that reports each failed item once, or nil if none failed.
func (r *Run) FailureOf(items []*Item) error {
	failed := failures{cloud: r.cloud}
	var skipped []string
	for _, it := range items {
		if it.notRun {
			skipped = append(skipped, it.Name())
		} else if it.Err != nil && !errors.Is(it.Err, ErrChildFailed) && !errors.Is(it.Err, ErrWaiting) {
			failed.add(it.Name(), it.producer.Subject()+": ", it.Err)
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

// result builds the run's result and final error.
func (r *Run) result(ctx context.Context, err error) (*Result, error) {
	res := &Result{Warnings: r.warnings, Deleted: r.deleted, Left: r.left}
	res.Secrets, res.Kept = r.targets.used, r.kept()
	slices.Sort(res.Warnings)
	if !r.mode.Partial() {
		res.Journal, res.Resources = r.inventory()
	}

	switch {
	case err == nil:
	case ctx.Err() != nil:
		err = fmt.Errorf("the deployment was stopped: %w", context.Cause(ctx))
	case errors.Is(err, ErrWaiting):
		res.Waiting, err = true, nil
	case errors.Is(err, ErrChildFailed):
		err = r.FailureOf(r.source.Items())
	case IsOutputsError(err):
		err = &OutputsError{redact.From(ctx).Error(err)}
	default:
		err = redact.From(ctx).Error(err)
	}
	return res, err
}

// inventory returns the values of [Result].Journal and [Result].Resources.
func (r *Run) inventory() (journal []core.Output, resources []Affected) {
	for _, it := range r.source.Items() {
		if !it.representsEntry() {
			continue
		}
		journal = append(journal, it.entry.current())

		created := it.created || slices.ContainsFunc(it.entry.turns, func(other *Item) bool { return other.created })
		foreign := !it.entry.out.Managed && !r.req.Owner.IsZero()
		if created && !foreign {
			resources = append(resources, it.affected())
		}
	}

	sortAffected(resources)
	return journal, resources
}

// sortAffected sorts list by ID and then by scope.
func sortAffected(list []Affected) { slices.SortFunc(list, CompareIDs) }

// CompareIDs orders resources by ID and then by scope.
func CompareIDs(a, b Affected) int {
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
func (it *Item) affected() Affected {
	a := it.describeRecorded()
	h := it.entry.handle
	a.Identifiers = h.Ref.Identifiers
	if it.Provider != "" {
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
func (it *Item) describeRecorded() Affected {
	a := it.DescribePlanned()
	if it.entry == nil {
		return a
	}
	if a.Output = it.entry.handle.Ref.ID.String(); a.Output == "" {
		a.Output = it.entry.out.ID.String()
	}
	return a
}

// DescribePlanned describes the resource using only information from planning and binding.
func (it *Item) DescribePlanned() Affected {
	a := Affected{ID: it.PublicID, Type: it.Declared.Type, APIVersion: it.Declared.APIVersion, Symbol: it.Name()}
	if it.Provider != "" {
		a.ID = it.ID.String()
		a.Extension = it.Provider
		a.Version = it.Version
		if it.Dest != nil {
			scope, config := it.Dest.Snapshot()
			a.Scope = toResultScope(scope)
			if len(config) > 0 {
				a.Config = config
			}
		}
		a.Output = it.Ref.ID.String()
		a.Identifiers = it.Ref.Identifiers
	}
	return a
}

// identifiersOf extracts the identifying properties from an extension ID.
func identifiersOf(id extensionid.ID) json.RawMessage {
	if strings.EqualFold(id.Provider, ProviderKubernetes) {
		meta := map[string]string{"name": id.Get(extensionid.KeyName)}
		if ns := id.Get(extensionid.KeyNamespace); ns != "" {
			meta["namespace"] = ns
		}
		return jsonvalue.MustEncode(map[string]any{"metadata": meta})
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
	return jsonvalue.MustEncode(full)
}
