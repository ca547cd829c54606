package resource

// This file records what a write changes, for the history of operations. The history outlives the values that it records, so it
// hides more than a GET does: a password that was put into a variable by mistake must be gone when the variable is.

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// maxChanges limits the recorded fields of one write, and maxChangeBytes each of their paths and values. Properties with more than
// maxComparedBytes are not compared field by field, because that decodes them several times.
const maxChanges, maxChangeBytes, maxComparedBytes = 20, 300, 64 << 10

// freeTextFields are the fields that can hold any text. Below them, only what is known to be a setting is recorded.
var freeTextFields = []string{"env", "args", "command", "data", "value"}

func (w *write) recordChanges(ctx context.Context) error {
	if w.Write.Operation == nil {
		return nil
	}
	request := &w.Write.Operation.Request
	if w.Stored.ID.IsZero() {
		request.ChangeType = core.ChangeCreate
	} else {
		changes := w.p.changesBetween(ctx, w.Stored, w.Write.Resource)
		request.Changes, request.Omitted = changes[:min(len(changes), maxChanges)], max(len(changes)-maxChanges, 0)
		switch {
		case len(changes) > 0:
			request.ChangeType = core.ChangeModify
		case w.req.Rerun || w.req.Drift.Force || w.Stored.State != core.StateSucceeded:
			request.ChangeType = core.ChangeDeploy
			return nil
		default:
			request.ChangeType = core.ChangeNone
			return nil
		}
	}
	if request.Owner != "" {
		request.Manager = core.Truncate(v1alpha1.Clean(w.req.Manager), maxChangeBytes)
	}
	return nil
}

// deleterOf returns the author of a deletion. One that a stack, a recipe or a cascade makes has the author of that operation.
func (p *Provider) deleterOf(ctx context.Context, req Request) string {
	if req.Parent == "" {
		return req.SystemData.LastModifiedBy
	}
	parent, err := p.Store.Operation(ctx, req.Parent)
	if err != nil || !parent.Request.Source.IsZero() { // Only the readers of a source may learn who wrote it.
		return ""
	}
	return parent.Request.Author
}

// changesBetween lists the fields in which two versions of a resource differ, ordered by path.
func (p *Provider) changesBetween(ctx context.Context, before, after core.Resource) []core.FieldChange {
	if max(len(before.Properties), len(after.Properties)) > maxComparedBytes {
		if bytes.Equal(before.Properties, after.Properties) && maps.Equal(before.Tags, after.Tags) {
			return nil
		}
		return []core.FieldChange{{Path: []string{"properties"}}}
	}
	c := comparison{redact: func(text string) string { return redact.Text(ctx, text) }}
	c.compare(nil, p.versionOf(ctx, before), p.versionOf(ctx, after))
	return c.changes
}

// version is a value in two forms: in plaintext, and with null or a placeholder for each part that may be a secret.
type version struct{ plain, shown any }

func (p *Provider) versionOf(ctx context.Context, r core.Resource) version {
	ctx, _ = redact.With(ctx) // The secrets of an earlier version are not those of the request.
	tags, properties := map[string]any{}, map[string]any{}
	plain := map[string]any{"tags": tags, "properties": properties}
	for name, v := range p.Fields(ctx, r) {
		if parent, field, nested := strings.Cut(name, "."); nested {
			plain[parent].(map[string]any)[field] = v
		} else if name == "existing" {
			plain[name] = v
		}
	}
	shown, _ := jsonvalue.Decode(r.Properties) // Of properties that cannot be decoded, nothing is shown.
	p.showParameters(r, shown)
	RedactProperties(shown, p.StoredVersion(r, nil))
	conceal := func(fields map[string]any) any {
		return secrecy.Guess{Named: secrecy.Hidden}.Fields(fields).Replace(fields, func(any) any { return nil })
	}
	return version{plain, map[string]any{"tags": conceal(tags), "properties": jsonvalue.Normalize(conceal(shown))}}
}

// fields returns the fields of an object in both forms. It reports false for any other value, and for an object that is hidden as a
// whole, because even its keys may be secrets. An absent value has no fields.
func (v version) fields() (plain, shown map[string]any, ok bool) {
	plain, isObject := v.plain.(map[string]any)
	shown, isShown := v.shown.(map[string]any)
	return plain, shown, v.plain == nil || isObject && isShown
}

// comparison collects the differences between two versions.
type comparison struct {
	// redact removes the secrets of the running operation from a text, such as the secure parameters of a template.
	redact  func(string) string
	changes []core.FieldChange
}

func (c *comparison) compare(path []string, before, after version) {
	if reflect.DeepEqual(before.plain, after.plain) {
		return
	}
	plainBefore, shownBefore, wasObject := before.fields()
	plainAfter, shownAfter, isObject := after.fields()
	names := slices.AppendSeq(slices.Collect(maps.Keys(plainBefore)), maps.Keys(plainAfter))
	slices.Sort(names)
	mayName := func(name string) bool {
		return c.redact(name) == name && len(strings.Join(path, "."))+len(name) < maxChangeBytes
	}
	if wasObject && isObject && len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return !mayName(name) }) {
		for _, name := range slices.Compact(names) {
			c.compare(append(slices.Clip(path), name),
				version{plainBefore[name], shownBefore[name]}, version{plainAfter[name], shownAfter[name]})
		}
		return
	}
	change := core.FieldChange{Path: path}
	old, oldIsPublic := c.encode(path, before)
	if next, isPublic := c.encode(path, after); isPublic && oldIsPublic { // The value that replaces a secret is a secret too.
		change.Before, change.After = old, next
	}
	c.changes = append(c.changes, change)
}

// encode returns the JSON of a value, which is nil if the value is absent. It reports false if the value must not be recorded.
func (c *comparison) encode(path []string, v version) (json.RawMessage, bool) {
	if v.plain == nil {
		return nil, true
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if !reflect.DeepEqual(v.plain, v.shown) || encoder.Encode(v.plain) != nil || text.Len() > maxChangeBytes || mayBeFreeText(path, v.plain) {
		return nil, false
	}
	return bytes.TrimSpace(text.Bytes()), c.redact(text.String()) == text.String()
}

// mayBeFreeText reports whether a value is or has one of [freeTextFields], and is not known to be a setting.
func mayBeFreeText(path []string, v any) bool {
	switch v := v.(type) {
	case map[string]any:
		for name, field := range v {
			if mayBeFreeText(append(slices.Clip(path), name), field) {
				return true
			}
		}
		return false
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return mayBeFreeText(path, item) })
	}
	name := path[len(path)-1]
	if name == "value" && len(path) > 1 { // A variable has its name above its value.
		name = path[len(path)-2]
	}
	return slices.ContainsFunc(path, func(name string) bool { return slices.Contains(freeTextFields, name) }) &&
		!secrecy.Guess{Named: secrecy.Hidden, Declared: secrecy.Tree{Level: secrecy.Hidden}}.Value(name, v).IsPublic()
}

// ShownChanges returns the changes of an operation as the API shows them. It hides the values that the schema has marked as
// sensitive since they were recorded.
func (p *Provider) ShownChanges(op core.Operation) (shown []arm.FieldChange) {
	for _, c := range op.Request.Changes {
		tv, _ := p.Types.Lookup(op.ResourceID.Type(), op.APIVersion) // Without its type, the record is all that is known.
		isSensitive := func(raw json.RawMessage) bool {
			var v any
			if len(c.Path) < 2 || c.Path[0] != "properties" || json.Unmarshal(raw, &v) != nil {
				return false
			}
			for _, name := range slices.Backward(c.Path[1:]) {
				v = map[string]any{name: v}
			}
			redacted := jsonvalue.Clone(v.(map[string]any))
			RedactProperties(redacted, tv)
			return !reflect.DeepEqual(v, redacted)
		}
		change := arm.FieldChange{Path: strings.Join(c.Path, ".")}
		if change.Hidden = c.Before == nil && c.After == nil || isSensitive(c.Before) || isSensitive(c.After); !change.Hidden {
			change.Before, change.After = string(c.Before), string(c.After)
		}
		shown = append(shown, change)
	}
	return shown
}
