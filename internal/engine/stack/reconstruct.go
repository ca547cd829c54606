package stack

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/template"
)

const templateSchema = "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#"

// generatedTemplate is a template that this package generates.
type generatedTemplate struct {
	Schema          string                  `json:"$schema"`
	ContentVersion  string                  `json:"contentVersion"`
	LanguageVersion string                  `json:"languageVersion"`
	Imports         map[string]importConfig `json:"imports,omitempty"`
	Resources       map[string]any          `json:"resources"`
	Deleted         []deletedResource       `json:"deletedResources,omitempty"`
}

type importConfig struct {
	Provider string         `json:"provider"`
	Version  string         `json:"version,omitempty"`
	Config   map[string]any `json:"config,omitempty"`
}

type deletedResource struct {
	Import      string          `json:"import,omitempty"`
	ID          string          `json:"id"`
	APIVersion  string          `json:"apiVersion,omitempty"`
	Identity    *identity       `json:"identity,omitempty"`
	Identifiers json.RawMessage `json:"identifiers,omitempty"`
	DependsOn   []string        `json:"dependsOn,omitempty"`
	Unmanage    Action          `json:"unmanage,omitempty"`
}

// identity lets the engine verify an object before deleting it. It has the cluster's fingerprint and the
// object's uid, or its owner if a killed run did not record the uid.
type identity struct {
	ConfigID string `json:"configId,omitempty"`
	UID      string `json:"uid,omitempty"`
	Owner    string `json:"owner,omitempty"`
}

// Reconstruct generates a template that deletes or detaches resources. The template has deletedResources, an
// import for each distinct provider, scope and configuration, and no resources. It does not depend on the order
// of the input and contains no secrets. Parse it with [ParseGenerated].
func Reconstruct(owner core.ID, obsolete []Managed, action Action) ([]byte, error) {
	return encode(reconstruct(owner, obsolete, action))
}

func encode(d generatedTemplate) ([]byte, error) {
	text, err := json.MarshalIndent(d, "", "  ")
	if err != nil {
		return nil, core.Errorf(core.CodeInternal, "cannot encode the stack's generated template: %w", err)
	}
	return text, nil
}

func reconstruct(owner core.ID, obsolete []Managed, action Action) generatedTemplate {
	d := newTemplate()
	obsolete = slices.Clone(obsolete)
	sortManaged(obsolete)
	aliases := d.addImports(obsolete)
	names := make([]string, len(obsolete)) // These are the names used in dependsOn.
	for i, m := range obsolete {
		names[i] = aliases[importKey(m.Affected)] + m.ID
	}
	deps := dependenciesOf(obsolete)
	for i, m := range obsolete {
		e := deletedResource{
			Import: aliases[importKey(m.Affected)], ID: m.ID, APIVersion: m.APIVersion, Identity: identityOf(owner, m), Identifiers: m.Identifiers,
		}
		if action == Detach {
			e.Unmanage = Detach
		}
		for _, j := range deps[i] {
			e.DependsOn = append(e.DependsOn, names[j])
		}
		slices.Sort(e.DependsOn)
		d.Deleted = append(d.Deleted, e)
	}
	return d
}

func identityOf(owner core.ID, m Managed) *identity {
	if m.Scope == nil {
		return nil
	}
	var i identity
	if m.Identity != nil {
		i = identity{ConfigID: m.Identity.ConfigID, UID: m.Identity.UID}
	}
	if i.UID == "" && !owner.IsZero() {
		i.Owner = owner.String()
	}
	return &i
}

func newTemplate() generatedTemplate {
	return generatedTemplate{
		Schema: templateSchema, ContentVersion: "1.0.0.0", LanguageVersion: "2.0", Resources: map[string]any{},
	}
}

// ParseGenerated parses a template that this package wrote. Its imports and
// deletions come from the stack's record, so they are data and never evaluated.
func ParseGenerated(text []byte) (*template.Template, error) {
	return template.ParseGenerated(text, "imports", "deletedResources")
}

// importKey identifies the import of a resource. It returns "" for a control-plane resource.
func importKey(a deploy.Affected) string {
	if a.Scope == nil {
		return ""
	}
	raw, _ := json.Marshal(a.Config)
	return strings.Join([]string{
		strings.ToLower(a.Extension), a.Version, strings.ToLower(a.Scope.Type), strings.ToLower(a.Scope.ID), a.Scope.Fingerprint, string(raw),
	}, "\x00")
}

// addImports adds the imports that the resources need and returns their aliases by [importKey]. An alias is the
// provider's name, with a number appended to duplicates.
func (d *generatedTemplate) addImports(list []Managed) map[string]string {
	first := map[string]deploy.Affected{}
	for _, m := range list {
		if k := importKey(m.Affected); k != "" {
			if have, ok := first[k]; !ok || cmp.Less(m.Scope.ID, have.Scope.ID) { // Equal ids may differ in case.
				first[k] = m.Affected
			}
		}
	}
	keys := slices.Sorted(maps.Keys(first))
	aliases, count := map[string]string{"": ""}, map[string]int{}
	for _, k := range keys {
		a := first[k]
		alias := identifier(a.Extension)
		if count[alias]++; count[alias] > 1 {
			alias += fmt.Sprint(count[alias])
		}
		aliases[k] = alias
		if d.Imports == nil {
			d.Imports = map[string]importConfig{}
		}
		d.Imports[alias] = importConfig{Provider: a.Extension, Version: a.Version, Config: configOf(a)}
	}
	return aliases
}

// configOf returns the import configuration that selects the scope of a resource.
func configOf(a deploy.Affected) map[string]any {
	config := map[string]any{}
	maps.Copy(config, a.Config)
	switch s := *a.Scope; s.Type {
	case template.ScopeAzure, template.ScopeRadial:
		config["scope"] = map[string]any{"type": s.Type, "id": s.ID}
	case template.ScopeUserOwned:
		config["scope"] = map[string]any{"type": s.Type, "fingerprint": s.Fingerprint}
	}
	return config
}

func identifier(provider string) string {
	out := strings.Map(func(c rune) rune {
		if c >= 'a' && c <= 'z' || c >= '0' && c <= '9' {
			return c
		}
		return -1
	}, strings.ToLower(provider))
	if out == "" || out[0] <= '9' {
		out = "extension" + out
	}
	return out
}

// dependenciesOf returns the indexes of each resource's dependencies, which must be deleted after it: its
// recorded dependencies, the owner of its scope, its namespace, and what contains it in Azure.
func dependenciesOf(list []Managed) [][]int {
	byKey, byID := map[string]int{}, map[string][]int{}
	owners, namespaces := map[string]int{}, map[string]int{}
	for i, m := range list {
		byKey[m.Key()] = i
		byID[strings.ToLower(m.ID)] = append(byID[strings.ToLower(m.ID)], i)
		if m.Scope == nil {
			owners[strings.ToLower(m.ID)] = i
		} else if id, err := template.ParseExtensionID(m.ID); err == nil && strings.EqualFold(id.Get(template.KeyType), "core/Namespace") {
			namespaces[scopeKey(m.Affected)+"|"+id.Get(template.KeyName)] = i
		}
	}
	deps := make([][]int, len(list))
	add := func(i, j int) {
		if i != j && !slices.Contains(deps[i], j) {
			deps[i] = append(deps[i], j)
		}
	}
	for i, m := range list {
		for _, on := range m.DependsOn {
			if j, ok := byKey[on]; ok {
				add(i, j)
				continue
			}
			for _, j := range byID[strings.ToLower(on)] {
				add(i, j)
			}
		}
		if m.Scope == nil {
			continue
		}
		if j, ok := owners[strings.ToLower(m.Scope.ID)]; ok {
			add(i, j)
		}
		if id, err := template.ParseExtensionID(m.ID); err == nil {
			if j, ok := namespaces[scopeKey(m.Affected)+"|"+id.Get(template.KeyNamespace)]; ok && id.Get(template.KeyNamespace) != "" {
				add(i, j)
			}
		}
	}
	ids := make([]string, len(list))
	for i, m := range list {
		ids[i] = m.ID
	}
	deploy.OrderInAzure(ids, deps)
	return breakCycles(deps)
}

// breakCycles drops the dependencies that would form a cycle. Entries from different updates may contradict
// each other, and deletion must still terminate.
func breakCycles(deps [][]int) [][]int {
	const (
		unseen = iota
		open
		done
	)
	state := make([]int, len(deps))
	var visit func(i int)
	visit = func(i int) {
		state[i] = open
		kept := deps[i][:0]
		for _, j := range deps[i] {
			if state[j] == unseen {
				visit(j)
			}
			if state[j] == done {
				kept = append(kept, j)
			}
		}
		deps[i], state[i] = kept, done
	}
	for i := range deps {
		if state[i] == unseen {
			visit(i)
		}
	}
	return deps
}
