package ui

import (
	"fmt"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Describe formats any id as "name (type)" for a reader who expects resources of the given group, which may be empty.
// It adds the namespace of a Kubernetes object, and any other group. It returns an invalid id unchanged.
func Describe(id, group string) string {
	if text, ok := describeExtensionID(id); ok {
		return text
	}
	p, err := azureid.ParsePublicID(id)
	_, inAzure := azureid.ARMID(p)
	switch {
	case inAzure && p.IsResource() && p.Group() != "":
		return NameAndType(id) + " in Azure group " + p.Group()
	case inAzure:
		return NameAndType(id)
	case err != nil || !p.IsResource():
		return id
	case strings.EqualFold(p.Plane.Type, "kubernetes") && len(p.Scopes) > 0:
		return p.Scopes[0].Name + "/" + NameAndType(id)
	case p.Group() != "" && !strings.EqualFold(p.Group(), group):
		return NameAndType(id) + " in group " + p.Group()
	}
	return NameAndType(id)
}

// describeExtensionID formats the id by which a template knows a resource of an extension.
func describeExtensionID(text string) (string, bool) {
	id, err := extensionid.Parse(text)
	if err != nil {
		return "", false
	}
	var names []string
	for _, part := range id.Parts {
		if !strings.EqualFold(part.Key, extensionid.KeyType) {
			names = append(names, IDOrGroupName(part.Value))
		}
	}
	return strings.TrimSpace(fmt.Sprintf("%s (%s)", strings.Join(names, "/"), id.Get(extensionid.KeyType))), true
}

// idInText matches an id without the punctuation that follows it in a sentence.
var idInText = lazyregexp.New(`/planes/[^\s,;:"'()]*[^\s,;:"'().]`)

// WithNames replaces the ids in a message as [Describe] does. A command in backticks keeps them, so that it still runs.
func WithNames(message, group string) string {
	parts := strings.Split(message, "`")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = idInText().ReplaceAllStringFunc(parts[i], func(id string) string { return Describe(id, group) })
	}
	return strings.Join(parts, "`")
}

// WithoutExtensionIDs replaces only the ids that templates use internally, and that no command accepts.
func WithoutExtensionIDs(message string) string {
	return idInText().ReplaceAllStringFunc(message, func(id string) string {
		if text, ok := describeExtensionID(id); ok {
			return text
		}
		return id
	})
}

// EnvironmentLine returns the line that precedes the result of a change in some environments, or "" if no id is that of one.
func EnvironmentLine(ids ...string) string {
	var names []string
	for _, text := range ids {
		if id, err := core.ParseID(text); err == nil && id.IsResource() && core.IsEnvironment(id.Type()) {
			names = append(names, Field(id.Name()))
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "Environment: " + strings.Join(names, " and ") + "\n"
}

// FormatDuration rounds a duration to what matters to a reader.
func FormatDuration(d time.Duration) string {
	switch {
	case d < time.Second:
		return d.Round(time.Millisecond).String()
	case d < time.Minute:
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}

// FormatISODuration is like [FormatDuration] for a duration of the API, such as PT1M2.5S. It returns other text unchanged.
func FormatISODuration(text string) string {
	units, isTime := strings.CutPrefix(text, "PT")
	if d, err := time.ParseDuration(strings.ToLower(units)); isTime && err == nil {
		return FormatDuration(d)
	}
	return text
}
