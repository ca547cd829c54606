package promises

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/test/promises/oracle"
)

const (
	apiVersion     = "2023-10-01-preview"
	coreAPIVersion = "2025-08-01-preview"
	typeThing      = "Promises.Tests/things"
	typeContainer  = "Applications.Core/containers"
	typeCompute    = "Radius.Compute/containers"
)

// driver is the adapter of something that creates objects. It has one of resource, declare and manifest.
type driver struct {
	name string
	// covers names the packages and resource types of the product that the adapter stands for.
	covers []string
	// options are the switches of its items:
	//
	//	extra      adds a Secret with a generated password    stateless  leaves out the volume, or the container and the role
	//	keep       asks to keep the volume or the account     retain     sets the deletion policy Retain
	//	broken     adds an object that the cluster refuses    manual     turns provisioning off
	//	hook       makes a chart's Secret a hook              migration  adds a hook Job
	//	tier       overrides one key of a nested parameter    small      scales a StatefulSet down
	//	bare       declares a container with only its name, and every rule in the list of its group
	options []string
	// recipe is the path of its recipe in the folder recipes. Parameters are the flags with which that is registered.
	recipe     string
	parameters []string
	// bundled is the resource type of a database with a bundled recipe.
	bundled string
	// connects is set if its items connect to one that has a recipe.
	connects bool
	// provisioned is set if the deletion policy of an environment covers its items.
	provisioned bool

	// resource returns an item as a resource of the control plane, declare as other resources in Bicep, and manifest as an object.
	resource func(u use) resource
	declare  func(u use) string
	manifest func(u use) object
	// facts returns the objects that must exist once an item has succeeded.
	facts func(u use) oracle.Facts
}

// use is an item in its design and its site.
type use struct {
	item
	design design
	site   *site
}

// resource is a resource of the control plane.
type resource struct {
	resourceType, apiVersion string
	properties               object
}

var drivers = []*driver{
	{
		name: "bicep", covers: []string{"internal/engine/recipe/arm"}, recipe: "bicep.bicep", provisioned: true,
		options:  []string{"extra", "stateless", "keep", "retain", "broken", "manual"},
		resource: thing, facts: func(u use) oracle.Facts { return thingFacts(u, u.name) },
	},
	{
		name: "helm", covers: []string{"internal/engine/recipe/helm"}, recipe: "chart", provisioned: true,
		parameters: []string{"-p", "storage.enabled=true"},
		options:    []string{"extra", "stateless", "keep", "retain", "broken", "manual", "hook", "migration", "tier"},
		resource:   thing, facts: func(u use) oracle.Facts { return thingFacts(u, u.name) },
	},
	{
		name: "terraform", covers: []string{"internal/engine/recipe/terraform"}, recipe: "module", provisioned: true,
		options:  []string{"extra", "stateless", "keep", "retain", "broken", "manual"},
		resource: thing, facts: func(u use) oracle.Facts { return thingFacts(u, u.name) },
	},
	{
		name: "nested", recipe: "nested.bicep", provisioned: true,
		options:  []string{"extra", "stateless", "keep", "broken"},
		resource: thing, facts: func(u use) oracle.Facts { return thingFacts(u, u.name+"-inner") },
	},
	{name: "container", covers: []string{typeContainer}, connects: true, resource: container, facts: workloadFacts},
	{name: "compute", covers: []string{typeCompute}, connects: true, provisioned: true, resource: compute, facts: workloadFacts},
	{name: "adopted", connects: true, manifest: adopted, facts: workloadFacts},
	{
		name: "objects", covers: []string{"internal/engine/extension/kubernetes"}, options: []string{"stateless", "small", "broken"},
		declare: objects, facts: objectFacts,
	},
	{
		name: "azure", covers: []string{"internal/engine/extension/azure"}, options: []string{"stateless", "keep", "bare"},
		declare: azureResources, facts: azureFacts,
	},
	database("postgresql", "Radius.Data/postgreSqlDatabases", [3]string{"256Mi", "1Gi", "2Gi"}, "retain", "small"),
	database("redis", "Radius.Data/redisCaches", [3]string{"64Mi", "512Mi", "1Gi"}, "retain"),
}

func driverNamed(name string) *driver {
	if i := slices.IndexFunc(drivers, func(d *driver) bool { return d.name == name }); i >= 0 {
		return drivers[i]
	}
	return nil
}

// facts returns the objects of a design's items, or of the named ones.
func (s *site) facts(d design, names ...string) oracle.Facts {
	all := oracle.Facts{}
	for _, it := range d.items {
		if it.described() && (len(names) == 0 || slices.Contains(names, it.name)) {
			maps.Copy(all, it.driver.facts(use{it, d, s}))
		}
	}
	return all
}

func (s *site) token() string { return oracle.SecretPrefix + "token" }

func (s *site) id(resourceType, name string) string {
	return groupID(s.name) + "/providers/" + resourceType + "/" + name
}

func groupID(name string) string { return "/planes/radius/local/resourceGroups/" + name }

func (u use) versionText() string { return strconv.Itoa(u.version) }

func (u use) image() string { return "example.test/web:" + u.versionText() }

// recipeParameters returns the parameters that the item sets beside those of the registration.
func (u use) recipeParameters() object {
	if u.has("tier") {
		return object{"storage": object{"tier": "fast"}}
	}
	return object{}
}

func (u use) thingProperties() object {
	return object{"version": u.versionText(), "options": append([]string{}, u.options...), "token": u.site.token()}
}

func thing(u use) resource {
	properties := u.thingProperties()
	properties["environment"] = u.site.environment
	if u.has("manual") {
		properties["resourceProvisioning"] = "manual"
	} else {
		properties["recipe"] = object{"name": u.driver.name, "parameters": u.recipeParameters()}
	}
	return resource{typeThing, apiVersion, properties}
}

func thingFacts(u use, name string) oracle.Facts {
	f := oracle.Facts{
		"ConfigMap/" + name: {"version": u.versionText(), "label version": u.versionText(), "annotation version": u.versionText()},
		"Service/" + name:   {},
	}
	if !u.has("hook") {
		f["Secret/"+name+"-login"] = map[string]string{"token": u.site.token()}
	}
	for key, wanted := range map[string]bool{
		"Secret/" + name + "-extra":               u.has("extra"),
		"PersistentVolumeClaim/" + name + "-data": !u.has("stateless"),
		"ConfigMap/" + name + "_Broken":           u.has("broken"),
	} {
		if wanted {
			f[key] = nil
		}
	}
	return f
}

func (u use) connections() object {
	if source, ok := u.design.source(u.item); ok {
		return object{"db": object{"source": u.site.id(cmp.Or(source.driver.bundled, typeThing), source.name)}}
	}
	return object{}
}

func container(u use) resource {
	return resource{typeContainer, apiVersion, object{
		"application": u.site.id("Applications.Core/applications", "shop"), "connections": u.connections(),
		"container": object{"image": u.image(), "ports": object{"http": object{"containerPort": 8080}}},
	}}
}

func compute(u use) resource {
	return resource{typeCompute, coreAPIVersion, object{
		"application": u.site.id("Radius.Core/applications", "store"), "environment": u.site.environment, "connections": u.connections(),
		"containers": object{"main": object{"image": u.image()}},
	}}
}

func adopted(u use) object {
	annotations := object{"radapp.io/enabled": "true", "radapp.io/environment": u.site.environment}
	if source, ok := u.design.source(u.item); ok {
		annotations["radapp.io/connection-db"] = recipeName(source.name, u.site.renames[source.name])
	}
	labels := object{"app": u.name}
	return object{
		"apiVersion": "apps/v1", "kind": "Deployment", "metadata": object{"name": u.name, "annotations": annotations},
		"spec": object{"selector": object{"matchLabels": labels}, "template": object{
			"metadata": object{"labels": labels},
			"spec":     object{"containers": []any{object{"name": "main", "image": u.image()}}},
		}},
	}
}

// connectedVersion is the variable in which a workload has the version of its source.
const connectedVersion = "$CONNECTION_DB_APPLIED"

func workloadFacts(u use) oracle.Facts {
	fields := map[string]string{"image": u.image(), "paused": "false"}
	if source, ok := u.design.source(u.item); ok {
		if source.driver.bundled == "" {
			fields[connectedVersion] = strconv.Itoa(source.version)
		}
		if source.driver.name != "nested" && !source.has("hook") { // The nested recipe returns no password.
			_, login := source.dataKeys()
			fields["$CONNECTION_DB_PASSWORD"] = oracle.PasswordOf + login
		}
	}
	return oracle.Facts{"Deployment/" + u.name: fields}
}

const (
	bicepWorkload = `resource NAME 'core/ConfigMap@v1' = { metadata: { name: 'NAME' }, data: { version: 'VERSION' } }
resource NAMELogin 'core/Secret@v1' = { metadata: { name: 'NAME-login' }, stringData: { token: token } }
resource NAMEService 'core/Service@v1' = { metadata: { name: 'NAME' }, spec: { selector: { app: 'NAME' }, ports: [{ port: 80 }] } }
resource NAMEWeb 'apps/Deployment@v1' = {
  metadata: { name: 'NAME' }
  spec: {
    replicas: 1
    selector: { matchLabels: { app: 'NAME' } }
    template: {
      metadata: { labels: { app: 'NAME' } }
      spec: { containers: [{
        name: 'main'
        image: 'example.test/web:VERSION'
        env: [{ name: 'TOKEN', valueFrom: { secretKeyRef: { name: NAMELogin.metadata.name, key: 'token' } } }]
      }] }
    }
  }
}
`
	bicepDatabase = `resource NAMEData 'apps/StatefulSet@v1' = {
  metadata: { name: 'NAME-db' }
  spec: {
    replicas: SHARDS
    podManagementPolicy: 'Parallel'
    selector: { matchLabels: { app: 'NAME-db' } }
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' }
    template: { metadata: { labels: { app: 'NAME-db' } }, spec: { containers: [{ name: 'db', image: 'example.test/db:1' }] } }
    volumeClaimTemplates: [{
      metadata: { name: 'data' }
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    }]
  }
}
`
	bicepBroken = "resource NAMEBroken 'core/ConfigMap@v1' = { metadata: { name: 'NAME_Broken' } }\n"
)

// when returns a text if a condition holds.
func when(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

func (u use) shards() int {
	if u.has("small") {
		return 1
	}
	return 2
}

func (u use) fill(text string) string {
	return strings.NewReplacer("NAME", u.name, "VERSION", u.versionText(), "SHARDS", strconv.Itoa(u.shards())).Replace(text)
}

func objects(u use) string {
	return u.fill(bicepWorkload + when(!u.has("stateless"), bicepDatabase) + when(u.has("broken"), bicepBroken))
}

func objectFacts(u use) oracle.Facts {
	f := oracle.Facts{
		"ConfigMap/" + u.name: {"version": u.versionText()}, "Secret/" + u.name + "-login": {"token": u.site.token()},
		"Service/" + u.name: {}, "Deployment/" + u.name: {"image": u.image(), "replicas": "1", "$TOKEN": u.site.token()},
	}
	if !u.has("stateless") {
		f["StatefulSet/"+u.name+"-db"] = map[string]string{"replicas": strconv.Itoa(u.shards())}
		for i := range u.shards() {
			f[fmt.Sprintf("PersistentVolumeClaim/data-%s-db-%d", u.name, i)] = nil
		}
	}
	if u.has("broken") {
		f["ConfigMap/"+u.name+"_Broken"] = nil
	}
	return f
}
