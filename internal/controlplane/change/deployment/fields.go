package deployment

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// fieldSet maps the allowed fields of an object to their nested fields, or to nil if those are not checked
// here.
type fieldSet map[string]fieldSet

// fields returns a set of the space-separated names and of all entries in more.
func fields(names string, more ...fieldSet) fieldSet {
	set := fieldSet{}
	for name := range strings.FieldsSeq(names) {
		set[name] = nil
	}
	for _, m := range more {
		maps.Copy(set, m)
	}
	return set
}

// A body may have the fields that Azure Resource Manager defines, including those without effect here, and
// those that GET returns, because clients send them back.
var (
	envelopeFields = fields("id name type location tags systemData identity etag apiVersion")
	linkFields     = fields("uri id relativePath queryString contentVersion")
	commonFields   = fields(`mode template parameters extensionConfigs externalInputs externalInputDefinitions
		providerConfig environment onErrorDeployment debugSetting validationLevel
		provisioningState correlationId duration outputs deletedResources validatedResources error operation`, fieldSet{
		"templateLink":                linkFields,
		"parametersLink":              linkFields,
		"expressionEvaluationOptions": fields("scope"),
		"whatIfSettings":              fields("resultFormat"),
	})
	deploymentFields = fields("", envelopeFields, fieldSet{
		"properties": fields("timestamp templateHash providers dependencies extensions outputResources diagnostics", commonFields),
	})
	stackDeletionFields = fields("credentials")
	stackFields         = fields("credentials owner", envelopeFields, fieldSet{
		"properties": fields(`description deploymentScope bypassStackOutOfSyncError
			deploymentId resources detachedResources failedResources deploymentExtensions environments`, commonFields, fieldSet{
			"actionOnUnmanage": fields("resources resourceGroups managementGroups resourcesWithoutDeleteSupport"),
			"denySettings":     fields("mode excludedPrincipals excludedActions applyToChildScopes"),
		}),
	})
)

// stackSettings decide what a stack deletes and protects. Ignoring one that is misplaced, or anything in one, could lose resources.
var stackSettings = []string{"actiononunmanage", "denysettings", "credentials"}

// check warns about the unknown fields of the object whose path is prefix, and rejects one that is misspelt or concerns
// [stackSettings]. Names are case-insensitive. Other errors are left to the code that reads the value.
func (set fieldSet) check(w http.ResponseWriter, raw []byte, prefix string) error {
	var given map[string]json.RawMessage
	if set == nil || document.DecodeJSON(raw, &given) != nil {
		return nil
	}
	known := slices.Sorted(maps.Keys(set))
	for _, name := range slices.Sorted(maps.Keys(given)) {
		i := slices.IndexFunc(known, func(k string) bool { return strings.EqualFold(k, name) })
		path := strings.Split(strings.ToLower(prefix+name), ".")
		ofStack := slices.ContainsFunc(path, func(s string) bool { return slices.Contains(stackSettings, s) })
		if i < 0 && !ofStack && core.Misspelt(name, known) == "" {
			armhttp.WarnIgnored(w, prefix+name)
			continue
		}
		if i < 0 {
			name, advice := core.Truncate(name, 80), "remove it"
			if near := core.Nearest(name, known); len(near) > 0 {
				advice = "did you mean " + near[0] + "?"
			}
			return core.Errorf(core.CodeInvalidContent, "unknown field %q in the request body: %s", prefix+name, advice).WithTarget(prefix + name)
		}
		if err := set[known[i]].check(w, given[name], prefix+known[i]+"."); err != nil {
			return err
		}
	}
	return nil
}
