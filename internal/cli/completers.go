package cli

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// maxCompletions limits the requests for lists that have no natural end.
const maxCompletions = 500

// fromServer connects to the control plane that the command line selects, and returns a word for each item of a list.
func fromServer[T any](r completionRequest, list func(*controlPlane) ([]T, error), word func(T) string) (words []string, err error) {
	cp, err := r.connect()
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
func (r completionRequest) nameOrID(resource arm.Resource) string {
	if strings.HasPrefix(r.word, "/") {
		return resource.ID
	}
	return resource.Name
}

func completeFormats(_ context.Context, r completionRequest) ([]string, error) {
	formats := formatsOf(r.command)
	if i := slices.Index(formats, jsonPathFormat); i >= 0 {
		formats[i] = "jsonpath="
	}
	return formats, nil
}

func completeContexts(_ context.Context, r completionRequest) (names []string, err error) {
	file, err := loadContexts(r.getenv)
	if err != nil || file == nil {
		return nil, err
	}
	for _, c := range file.Contexts {
		names = append(names, c.Name)
	}
	return names, nil
}

func completeGroups(ctx context.Context, r completionRequest) ([]string, error) {
	return fromServer(r, func(cp *controlPlane) ([]arm.Resource, error) { return cp.names.groups(ctx) }, r.nameOrID)
}

// completeKind completes applications or environments. --group selects those of an argument. For a flag it usually
// names the group of something else.
func completeKind(kind coreKind, isArgument bool) completer {
	return func(ctx context.Context, r completionRequest) ([]string, error) {
		group := anyGroup
		if isArgument || strings.HasPrefix(commandPath(r.command), "recipe ") {
			group = r.flag("group")
		}
		return fromServer(r, func(cp *controlPlane) ([]arm.Resource, error) { return cp.names.listKind(ctx, kind, group) }, r.nameOrID)
	}
}

// completeTypes completes full type names, and short ones if no full name starts with the word.
func completeTypes(ctx context.Context, r completionRequest) ([]string, error) {
	full, err := fromServer(r, func(cp *controlPlane) ([]resourceType, error) { return cp.names.types(ctx) },
		func(t resourceType) string { return t.Name })
	if err != nil || len(matchCandidates(full, r.word)) > 0 {
		return full, err
	}
	var unique []string
	for _, name := range full {
		_, short, _ := strings.Cut(name, "/")
		if _, err := r.connection.names.findType(ctx, short); err == nil {
			unique = append(unique, short)
		}
	}
	return unique, nil
}

func completeTypesOrIDs(ctx context.Context, r completionRequest) ([]string, error) {
	if !strings.HasPrefix(r.word, "/") {
		return completeTypes(ctx, r)
	}
	return fromServer(r, func(cp *controlPlane) ([]arm.Resource, error) { return r.members(ctx, cp) }, r.nameOrID)
}

// members lists the resources of the selected group or of all groups, without their properties.
func (r completionRequest) members(ctx context.Context, cp *controlPlane) ([]arm.Resource, error) {
	return cp.api.Members(ctx, groupScope(r.flag("group")), core.ID{}, core.ID{})
}

// completeResources completes the resources whose type is the first argument.
func completeResources(ctx context.Context, r completionRequest) ([]string, error) {
	return fromServer(r, func(cp *controlPlane) ([]arm.Resource, error) {
		t, err := cp.names.findType(ctx, r.args[0])
		if err != nil {
			return nil, err
		}
		return cp.names.list(ctx, r.flag("group"), t)
	}, func(resource arm.Resource) string { return resource.Name })
}

func completeProviders(ctx context.Context, r completionRequest) ([]string, error) {
	return fromServer(r, func(cp *controlPlane) ([]arm.Provider, error) { return cp.api.Providers(ctx) },
		func(p arm.Provider) string { return p.Name })
}

func completePacks(ctx context.Context, r completionRequest) ([]string, error) {
	return fromServer(r, func(cp *controlPlane) ([]arm.Resource, error) { return listPacks(ctx, cp.names, r.flag("group")) }, r.nameOrID)
}

func completeRecipes(ctx context.Context, r completionRequest) ([]string, error) {
	environment := &recipeOptions{environment: r.flag("environment"), group: r.flag("group")}
	selector := recipeSelector{recipeOptions: environment, pack: r.flag("pack")}
	return fromServer(r, func(cp *controlPlane) ([]selectedRecipe, error) {
		all, err := selector.candidates(ctx, cp.names)
		if err != nil || r.flag("resource-type") == "" {
			return all, err
		}
		t, err := cp.names.findType(ctx, r.flag("resource-type"))
		return slices.DeleteFunc(all, func(s selectedRecipe) bool { return !strings.EqualFold(s.ResourceType, t.Name) }), err
	}, func(s selectedRecipe) string { return s.Name })
}

// completeStacks completes the stacks of the group in which the stack commands look for a name.
func completeStacks(ctx context.Context, r completionRequest) ([]string, error) {
	if r.flag("local") == "true" {
		return nil, nil // Opening the local records could create them.
	}
	return fromServer(r, func(cp *controlPlane) ([]arm.Stack, error) {
		return remoteStacks{cp: cp, group: cmp.Or(r.flag("group"), setup.DefaultName)}.list(ctx)
	}, func(s arm.Stack) string { return s.Name })
}

// completeOperations completes the latest operations that the command can act on.
func completeOperations(ctx context.Context, r completionRequest) ([]string, error) {
	return fromServer(r, func(cp *controlPlane) ([]arm.Operation, error) {
		query := client.OperationQuery{Live: r.command.Name() == "cancel", Limit: 50}
		if r.word != "" {
			query.Limit = maxCompletions
		}
		all, err := cp.api.Operations(ctx, query)
		return slices.DeleteFunc(all, func(op arm.Operation) bool {
			return r.command.Name() == "retry" && (op.EndTime == nil || core.State(op.Status) == core.StateSucceeded)
		}), err
	}, func(op arm.Operation) string {
		return op.Name + "\t" + op.Verb + " " + nameFromID(op.ResourceID) + ": " + op.Status
	})
}

func completeClusters(ctx context.Context, r completionRequest) ([]string, error) {
	return fromServer(r, func(cp *controlPlane) ([]arm.Cluster, error) { return cp.api.Clusters(ctx) },
		func(c arm.Cluster) string { return c.Name })
}

func completePrincipals(ctx context.Context, r completionRequest) ([]string, error) {
	return fromServer(r, func(cp *controlPlane) ([]assignment, error) {
		all, _, err := listAssignments(ctx, cp.names, r.flag("group"))
		return all, err
	}, func(a assignment) string { return a.Principal })
}

// fromProjectAPI returns the names in a list of organizations, projects, members or services.
func fromProjectAPI[T any](ctx context.Context, r completionRequest, path string) ([]string, error) {
	return fromServer(r, func(cp *controlPlane) ([]T, error) {
		var page arm.Page[T]
		err := cp.api.CallJSON(ctx, http.MethodGet, path, nil, nil, &page)
		return page.Value, err
	}, func(item T) string { return nameOf(item) })
}

func completeOrganizations(ctx context.Context, r completionRequest) ([]string, error) {
	return fromProjectAPI[arm.Organization](ctx, r, "/organizations")
}

func completeMembers(ctx context.Context, r completionRequest) ([]string, error) {
	if err := validateName("organization", r.args[0]); err != nil {
		return nil, err
	}
	return fromProjectAPI[arm.Member](ctx, r, "/organizations/"+r.args[0]+"/members")
}

func completeProjects(ctx context.Context, r completionRequest) ([]string, error) {
	return fromProjectAPI[projectView](ctx, r, "/projects")
}

func (r completionRequest) project() (string, error) {
	project := cmp.Or(r.flag("project"), r.getenv("RADIAL_PROJECT"))
	return project, validateName("project", project)
}

func completeServices(ctx context.Context, r completionRequest) ([]string, error) {
	project, err := r.project()
	if err != nil {
		return nil, err
	}
	return fromProjectAPI[serviceView](ctx, r, "/services/"+project)
}

func completeSecrets(ctx context.Context, r completionRequest) ([]string, error) {
	project, err := r.project()
	if err != nil {
		return nil, err
	}
	var p projectView
	err = callProjectAPI(ctx, r.factory, http.MethodGet, "/projects/"+project, nil, nil, &p)
	return namesOf(p.Secrets), err
}

func (r completionRequest) cluster() *kubernetesFlags {
	cluster := &kubernetesFlags{kubeconfig: r.flag("kubeconfig"), context: r.flag("kube-context")}
	if name := r.command.Name(); name == "why" || name == "doctor" {
		cluster.preferDevelopmentCluster(r.factory)
	}
	return cluster
}

func completeKubeContexts(_ context.Context, r completionRequest) ([]string, error) {
	config, err := r.cluster().clientConfig().RawConfig()
	return sortedKeys(config.Contexts), err
}

// objectNames lists the objects of a Kubernetes resource. The namespace is empty for a resource without namespaces.
func (r completionRequest) objectNames(ctx context.Context, resource schema.GroupVersionResource, namespace string) ([]string, error) {
	config, err := r.cluster().config("complete names from")
	if err != nil {
		return nil, err
	}
	config.WarningHandler = rest.NoWarnings{}
	objects, err := dynamic.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	list, err := objects.Resource(resource).Namespace(namespace).List(ctx, metav1.ListOptions{Limit: maxCompletions})
	if err != nil {
		return nil, err
	}
	var names []string
	for _, item := range list.Items {
		names = append(names, item.GetName())
	}
	return names, nil
}

func completeNamespaces(ctx context.Context, r completionRequest) ([]string, error) {
	if r.command.Flag("kubeconfig") == nil {
		return nil, nil // The namespace of an environment may be in any cluster.
	}
	return r.objectNames(ctx, schema.GroupVersionResource{Version: "v1", Resource: "namespaces"}, "")
}

// completeTargets completes KIND/NAME: first the kind, and then the names of that kind. The kinds are the workloads,
// recipe, resource and moreKinds.
func completeTargets(moreKinds ...string) completer {
	kinds := append(moreKinds, "deployment", "statefulset", "daemonset", "job", "cronjob", "recipe", "resource")
	return func(ctx context.Context, r completionRequest) (words []string, err error) {
		kind, name, hasKind := strings.Cut(r.word, "/")
		if !hasKind {
			for _, kind := range kinds {
				words = append(words, kind+"/")
			}
		} else if slices.Contains(kinds, kind) {
			r.word = name
			words, err = r.targetNames(ctx, kind)
			for i, name := range words {
				words[i] = kind + "/" + name
			}
		}
		return words, err
	}
}

func (r completionRequest) targetNames(ctx context.Context, kind string) (_ []string, err error) {
	resource := schema.GroupVersionResource{Version: "v1", Resource: kind + "s"}
	switch kind {
	case "operation":
		return completeOperations(ctx, r)
	case "service":
		return completeServices(ctx, r)
	case "resource":
		return fromServer(r, func(cp *controlPlane) ([]arm.Resource, error) { return r.members(ctx, cp) },
			func(resource arm.Resource) string { return resource.Type + "/" + resource.Name })
	case "recipe":
		resource = recipesGVR
	case "deployment", "statefulset", "daemonset":
		resource.Group = "apps"
	case "job", "cronjob":
		resource.Group = "batch"
	}
	namespace := r.flag("namespace")
	if namespace == "" {
		if namespace, _, err = r.cluster().clientConfig().Namespace(); err != nil {
			return nil, err
		}
	}
	return r.objectNames(ctx, resource, namespace)
}
