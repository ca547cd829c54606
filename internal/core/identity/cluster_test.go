package identity

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestOnlyAServerWithoutCloudResourcesRunsInTheCluster(t *testing.T) {
	const objects = "/planes/kubernetes/local/namespaces/a/providers/"
	const server = objects + "apps/StatefulSet/files"
	for name, c := range map[string]struct {
		ids  []string
		want bool
	}{
		"nothing yet": {nil, false},
		"a server":    {[]string{server, objects + "core/Secret/files"}, true},
		"a module":    {[]string{server, "/planes/terraform/local/providers/Terraform.State/workspaces/a"}, true},
		"an operator": {[]string{objects + "s3.services.k8s.aws/Bucket/files"}, false},
		"with Azure":  {[]string{server, "/subscriptions/a/resourceGroups/b/providers/Microsoft.Storage/storageAccounts/c"}, false},
		"with AWS":    {[]string{server, "/planes/aws/aws/accounts/global/regions/global/providers/Terraform.AWS/aws_s3_bucket/a"}, false},
	} {
		var outputs []any
		for _, id := range c.ids {
			outputs = append(outputs, map[string]any{"id": id, "radiusManaged": true})
		}
		r := &arm.Resource{Properties: map[string]any{"status": map[string]any{"outputResources": outputs}}}
		if got := RunsInCluster(OutputsOf(r)); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
