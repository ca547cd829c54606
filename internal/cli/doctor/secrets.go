package doctor

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/diagnose"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// literals are the texts in the containers of a workload that a resource has created, by where they are.
type literals struct {
	workload Object
	owner    core.ID
	texts    map[string][]string
}

// noteLiterals remembers the texts of a workload for [examination.checkPlainSecrets].
func (e *examination) noteLiterals(w *workload.Workload) {
	owner, err := core.ParseID(w.Annotations[radapp.AnnotationOwner])
	if err != nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.literals = append(e.literals, literals{diagnose.ObjectOf(w), owner, textsOf(w.Template().Spec)})
}

func textsOf(pod corev1.PodSpec) map[string][]string {
	texts := map[string][]string{}
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		texts["the command of container "+c.Name] = slices.Concat(c.Command, c.Args)
		for _, v := range c.Env {
			texts[v.Name] = append(texts[v.Name], v.Value)
		}
	}
	return texts
}

// checkPlainSecrets reports the workloads whose containers have a secret of one of their resource's connections as plain text.
func (e *examination) checkPlainSecrets(ctx context.Context) {
	r := &secretReader{api: e.api, versions: map[string]string{}, secrets: map[string]map[string]any{}}
	var readers sync.WaitGroup
	for first := range min(len(e.literals), parallelRequests) {
		readers.Go(func() {
			for i := first; i < len(e.literals); i += parallelRequests {
				if err := e.checkLiterals(ctx, r, e.literals[i]); !core.IsCode(err, core.CodeNotFound) {
					e.recordError("secrets in workloads", err)
				}
			}
		})
	}
	readers.Wait()
}

func (e *examination) checkLiterals(ctx context.Context, r *secretReader, l literals) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	sources, err := r.connectionsOf(ctx, l.owner)
	var found []string
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		secrets, unread := r.secretsOf(ctx, sources[name])
		if unread != nil {
			err = unread
		} else if places := placesOf(secrets, l.texts); len(places) > 0 {
			found = append(found, "of connection "+name+" in "+strings.Join(places, ", "))
		}
	}
	if len(found) > 0 {
		e.add(Finding{Severity: Warning, Reason: "SecretInPlainText", Object: l.workload,
			Cause: "anyone who may view it can read a secret " + strings.Join(found, ", and "),
			NextStep: "refer to a Secret instead, and rotate the secret; if the recipe of " + l.owner.Type() +
				" copies it, run radial recipe rollout with --connection-secrets=false"})
	}
	return err
}

// placesOf returns the sorted places of the texts that have one of the secrets. A secret that could be a word counts only as a
// whole text.
func placesOf(secrets map[string]any, texts map[string][]string) []string {
	var strong redact.Values
	words := map[string]bool{}
	redact.MapFields("", secrets, func(_ string, v any) any {
		if text, _ := v.(string); text != "" && redact.IsWord(text) {
			words[text] = true
		} else if text != "" {
			strong.Add(text)
		}
		return v
	})
	return slices.DeleteFunc(slices.Sorted(maps.Keys(texts)), func(place string) bool {
		return !slices.ContainsFunc(texts[place], func(text string) bool { return words[text] || strong.Reveals(text) })
	})
}

// secretReader reads each type, and the secrets of each resource, once.
type secretReader struct {
	api *client.Client

	mu       sync.Mutex
	versions map[string]string
	secrets  map[string]map[string]any
}

// versionOf returns the API version with which a resource is read.
func (r *secretReader) versionOf(ctx context.Context, id core.ID) (string, error) {
	key := strings.ToLower(id.Type())
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.versions[key] == "" {
		t, err := r.api.Type(ctx, id.Type())
		if err != nil {
			return "", err
		}
		r.versions[key] = t.APIVersion
	}
	return r.versions[key], nil
}

// connectionsOf returns the resources to which a resource connects, by the name of the connection.
func (r *secretReader) connectionsOf(ctx context.Context, id core.ID) (map[string]core.ID, error) {
	version, err := r.versionOf(ctx, id)
	if err != nil {
		return nil, err
	}
	resource, _, err := r.api.Get(ctx, id, version)
	if err != nil {
		return nil, err
	}
	sources := map[string]core.ID{}
	connections, _ := resource.Properties["connections"].(map[string]any)
	for name, c := range connections {
		if source, err := core.ParseID(core.StringAt(c, "source")); err == nil && source.Plane == id.Plane {
			sources[name] = source
		}
	}
	return sources, nil
}

func (r *secretReader) secretsOf(ctx context.Context, id core.ID) (map[string]any, error) {
	version, err := r.versionOf(ctx, id)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	secrets, known := r.secrets[id.Key()]
	if !known {
		if err := r.api.Action(ctx, id, "listSecrets", version, map[string]any{}, &secrets); err != nil {
			return nil, err
		}
		r.secrets[id.Key()] = secrets
	}
	return secrets, nil
}
