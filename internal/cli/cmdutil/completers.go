package cmdutil

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// MaxCompletions limits the requests for lists that have no natural end.
const MaxCompletions = 500

// FromServer connects to the control plane that the command line selects, and returns a word for each item of a list.
func FromServer[T any](r CompletionRequest, list func(*ControlPlane) ([]T, error), word func(T) string) (words []string, err error) {
	cp, err := r.Connect()
	if err != nil {
		return nil, err
	}
	all, err := list(cp)
	for _, item := range all {
		words = append(words, word(item))
	}
	return words, err
}

// nameOrID returns the id of a resource if the user has started to type one, and otherwise its name.
func (r CompletionRequest) nameOrID(resource arm.Resource) string {
	if strings.HasPrefix(r.Word, "/") {
		return resource.ID
	}
	return resource.Name
}

// CompleteContexts completes the contexts that radial login has saved.
func CompleteContexts(_ context.Context, r CompletionRequest) (names []string, err error) {
	file, err := resolve.LoadContexts(r.Getenv)
	if err != nil || file == nil {
		return nil, err
	}
	for _, c := range file.Contexts {
		names = append(names, c.Name)
	}
	return names, nil
}

// CompleteGroups completes resource groups.
func CompleteGroups(ctx context.Context, r CompletionRequest) ([]string, error) {
	return FromServer(r, func(cp *ControlPlane) ([]arm.Resource, error) { return cp.Names.Groups(ctx) }, r.nameOrID)
}

// CompleteKind completes the applications or environments of all groups. It suits a flag, because --group then usually names
// the group of something else.
func CompleteKind(kind resolve.Kind) Completer {
	return func(ctx context.Context, r CompletionRequest) ([]string, error) {
		return r.namesOfKind(ctx, kind, resolve.AnyGroup)
	}
}

// CompleteKindInGroup completes the applications or environments that --group selects.
func CompleteKindInGroup(kind resolve.Kind) Completer {
	return func(ctx context.Context, r CompletionRequest) ([]string, error) {
		return r.namesOfKind(ctx, kind, r.Flag("group"))
	}
}

func (r CompletionRequest) namesOfKind(ctx context.Context, kind resolve.Kind, group string) ([]string, error) {
	return FromServer(r, func(cp *ControlPlane) ([]arm.Resource, error) { return cp.Names.ListKind(ctx, kind, group) }, r.nameOrID)
}

// CompleteTypes completes full type names, and short ones if no full name starts with the word.
func CompleteTypes(ctx context.Context, r CompletionRequest) ([]string, error) {
	full, err := FromServer(r, func(cp *ControlPlane) ([]resolve.Type, error) { return cp.Names.Types(ctx) },
		func(t resolve.Type) string { return t.Name })
	if err != nil || len(MatchCandidates(full, r.Word)) > 0 {
		return full, err
	}
	var unique []string
	for _, name := range full {
		_, short, _ := strings.Cut(name, "/")
		if _, err := r.Connection.Names.FindType(ctx, short); err == nil {
			unique = append(unique, short)
		}
	}
	return unique, nil
}

// CompleteTypesOrIDs completes types, or the ids of resources if the word starts with a slash.
func CompleteTypesOrIDs(ctx context.Context, r CompletionRequest) ([]string, error) {
	if !strings.HasPrefix(r.Word, "/") {
		return CompleteTypes(ctx, r)
	}
	return FromServer(r, func(cp *ControlPlane) ([]arm.Resource, error) { return r.Members(ctx, cp) }, r.nameOrID)
}

// Members lists the resources of the selected group or of all groups, without their properties.
func (r CompletionRequest) Members(ctx context.Context, cp *ControlPlane) ([]arm.Resource, error) {
	return cp.API.Members(ctx, resolve.GroupScope(r.Flag("group")), core.ID{}, core.ID{})
}

// CompleteResources completes the resources whose type is the first argument.
func CompleteResources(ctx context.Context, r CompletionRequest) ([]string, error) {
	return FromServer(r, func(cp *ControlPlane) ([]arm.Resource, error) {
		types, err := cp.Names.FindTypes(ctx, r.Args[0])
		if err != nil {
			return nil, err
		}
		return cp.Names.List(ctx, r.Flag("group"), types...)
	}, func(resource arm.Resource) string { return resource.Name })
}

// CompletePacks completes the recipe packs that --group selects.
func CompletePacks(ctx context.Context, r CompletionRequest) ([]string, error) {
	return r.namesOfKind(ctx, resolve.Pack, r.Flag("group"))
}

// CompleteClusters completes member clusters.
func CompleteClusters(ctx context.Context, r CompletionRequest) ([]string, error) {
	return FromServer(r, func(cp *ControlPlane) ([]arm.Cluster, error) { return cp.API.Clusters(ctx) },
		func(c arm.Cluster) string { return c.Name })
}

// CompleteOperations completes the latest operations.
func CompleteOperations(ctx context.Context, r CompletionRequest) ([]string, error) {
	return OperationCandidates(ctx, r, client.OperationQuery{}, nil)
}

// OperationCandidates describes the latest operations of a query. omit, if not nil, leaves some out.
func OperationCandidates(
	ctx context.Context, r CompletionRequest, query client.OperationQuery, omit func(arm.Operation) bool,
) ([]string, error) {
	query.Limit = 50
	if r.Word != "" {
		query.Limit = MaxCompletions
	}
	return FromServer(r, func(cp *ControlPlane) ([]arm.Operation, error) {
		all, err := cp.API.Operations(ctx, query)
		return slices.DeleteFunc(all, func(op arm.Operation) bool { return omit != nil && omit(op) }), err
	}, func(op arm.Operation) string {
		return op.Name + "\t" + op.Verb + " " + ui.NameFromID(op.ResourceID) + ": " + op.Status
	})
}
