package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/product"
)

// trial is the test of one product.
type trial struct {
	site *site
	server

	// marker is the text that is written and read.
	marker string
	// results has an entry for each step that has ended.
	results []result
	// digests maps the images that have run to what the nodes have reported for them.
	digests map[string][]string
}

type result string

const (
	passed     result = "ok"
	failed     result = "FAILED"
	notOffered result = "n/a"
)

// steps are the columns of the table. Those after the restore work on the restored resource, so they also show that its data lasts.
var steps = []struct {
	name string
	run  func(*trial, context.Context) error
}{
	{"start", (*trial).start}, {"write", (*trial).writeMarker}, {"backup", (*trial).backUp}, {"verify", (*trial).verify},
	{"restore", (*trial).restore}, {"rotate", (*trial).rotate}, {"restart", (*trial).restart},
	{"replica", (*trial).addReplica},
}

func (t *trial) run(ctx context.Context) {
	t.marker, t.digests = "marker-"+strings.ToLower(rand.Text()), map[string][]string{}
	for _, step := range steps {
		log.Printf("%s: %s", t.name, step.name)
		err := step.run(t, ctx)
		if ctx.Err() != nil {
			return
		}
		if errors.Is(err, errors.ErrUnsupported) {
			t.results = append(t.results, notOffered)
			continue
		}

		if err := errors.Join(err, t.recordDigests(ctx)); err != nil {
			t.results = append(t.results, failed)
			log.Printf("%s: %s has failed: %v\n%s", t.name, step.name, err, t.describePods(ctx))
			break
		}
		t.results = append(t.results, passed)
	}

	if err := t.site.deleteDatabases(ctx); err != nil {
		log.Printf("%s: %v", t.name, err) // The removal of the site tries again, and reports a failure.
	}
}

func (t *trial) passed() bool {
	return len(t.results) == len(steps) && !slices.Contains(t.results, failed)
}

func (t *trial) restored() string { return t.name + "-restored" }

// onResource returns a command of radial for the resource of a Recipe.
func (t *trial) onResource(noun, verb, recipe string, flags ...string) command {
	return t.site.radialInCluster(slices.Concat([]string{noun, verb, t.resourceType, recipe, "--environment=" + t.site.name}, flags)...)
}

func (t *trial) awaitRecipe(name string) command {
	return t.site.radialInCluster("wait", "recipe/"+name, "--namespace="+t.site.name)
}

func (t *trial) start(ctx context.Context) error {
	s := t.site
	register := []string{
		"recipe", "register", t.name, "--environment=" + s.name, "--resource-type=" + t.resourceType, "--template-path=" + t.Template,
	}
	for _, name := range slices.Sorted(maps.Keys(t.Parameters)) {
		value, _ := json.Marshal(t.Parameters[name]) // The parameters were decoded from JSON.
		register = append(register, fmt.Sprintf("--parameter=%s=%s", name, value))
	}
	commands := []command{s.radial(register...)}

	type object = map[string]any
	spec := object{"type": t.resourceType, "environment": s.name, "recipe": t.name, "secretName": t.name}
	if t.needsLogin {
		name := t.name + "-login"
		spec["parameters"] = object{"secretName": name}
		commands = append(commands, s.kubectl("create", "--filename=-").with(object{
			"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": name},
			"stringData": object{"USERNAME": "app", "PASSWORD": rand.Text()},
		}))
	}
	recipe := object{"apiVersion": "radapp.io/v1", "kind": "Recipe", "metadata": object{"name": t.name}, "spec": spec}
	return runAll(ctx, append(commands, s.kubectl("create", "--filename=-").with(recipe), t.awaitRecipe(t.name))...)
}

func (t *trial) writeMarker(ctx context.Context) error {
	if _, err := t.runClient(ctx, t.name, t.write, corev1.EnvVar{Name: "MARKER", Value: t.marker}); err != nil {
		return err
	}
	return t.readMarker(ctx, t.name)
}

// readMarker does not tell its client the marker, so only the server can supply it.
func (t *trial) readMarker(ctx context.Context, recipe string) error {
	out, err := t.runClient(ctx, recipe, t.read)
	if err != nil {
		return err
	}
	if !strings.Contains(out, t.marker) {
		return fmt.Errorf("%s lacks the data that was written: its client has read %q", recipe, out)
	}
	return nil
}

func (t *trial) backUp(ctx context.Context) error {
	return t.onResource("backup", "create", t.name).run(ctx)
}

func (t *trial) verify(ctx context.Context) error {
	if !product.Named(t.name).Verifiable {
		return errors.ErrUnsupported
	}
	return t.onResource("backup", "verify", t.name).run(ctx)
}

// restore fills a new resource, in which the marker can only come from the backup.
func (t *trial) restore(ctx context.Context) error {
	restore := t.onResource("backup", "restore", t.name, "--new="+t.restored(), "--yes")
	if err := runAll(ctx, restore, t.awaitRecipe(t.restored())); err != nil {
		return err
	}
	return t.readMarker(ctx, t.restored())
}

func (t *trial) rotate(ctx context.Context) error {
	if !t.rotates {
		return errors.ErrUnsupported
	}
	before, err := t.connectionValue(ctx, t.restored(), "password")
	if err != nil {
		return err
	}
	if err := t.onResource("resource", "rotate-password", t.restored(), "--yes").run(ctx); err != nil {
		return err
	}

	after, err := t.connectionValue(ctx, t.restored(), "password")
	if err != nil {
		return err
	}
	if after == before {
		return errors.New("the Secret of the Recipe still has the old password")
	}
	return t.readMarker(ctx, t.restored())
}

// restart deletes all pods of the server at once.
func (t *trial) restart(ctx context.Context) error {
	set, err := t.serverOf(ctx, t.restored())
	if err != nil {
		return err
	}
	var pods []string
	for i := range *set.Spec.Replicas {
		pods = append(pods, fmt.Sprintf("pod/%s-%d", set.Name, i))
	}

	commands := []command{t.site.kubectl(append([]string{"delete", waitFlag}, pods...)...)}
	for _, pod := range pods {
		commands = append(commands,
			t.site.kubectl("wait", pod, "--for=create", waitFlag), t.site.kubectl("wait", pod, "--for=condition=Ready", waitFlag))
	}
	if err := runAll(ctx, commands...); err != nil {
		return err
	}
	return t.readMarker(ctx, t.restored())
}

func (t *trial) connectionValue(ctx context.Context, recipe, key string) (string, error) {
	var secret corev1.Secret
	err := t.site.kubectl("get", "secret", recipe).decode(ctx, &secret)
	return string(secret.Data[key]), err
}

// serverOf returns the StatefulSet of a Recipe, after which its host is named.
func (t *trial) serverOf(ctx context.Context, recipe string) (set appsv1.StatefulSet, err error) {
	host, err := t.connectionValue(ctx, recipe, "host")
	if err != nil {
		return set, err
	}
	name, _, _ := strings.Cut(host, ".")
	err = t.site.kubectl("get", "statefulset", name).decode(ctx, &set)
	return set, err
}
