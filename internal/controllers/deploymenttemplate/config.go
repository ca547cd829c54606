package deploymenttemplate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/flux"
	"github.com/radial-project/radial/internal/text/document"
)

const (
	configName     = "radius-gitops-config.yaml"
	maxConfigBytes = 256 << 10
	maxEntries     = 256
)

// entry is one template in radius-gitops-config.yaml.
type entry struct {
	Name          string `json:"name"`
	Params        string `json:"params"`
	Namespace     string `json:"namespace"`
	ResourceGroup string `json:"resourceGroup"`
}

// readConfig returns the entries with their defaults. Only a file that is entirely valid has any, because an entry that is
// missing deletes its resources. The error matches [fs.ErrNotExist] if there is no such file.
func readConfig(files fs.FS) ([]entry, error) {
	root, err := readRoot(files)
	if err != nil {
		return nil, err
	}

	list, ok := root["config"]
	if !ok || string(list) == "null" { // A file that was cut off must not count as a removal.
		return nil, errors.New(`it has no list "config"; to delete all templates, write "config: []"`)
	}
	var entries []entry
	if err := new(document.KubernetesYAML).UnmarshalStrict(list, &entries); err != nil {
		return nil, err
	}
	if len(entries) > maxEntries {
		return nil, fmt.Errorf("it has more than %d entries", maxEntries)
	}
	for i := range entries {
		e := &entries[i]
		if err := e.complete(files); err != nil {
			return nil, fmt.Errorf("entry %d: %v", i+1, err)
		}
		if slices.ContainsFunc(entries[:i], func(other entry) bool { return other.key() == e.key() }) {
			return nil, fmt.Errorf("entry %d: %s is listed twice for namespace %s", i+1, e.Name, e.Namespace)
		}
	}
	return entries, nil
}

// readRoot returns the top-level keys of the configuration.
func readRoot(files fs.FS) (map[string]json.RawMessage, error) {
	text, err := fs.ReadFile(files, configName)
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	if len(text) > maxConfigBytes {
		return nil, fmt.Errorf("it is larger than %d KiB", maxConfigBytes>>10)
	}
	var yaml document.KubernetesYAML
	var root map[string]json.RawMessage
	if err := yaml.UnmarshalStrict(text, &root); err != nil {
		return nil, err
	}

	// The reader above stops at the end of the first document, and entries after it would count as removed.
	if _, err := document.Node(text); err != nil && !errors.Is(err, document.ErrEmpty) {
		return nil, err
	}
	return root, nil
}

// ignoredNames returns the texts under the top-level keys other than "config", cleaned as paths. Such keys are allowed, but
// a file that one names may be an entry with a wrong indentation, or below a misspelled key.
func ignoredNames(files fs.FS) map[string]bool {
	root, _ := readRoot(files) // The error is that of readConfig, and prevents every removal.
	delete(root, "config")

	names := map[string]bool{}
	for _, value := range root {
		tokens := json.NewDecoder(bytes.NewReader(value))
		for token, err := tokens.Token(); err == nil; token, err = tokens.Token() {
			if text, ok := token.(string); ok {
				names[path.Clean(text)] = true
			}
		}
	}
	return names
}

// misplacedTemplate returns the first template of a repository that its configuration names only outside the list, or "".
func misplacedTemplate(files fs.FS) string {
	entries, _ := readConfig(files) // Its error prevents every removal.
	for _, name := range slices.Sorted(maps.Keys(ignoredNames(files))) {
		listed := slices.ContainsFunc(entries, func(e entry) bool { return e.Name == name || e.Params == name })
		isTemplate := path.Ext(name) == ".bicep" || path.Ext(name) == ".json"
		if _, err := fs.Stat(files, name); err == nil && isTemplate && !listed {
			return name
		}
	}
	return ""
}

// complete checks an entry, and sets its defaults: the namespace and the group are named after the file.
func (e *entry) complete(files fs.FS) error {
	if e.Name == "" {
		return errors.New("name is required")
	}
	for _, file := range []*string{&e.Name, &e.Params} {
		if *file == "" {
			continue
		}
		*file = path.Clean(*file)
		if info, err := fs.Stat(files, *file); err != nil || info.IsDir() {
			return fmt.Errorf("%.200q is not a regular file of the repository", *file)
		}
	}
	base := strings.TrimSuffix(path.Base(e.Name), path.Ext(e.Name))
	e.Namespace, e.ResourceGroup = cmp.Or(e.Namespace, base), cmp.Or(e.ResourceGroup, base)
	if len(validation.IsDNS1123Label(e.Namespace)) > 0 {
		return fmt.Errorf("%.200q is not a valid name of a namespace: set namespace", e.Namespace)
	}
	var t radapp.DeploymentTemplate
	e.applyTo(&t, flux.Ref{})
	_, err := groupOf(&t)
	return err
}

// key returns the namespace and the name of the entry's DeploymentTemplate, which is named after the file.
func (e entry) key() kube.ObjectKey {
	if len(validation.IsDNS1123Subdomain(e.Name)) > 0 {
		return kube.ObjectKey{Namespace: e.Namespace, Name: uniqueName(e.Name, e.Name)}
	}
	return kube.ObjectKey{Namespace: e.Namespace, Name: e.Name}
}

// applyTo sets the fields of a DeploymentTemplate that the entry determines. Users may set the others.
func (e entry) applyTo(t *radapp.DeploymentTemplate, repository flux.Ref) {
	t.Spec.SourceRef = &radapp.SourceReference{Kind: flux.GitRepository, Namespace: repository.Namespace, Name: repository.Name}
	t.Spec.Template, t.Spec.Path, t.Spec.ParametersPath = "", e.Name, e.Params
	t.Spec.ProviderConfig, t.Spec.Repository = providerConfigFor(e.ResourceGroup), repository.Name
}

// newTemplate returns the DeploymentTemplate of an entry that has none yet.
func (e entry) newTemplate(repository flux.Ref) *radapp.DeploymentTemplate {
	t := new(radapp.DeploymentTemplate)
	t.Namespace, t.Name, t.Annotations = e.key().Namespace, e.key().Name, map[string]string{radapp.AnnotationRepository: markOf(repository)}
	e.applyTo(t, repository)
	return t
}

// markOf returns the value of [radapp.AnnotationRepository] for a repository.
func markOf(repository flux.Ref) string { return repository.Namespace + "/" + repository.Name }

// isListed reports whether a DeploymentTemplate claims to be an entry in the configuration of its source.
func isListed(t *radapp.DeploymentTemplate) bool {
	ref := sourceOf(t)
	return ref.Kind == flux.GitRepository && t.Annotations[radapp.AnnotationRepository] == markOf(ref)
}

// checkListed returns a stop unless a revision has an entry for exactly this DeploymentTemplate. A commit that changes a
// file and its entry is therefore never applied by halves, and the claim gives no access to other files.
func checkListed(files fs.FS, t *radapp.DeploymentTemplate) error {
	entries, err := entriesOf(files, sourceOf(t))
	if err != nil || slices.ContainsFunc(entries, func(e entry) bool { return e.describes(t) }) {
		return err
	}
	return stall(radapp.ReasonInvalidConfig, "%s of %s does not list this template as its spec describes it: if that lasts, "+
		"see the events of the repository, or restore the entry", configName, sourceOf(t))
}

// describes reports whether the entry is for exactly this DeploymentTemplate.
func (e entry) describes(t *radapp.DeploymentTemplate) bool {
	listed := t.DeepCopy()
	e.applyTo(listed, sourceOf(t))
	return e.key() == kube.ObjectKeyFromObject(t) && specHash(listed) == specHash(t)
}

// entriesOf is [readConfig], but returns its error as a [stop], which ends the reconcile and sets the object's conditions.
func entriesOf(files fs.FS, repository flux.Ref) ([]entry, error) {
	entries, err := readConfig(files)
	if err != nil {
		return nil, configError(repository, err)
	}
	return entries, nil
}

func configError(repository flux.Ref, err error) *stop {
	return stall(radapp.ReasonInvalidConfig, "cannot use %s of %s, so nothing is changed or deleted: %v", configName, repository, err)
}
