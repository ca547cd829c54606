package auth_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
)

// join registers a cluster, and returns its controller.
func (c *caller) join(cluster string) *caller {
	c.f.t.Helper()
	var registered arm.Cluster
	path, prefix := arm.ClustersPath+"/"+cluster, arm.ClusterTokenPrefix+cluster+".uid."
	if err := json.Unmarshal([]byte(c.want(200, "PUT", path, "").raw), &registered); err != nil {
		c.f.t.Fatal(err)
	}
	c.f.bearer(prefix+registered.JoinToken).want(200, "POST", path+"/heartbeat", `{"nextHash":"`+auth.HashSecret("secret")+`"}`)
	return c.f.bearer(prefix + "secret")
}

// The stream of a controller that has its role by an assignment is not filtered by auth.Concerns.
func TestRegisteredClusterSeesTheSameChangesAsAnAssignedController(t *testing.T) {
	t.Parallel()
	_, root, east, _ := startWithControllers(t)
	registered, assigned := root.join("east").open("/watch/changes"), east.open("/watch/changes")
	var want []string
	// Each step begins with changes that the filter skips.
	step := func(id string, change func(id string)) {
		root.join("other-" + string(rune('a'+len(want))))
		change(id)
		want = append(want, id)
	}
	putEnvironment := func(id string) { root.finish("PUT", id, envBody) }
	step(bank+env+"shared", func(id string) {
		root.want(200, "PUT", bank, `{}`)
		putEnvironment(id)
	})
	step(groupOf("east", "n")+extenders+"r", func(id string) { east.finish("PUT", id, recipeBody("east", "n", "u", manual)) })
	step(vault+extenders+"granted", func(id string) {
		root.want(200, "PUT", vault, `{}`)
		root.assignRole(vault, "team", "namespace:east/team", "Reader")
		root.finish("PUT", id, `{"properties":{"environment":"`+bank+env+`shared",`+manual+`}}`)
	})
	step(bank+env+"last", putEnvironment)

	// Whether a stream shows the group vault and its role depends on when it reads them.
	resources := func(stream string) (lines string) {
		for line := range strings.Lines(stream) {
			if strings.Contains(line, "/Applications.Core/") {
				lines += line
			}
		}
		return lines
	}
	got, unfiltered := resources(readUntil(t, registered, "environments/last")), resources(readUntil(t, assigned, "environments/last"))
	if got != unfiltered {
		t.Errorf("the registered cluster sees:\n%swant:\n%s", got, unfiltered)
	}
	for _, id := range want {
		if !strings.Contains(strings.ToLower(got), strings.ToLower(id)) {
			t.Errorf("the registered cluster does not see %s:\n%s", id, got)
		}
	}
}
