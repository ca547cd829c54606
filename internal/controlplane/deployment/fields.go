package deployment

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
)

// memberSet maps the members that an object may have to their own members, or to
// nil where those are not checked here.
type memberSet map[string]memberSet

// members returns a set of the names, which spaces separate, and of all entries of more.
func members(names string, more ...memberSet) memberSet {
	set := memberSet{}
	for name := range strings.FieldsSeq(names) {
		set[name] = nil
	}
	for _, m := range more {
		maps.Copy(set, m)
	}
	return set
}

// A body may have the members that Azure Resource Manager defines, including those
// without effect here, and those that GET answers, because clients send them back.
var (
	envelopeMembers = members("id name type location tags systemData identity etag apiVersion")
	linkMembers     = members("uri id relativePath queryString contentVersion")
	commonMembers   = members(`mode template parameters extensionConfigs externalInputs externalInputDefinitions
		providerConfig onErrorDeployment debugSetting validationLevel
		provisioningState correlationId duration outputs deletedResources validatedResources error operation`, memberSet{
		"templateLink":                linkMembers,
		"parametersLink":              linkMembers,
		"expressionEvaluationOptions": members("scope"),
		"whatIfSettings":              members("resultFormat"),
	})
	deploymentMembers = members("", envelopeMembers, memberSet{
		"properties": members("timestamp templateHash providers dependencies extensions outputResources diagnostics", commonMembers),
	})
	stackDeletionMembers = members("credentials")
	stackMembers         = members("credentials", envelopeMembers, memberSet{
		"properties": members(`description deploymentScope bypassStackOutOfSyncError
			deploymentId resources detachedResources failedResources deploymentExtensions`, commonMembers, memberSet{
			"actionOnUnmanage": members("resources resourceGroups managementGroups resourcesWithoutDeleteSupport"),
			"denySettings":     members("mode excludedPrincipals excludedActions applyToChildScopes"),
		}),
	})
)

// check refuses the first unknown member of an object, whose path is prefix. Names
// match in any case. Other faults are left to the code that reads the value.
func (set memberSet) check(raw []byte, prefix string) error {
	var given map[string]json.RawMessage
	if set == nil || document.DecodeJSON(raw, &given) != nil {
		return nil
	}
	known := slices.Sorted(maps.Keys(set))
	for _, name := range slices.Sorted(maps.Keys(given)) {
		i := slices.IndexFunc(known, func(k string) bool { return strings.EqualFold(k, name) })
		if i < 0 {
			name, advice := short(name, 80), "remove it"
			if near := core.Nearest(name, known); len(near) > 0 {
				advice = "did you mean " + near[0] + "?"
			}
			return core.Errorf(core.CodeInvalidContent, "the request's body has the unknown member %q: %s", prefix+name, advice).WithTarget(prefix + name)
		}
		if err := set[known[i]].check(given[name], prefix+known[i]+"."); err != nil {
			return err
		}
	}
	return nil
}
