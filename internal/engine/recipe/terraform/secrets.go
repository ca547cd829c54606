package terraform

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"strings"

	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// markSecrets returns the arguments of the module block with the known secrets marked as sensitive, so that the program follows
// them into the outputs. It also registers the values of sensitive variables, which the program marks itself.
func (j *job) markSecrets(ctx context.Context, inputs object) object {
	marked := markedLiteral("", inputs, redact.From(ctx)).(object)
	for name, value := range inputs {
		if j.module.Variables[name].Sensitive && !isContext(j.module, name) {
			redact.Add(ctx, object{name: value})
		}
	}
	if j.module.TakesContext { // The context repeats the parameters of the resource.
		marked[contextVariable] = markedLiteral(contextVariable, inputs[contextVariable], redact.From(ctx))
	}
	if plain := literal(inputs).(object); !reflect.DeepEqual(plain, marked) {
		j.unmarked = plain
	}
	return marked
}

// refusedMark matches the errors of a module that uses a sensitive value where the language allows none, and those whose own
// message the program withholds.
var refusedMark = lazyregexp.New(`(?i)\bsensitive\b|\bmarked\b|\bfor_each\b`)

const unmarkedWarning = "the module cannot take its secret inputs as sensitive values, probably because for_each depends on one. " +
	"Outputs that contain a secret are still stored as secrets, but declare those sensitive that are computed from one in other ways"

// withMarksIfPossible calls use, and calls it again without the marks of markSecrets if they made it fail before any change.
func (w *workspace) withMarksIfPossible(use func(*workspace) error) error {
	state, warnings := w.state.State(), w.warnings
	err := use(w)
	if err == nil || w.unmarked == nil || !bytes.Equal(state, w.state.State()) ||
		!refusedMark().MatchString(strings.ReplaceAll(err.Error(), w.Recipe, "")) {
		return err
	}
	err = w.editRoot(func(root *rootModule) error {
		call, _ := root.Module[moduleName].(object)
		if call == nil {
			return dirError(errors.New("the module has changed its root configuration"))
		}
		maps.Copy(call, w.unmarked)
		return nil
	})
	if err != nil {
		return err
	}
	w.warnings, w.lostMarks = append(warnings, unmarkedWarning), true
	return use(w)
}

// findSecrets adds to j.Secrets every input and setting that is being redacted. A destroy uses the stored values without reading their
// sources again, so it could not otherwise tell which are secrets.
func (j *job) findSecrets(ctx context.Context, inputs object) {
	var walk func(any)
	walk = func(v any) {
		switch v := v.(type) {
		case string:
			if known := redact.From(ctx); known != nil && (known.Has(v) || known.Reveals(v)) {
				j.Secrets = append(j.Secrets, v)
			}
		case []any:
			for _, item := range v {
				walk(item)
			}
		case object:
			for _, field := range v {
				walk(field)
			}
		}
	}
	var settings any
	raw, _ := json.Marshal(j.Settings)
	_ = json.Unmarshal(raw, &settings)
	walk([]any{inputs, settings})
}

// redactState registers the sensitive attributes in a state, such as generated passwords, which a provider's error
// may quote.
func redactState(ctx context.Context, state tfstate.Content) {
	for _, resource := range state.Resources {
		for _, instance := range resource.Instances {
			var attributes any
			if len(instance.SensitivePaths) > 0 {
				_ = json.Unmarshal(instance.Attributes, &attributes) // They are valid JSON, or missing.
			}
			for _, path := range instance.SensitivePaths {
				v := attributes
				for _, step := range path {
					v = child(v, step.Value)
				}
				redact.Mask(ctx, v)
			}
		}
	}
}

// child returns the element of v that a step of a state's path selects, or all of v if there is none.
func child(v, key any) any {
	if index, ok := key.(object); ok {
		key = index["value"]
	}
	switch v := v.(type) {
	case object:
		if name, _ := key.(string); v[name] != nil {
			return v[name]
		} else if _, null := v[name]; null {
			return nil
		}
	case []any:
		if i, ok := key.(float64); ok && i >= 0 && i < float64(len(v)) {
			return v[int(i)]
		}
	}
	return v
}
