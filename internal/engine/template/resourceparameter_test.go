package template

import (
	"strings"
	"testing"
)

// Planning rejects an ID of another type or an invalid ID, including one that is passed to a module.
func TestResourceParameterRequiresIDOfDeclaredType(t *testing.T) {
	const cluster = "/subscriptions/s/resourceGroups/g/providers/Microsoft.ContainerService/managedClusters/c"
	root := `{"contentVersion":"1.0.0.0","languageVersion":"2.0",
		"parameters":{"aks":{"type":"string"%s,"metadata":{"resourceType":"Microsoft.ContainerService/managedClusters@2022-04-01"}}},
		  "resources":{}}`
	nested := `{"contentVersion":"1.0.0.0","languageVersion":"2.0","parameters":{"id":{"type":"string"}},
		"resources":{"m":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"m",
	 "properties":{"expressionEvaluationOptions":{"scope":"inner"},"parameters":{"aks":{"value":"[parameters('id')]"}},"template":` +
		strings.Replace(root, "%s", "", 1) + `}}}}`
	for name, c := range map[string]struct{ text, value, want string }{
		"matching type":  {root, cluster, ""},
		"different case": {root, strings.ToLower(cluster), ""},
		"another type": {root, "/subscriptions/s/resourceGroups/g/providers/Microsoft.Storage/storageAccounts/x",
			`of type Microsoft.ContainerService/managedClusters, got type Microsoft.Storage/storageAccounts`},
		"child type": {root, cluster + "/agentPools/p", "got type Microsoft.ContainerService/managedClusters/agentPools"},
		"not an ID":  {root, "c", "but is not a resource ID"},
		"ID without a name": {root, "/subscriptions/s/resourceGroups/g/providers/Microsoft.ContainerService/managedClusters",
			"but is not a resource ID"},
		"wrong type in a module":    {nested, "/subscriptions/s/providers/A.B/c/d", "got type A.B/c"},
		"matching type in a module": {nested, cluster, ""},
	} {
		parsed, err := Parse([]byte(strings.Replace(c.text, "%s", "", 1)))
		if err != nil {
			t.Fatal(err)
		}
		params := map[string]any{"aks": c.value}
		if c.text == nested {
			params = map[string]any{"id": c.value}
		}
		p, err := parsed.Expand(Options{Parameters: params})
		if err == nil && c.text == nested {
			_, err = p.Nested(p.Resources[0], nil)
		}
		switch {
		case c.want == "" && err != nil:
			t.Errorf("%s: unexpected error: %v", name, err)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s: got %v, want an error with %q", name, err, c.want)
		}
	}
}
