//go:build integration

package e2e

import (
	"fmt"
	"testing"
)

// applyRecipe applies a Redis Recipe and its namespace.
func (i installation) applyRecipe(t *testing.T, namespace, name string) {
	t.Helper()
	i.kubectl(t, fmt.Sprintf(`
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s}
---
apiVersion: radapp.io/v1alpha3
kind: Recipe
metadata: {name: %[2]s, namespace: %[1]s}
spec: {type: Applications.Datastores/redisCaches}
`, namespace, name), "apply", "-f", "-")
}
