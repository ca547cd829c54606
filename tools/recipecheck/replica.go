package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core"
)

// addReplica adds a replica to a server that has data, and compares the checksums of the two.
func (t *trial) addReplica(ctx context.Context) error {
	if t.checksum == "" {
		return errors.ErrUnsupported
	}
	recipe := t.restored()
	set, err := t.serverOf(ctx, recipe)
	if err != nil {
		return err
	}
	if _, err := t.runClient(ctx, recipe, t.fill); err != nil {
		return err
	}

	added := *set.Spec.Replicas
	patch := fmt.Sprintf(`--patch={"spec":{"parameters":{"replicas":%d}}}`, added+1)
	if err := runAll(ctx, t.site.kubectl("patch", "recipe/"+recipe, "--type=merge", patch), t.awaitRecipe(recipe)); err != nil {
		return err
	}

	want, err := t.checksumOf(ctx, set.Name+"-0")
	if err != nil {
		return err
	}
	for attempt := 1; ; attempt++ { // A ready replica may still be catching up.
		got, err := t.checksumOf(ctx, fmt.Sprintf("%s-%d", set.Name, added))
		if err != nil {
			return err
		}
		if got == want {
			return nil
		}
		if attempt == 5 {
			return fmt.Errorf("the new replica differs from its primary: its checksums are %q instead of %q", got, want)
		}
		if err := core.Sleep(ctx, 3*time.Second); err != nil {
			return err
		}
	}
}

func (t *trial) checksumOf(ctx context.Context, pod string) (string, error) {
	out, err := t.runClient(ctx, t.restored(), `host=$POD.$DOMAIN; `+t.checksum, corev1.EnvVar{Name: "POD", Value: pod})
	if err != nil {
		return "", err
	}

	_, sums, _ := strings.CutLast(out, "checksums:") // Failed attempts have printed their errors before.
	if sums = strings.TrimSpace(sums); sums == "" {
		return "", fmt.Errorf("%s has answered %q instead of checksums", pod, out)
	}
	return sums, nil
}
