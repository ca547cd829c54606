package recipe

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/recipes"
)

// Radius gives a recipe no secret among the properties of a connection, so its recipes copy them all into workloads. A recipe gets
// the values of secrets only if its registration asks for them.

// FieldConnectionSecrets is the field with which a registration asks for the secret values of connections.
const FieldConnectionSecrets = "connectionSecrets"

// SecretReference locates a secret of a connected resource. The last segment of Source is the name of a Secret.
type SecretReference struct {
	Source string `json:"source"`
	Key    string `json:"key"`
}

// Askers holds the sources of the registrations that get secret values, by their lower-case type and their name. The status of an
// environment or a recipe pack stores it as connectionSecrets.
type Askers map[string]string

// RegistrationKey returns the key of a registration in [Askers] and [Versions].
func RegistrationKey(resourceType, name string) string {
	return strings.ToLower(resourceType) + "/" + name
}

// askersOf returns the [Askers] in the status of an environment or a recipe pack.
func askersOf(recipeSet core.Resource) Askers {
	if len(recipeSet.Status) == 0 {
		return nil
	}
	askers, _ := askersInStatus(recipeSet.Status) // With an unreadable status, no recipe gets secrets.
	return maps.Clone(askers)
}

var askersInStatus = document.Memoize(func(text []byte) (Askers, error) {
	var status struct {
		Askers Askers `json:"connectionSecrets"`
	}
	err := json.Unmarshal(text, &status)
	return status.Askers, err
})

// settle decides whether a registration gets secret values. stated is its [FieldConnectionSecrets], if it has that.
func (a Askers) settle(d *Definition, resourceType string, stated *bool) {
	source, recorded := a[RegistrationKey(resourceType, d.Name)]
	d.ConnectionSecrets = recorded && SameSource(source, d.Path)
	if stated != nil {
		d.ConnectionSecrets = *stated
	}
}

// SameSource reports whether a registration keeps its source when its template path changes, which it does if that is only pinned.
// All versions of a bundled recipe have the same source.
func SameSource(before, after string) bool {
	return recipes.Unpinned(after) == recipes.Unpinned(before) || strings.HasPrefix(after, before+"@sha256:")
}

// AskersAfter returns the record for the write of an environment or a recipe pack. A registration without [FieldConnectionSecrets]
// keeps the setting of the stored one with the same source.
func AskersAfter(stored, next core.Resource) Askers {
	next.Status, _ = json.Marshal(map[string]Askers{FieldConnectionSecrets: Asking(stored)}) // Texts always marshal.
	return Asking(next)
}

// Asking returns the registrations of an environment or a recipe pack that get secret values.
func Asking(recipeSet core.Resource) Askers {
	askers := Askers{}
	for key, d := range ownRegistrations(recipeSet) {
		if d.ConnectionSecrets {
			askers[key] = d.Path
		}
	}
	return askers
}

// withheld returns the names of the properties that a recipe does not get, by connection.
func (r *Request) withheld(def Definition) map[string][]string {
	if def.ConnectionSecrets {
		return nil
	}
	return r.SecretProperties
}

// Withheld returns the names of the secret properties that the recipe does not get, by connection.
func (r Run) Withheld() map[string][]string { return r.Request.withheld(r.Definition) }

// connect adds the connections of a request to a recipe's context.
func (c *ContextResource) connect(r Request, def Definition) {
	if def.ConnectionSecrets {
		c.SecretProperties = r.SecretProperties
	}
	for name, res := range r.Connections {
		raw := res.Properties
		if len(r.withheld(def)[name]) > 0 {
			raw = r.PublicProperties[name]
		}
		connected := ContextConnection{ID: res.ID.String(), Name: res.ID.Name(), Type: res.ID.Type(), Secrets: r.SecretReferences[name]}
		if len(raw) > 0 {
			_ = document.Unmarshal(raw, &connected.Properties) // Stored properties are always a JSON object.
		}
		if c.Connections == nil {
			c.Connections = map[string]ContextConnection{}
		}
		c.Connections[name] = connected
	}
}

// withheldNote says which secret values a run does not get, and how it would. It is empty if there are none.
func (r Run) withheldNote() string {
	var lists []string
	withheld := r.Withheld()
	for _, name := range slices.Sorted(maps.Keys(withheld)) {
		lists = append(lists, fmt.Sprintf("%s of connection %s", strings.Join(withheld[name], ", "), name))
	}
	if len(lists) == 0 {
		return ""
	}
	return "the recipe does not get the secret values " + strings.Join(lists, "; ") + ": if it needs them, register it with " +
		"--connection-secrets (in a recipe pack, " + FieldConnectionSecrets + ": true)"
}

// hasWord reports whether a text has another between two boundaries of words.
func hasWord(text, word string) bool {
	found, _ := regexp.MatchString(`\b`+regexp.QuoteMeta(word)+`\b`, text) // The pattern is valid.
	return found
}

// grantPlaceholders lets placeholders read the withheld values that they name, since a registration asks for those by naming them.
// The resource's own parameters are no placeholders.
func (r Run) grantPlaceholders() {
	withheld := r.Withheld()
	if len(withheld) == 0 {
		return
	}
	registered := maps.Clone(r.Parameters)
	maps.DeleteFunc(registered, func(name string, _ any) bool { return slices.Contains(r.Supplied, name) })
	raw, _ := json.Marshal([]any{registered, r.Inherited, r.Definition.Outputs}) // They were decoded from JSON.
	for name, c := range r.Context.Resource.Connections {
		_ = document.Unmarshal(r.Request.Connections[name].Properties, &c.named) // Stored properties are always a JSON object.
		maps.DeleteFunc(c.named, func(property string, _ any) bool {
			return !slices.Contains(withheld[name], property) || !hasWord(string(raw), "context.resource.connections."+name+".properties."+property)
		})
		r.Context.Resource.Connections[name] = c
	}
}

// explain adds [Run.withheldNote] to the error of a driver that may have missed a withheld value. Not every such error names the value,
// so only the failures of objects are left alone if they do not.
func (r Run) explain(err error) error {
	if err == nil || len(r.Withheld()) == 0 {
		return err
	}
	e := core.AsError(err)
	ofRecipe := []core.Code{core.CodeRecipeInvalid, core.CodeRecipeDeployment, core.CodeRecipeOutputs}
	_, hidesProperty := errors.AsType[*template.HiddenProperty](err)
	missed := e.Code != core.CodeRecipeDeployment || hidesProperty
	for _, names := range r.Withheld() {
		missed = missed || slices.ContainsFunc(names, func(name string) bool { return hasWord(err.Error(), name) })
	}
	if !slices.Contains(ofRecipe, e.Code) || !missed {
		return err
	}
	return core.Errorf(e.Code, "%w; %s", err, r.withheldNote()).WithTarget(e.Target).WithDetails(e.Details...)
}
