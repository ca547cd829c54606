package resolve

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/stack"
)

// Usage lists the spellings of a name, for the usage line of a command.
const Usage = "NAME | TYPE/NAME | TYPE NAME | ID"

// Kind is a kind of thing that users name.
type Kind struct{ Noun, command string }

// The kinds. Member is a resource of any other type, and Object is an object of a Kubernetes cluster.
var (
	Application = Kind{"application", "app"}
	Environment = Kind{"environment", "env"}
	Pack        = Kind{"recipe pack", "recipe-pack"}
	Stack       = Kind{"stack", "stack"}
	Member      = Kind{"resource", "resource"}
	Operation   = Kind{"operation", "operation"}
	Service     = Kind{"service", "services"}
	Object      = Kind{Noun: "object of a cluster"}
)

// kindWords are the words that name a kind in KIND/NAME, in lower case.
var kindWords = map[Kind][]string{
	Application: {"app", "apps", "application", "applications"},
	Environment: {"env", "envs", "environment", "environments"},
	Pack:        {"recipe-pack", "recipe-packs"},
	Stack:       {"stack", "stacks", "deploymentstacks", strings.ToLower(stack.Type)},
	Operation:   {"op", "operation", "operations"},
	Service:     {"svc", "service", "services"},
}

// RecipeKind is the kind of Recipe objects.
var RecipeKind = schema.GroupKind{Group: radapp.GroupVersion.Group, Kind: "Recipe"}

// Ref is what a user has typed to name something.
type Ref struct {
	// Kind is zero for a bare name and for an id.
	Kind Kind
	// Type is the text before the name, or the type in the id.
	Type, Name string
	// ID is zero unless the user has typed one.
	ID core.ID
	// Object is set for the kind Object.
	Object schema.GroupKind
}

// Parse reads NAME, TYPE/NAME, TYPE NAME or an id. TYPE is a resource type, its last segment, or the word for a kind. After
// "resource/" it is always a resource type. Parse sends no request, so it does not know whether a type exists.
func Parse(args ...string) (Ref, error) {
	text := strings.Join(args, "/")
	first, rest, _ := strings.Cut(text, "/")
	isResource := rest != "" && (strings.EqualFold(first, "resource") || strings.EqualFold(first, "resources"))
	switch {
	case isID(text):
		return parseID(text)
	case isID(rest) && (isResource || kindOfWord(first) != Kind{}):
		r, err := parseID(rest)
		if err == nil && !isResource {
			err = r.Check(Filter{}, kindOfWord(first))
		}
		return r, err
	case isResource:
		text = rest
	}
	i := strings.LastIndexByte(text, '/')
	r := Ref{Type: text[:max(i, 0)], Name: text[i+1:]}
	if r.Name == "" || strings.HasPrefix(text, "/") {
		return Ref{}, exit.Usagef("%.200q is not NAME, TYPE/NAME or an id: for example, use app/shop", strings.Join(args, " "))
	}
	switch r.Kind, r.Object = kindOfWord(r.Type), objectKind(r.Type); {
	case isResource:
		r.Kind, r.Object = Member, schema.GroupKind{}
	case !r.Object.Empty():
		r.Kind = Object
	case r.Kind == Kind{} && r.Type != "":
		r.Kind = Member
	}
	return r, nil
}

// CheckArgs is a PreRunE that rejects arguments which [Parse] cannot read, before the command connects.
func CheckArgs(_ *cobra.Command, args []string) (err error) {
	if len(args) > 0 {
		_, err = Parse(args...)
	}
	return err
}

// RefTo returns the reference with an id.
func RefTo(id core.ID) Ref { return Ref{Type: id.Type(), Name: id.Name(), ID: id} }

func isID(text string) bool {
	return strings.HasPrefix(strings.ToLower(strings.TrimLeft(text, "/")), "planes/")
}

func parseID(text string) (Ref, error) {
	id, err := core.ParseID("/" + strings.TrimLeft(text, "/"))
	if err != nil || !id.IsResource() {
		return Ref{}, exit.Usagef("%.200q is not a resource id: use NAME, TYPE/NAME or a full id", text)
	}
	return RefTo(id), nil
}

func kindOfWord(word string) Kind {
	for kind, words := range kindWords {
		if slices.Contains(words, strings.ToLower(word)) {
			return kind
		}
	}
	return Kind{}
}

// objectKind returns the kind of a workload, a pod or a Recipe in one of kubectl's spellings, and otherwise the empty kind.
func objectKind(word string) schema.GroupKind {
	word = strings.ToLower(word)
	switch k := workload.ParseKind(word); {
	case k != nil:
		return schema.GroupKind{Group: k.Group, Kind: k.Name}
	case slices.Contains([]string{"po", "pod", "pods"}, word):
		return schema.GroupKind{Kind: "Pod"}
	case slices.Contains([]string{"recipe", "recipes"}, strings.TrimSuffix(word, "."+RecipeKind.Group)):
		return RecipeKind
	}
	return schema.GroupKind{}
}

// KindOf returns the kind of the resources of a type.
func KindOf(resourceType string) Kind {
	switch {
	case core.IsApplication(resourceType):
		return Application
	case core.IsEnvironment(resourceType):
		return Environment
	case strings.EqualFold(resourceType, PackType):
		return Pack
	case strings.EqualFold(resourceType, stack.Type):
		return Stack
	}
	return Member
}

// Is reports whether the reference can name something of a kind.
func (r Ref) Is(kind Kind) bool {
	if r.Type == "" {
		return true
	}
	return r.Kind == kind || KindOf(r.Type) == kind || kind == Pack && IsType(r.Type, PackType)
}

// Matches reports whether the reference names the resource with an id, which need not exist.
func (r Ref) Matches(text string) bool {
	id, err := core.ParseID(text)
	switch {
	case err != nil:
		return false
	case !r.ID.IsZero():
		return r.ID.Equal(id)
	}
	return strings.EqualFold(r.Name, id.Name()) &&
		(r.Type == "" || IsType(r.Type, id.Type()) || r.Kind != Member && r.Kind == KindOf(id.Type()))
}

// IsType reports whether a word is a resource type or its last segment.
func IsType(word, resourceType string) bool {
	_, short, _ := strings.Cut(resourceType, "/")
	return strings.EqualFold(word, resourceType) || strings.EqualFold(word, short)
}
