package recipes

import (
	"cmp"
	"crypto/sha256"
	"embed"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
)

const (
	// TemplateFile is the name of the ARM template in a recipe's folder.
	TemplateFile = "template.json"
	// SourceFile is the name of the Bicep file from which the template of a folder is compiled.
	SourceFile = "main.bicep"
	// SharedDir holds the files that each [SourceFile] imports.
	SharedDir = "shared"
	// ModuleFile is the name of the only file of a recipe that the server runs as a Terraform module.
	ModuleFile = "main.tf"
)

// BuiltinPrefix begins the path of a template that the server has itself. Such a recipe needs no registry.
// For one of [Local] or [Optional], the path goes on with DIR, which follows the server, or with DIR@DIGEST.
const BuiltinPrefix = "builtin:"

// The paths of the built-in templates.
const (
	Gateway       = BuiltinPrefix + "gateways"
	DaprComponent = BuiltinPrefix + "daprcomponent"
)

// Builtin returns the built-in template with a path, or false if there is none.
func Builtin(path string) ([]byte, bool) {
	if path != Gateway && path != DaprComponent {
		return nil, false
	}
	return Recipe{Dir: strings.TrimPrefix(path, BuiltinPrefix)}.Template(), true
}

// Recipe is an embedded recipe for one resource type.
type Recipe struct {
	// Type is the resource type that it provisions.
	Type string
	// Name is the name to register it under.
	Name string
	// Dir is its folder in [Files]; recipes for several types share one.
	Dir string
	// Storage reports whether it claims a persistent volume unless its parameter "storage" is empty.
	Storage bool
	// ConnectionSecrets reports whether it asks for the secret values of connections, which it puts into a Secret.
	ConnectionSecrets bool
}

//go:generate go run ../tools/recipegen

//go:embed */* job.sh
var files embed.FS

// JobScript is the shell script that runs each step of the Jobs that write, list and restore backups.
//
//go:embed job.sh
var JobScript string

// Files returns the folders of all recipes, and the files that they share.
func Files() fs.FS { return files }

// Template returns the recipe's ARM template, or its [ModuleFile] if it has only that.
func (r Recipe) Template() []byte {
	name := TemplateFile
	if optional[r.Dir].module {
		name = ModuleFile
	}

	content, err := files.ReadFile(r.Dir + "/" + name)
	if err != nil {
		panic(fmt.Sprintf("recipes: %v", err)) // The files are embedded, so this is a programming error.
	}
	return content
}

// Path returns the template path of this release's version of the recipe, which is builtin:DIR@DIGEST.
func (r Recipe) Path() string {
	return fmt.Sprintf("%s%s@sha256:%x", BuiltinPrefix, r.Dir, sha256.Sum256(r.Template()))
}

// Follows reports whether a template path names one of [Local] or [Optional] without a digest.
func Follows(path string) bool {
	return strings.HasPrefix(path, BuiltinPrefix) && releasedPaths()[path] != ""
}

// Pinned returns the path of this release's version of the recipe that a path names, or any other path unchanged.
func Pinned(path string) string { return cmp.Or(releasedPaths()[Unpinned(path)], path) }

// Unpinned returns the path of one of [Local] or [Optional] without its digest, or any other path unchanged.
func Unpinned(path string) string {
	if source, _, _ := strings.Cut(path, "@"); Follows(source) {
		return source
	}
	return path
}

var releasedPaths = sync.OnceValue(func() map[string]string {
	paths := map[string]string{}
	for _, r := range slices.Concat(Local(), Optional()) {
		paths[BuiltinPrefix+r.Dir] = r.Path()
	}
	return paths
})

// LockedParameters returns the parameters that choose the code which runs, and which a new registration therefore locks. Only the
// recipes of servers and the optional ones have any.
func (r Recipe) LockedParameters() []string {
	if o, ok := optional[r.Dir]; ok {
		return slices.Clone(o.locked)
	}
	if !r.Storage {
		return nil
	}
	return []string{"image", "backupImage"}
}

// ParameterUnprivilegedOwner gives a new database an owner who is no superuser.
const ParameterUnprivilegedOwner = "unprivilegedOwner"

// Local returns the recipes that a new installation, radial init and developer mode register, in a stable order.
func Local() []Recipe {
	return []Recipe{
		{Type: "Applications.Datastores/redisCaches", Name: "default", Dir: "redis", Storage: true},
		{Type: "Applications.Datastores/mongoDatabases", Name: "default", Dir: "mongodb", Storage: true},
		{Type: "Applications.Messaging/rabbitMQQueues", Name: "default", Dir: "rabbitmq", Storage: true},
		{Type: "Applications.Core/extenders", Name: "postgresql", Dir: "postgresql", Storage: true},
		{Type: "Radius.Messaging/rabbitMQ", Name: "default", Dir: "rabbitmq", Storage: true},
		{Type: "Radius.Storage/objectStorage", Name: "default", Dir: "objectstorage", Storage: true},
		{Type: "Radius.Data/mySqlDatabases", Name: "default", Dir: "mysql", Storage: true},
		{Type: "Radius.Data/neo4jDatabases", Name: "default", Dir: "neo4j", Storage: true},
		{Type: "Radius.Data/redisCaches", Name: "default", Dir: "redis", Storage: true},
		{Type: "Radius.Data/postgreSqlDatabases", Name: "default", Dir: "postgresql", Storage: true},
		{Type: "Radius.Data/mongoDatabases", Name: "default", Dir: "mongodb", Storage: true},
		{Type: "Radius.Compute/containers", Name: "default", Dir: "containers", ConnectionSecrets: true},
		{Type: "Radius.Compute/routes", Name: "default", Dir: "routes"},
		{Type: "Radius.Compute/persistentVolumes", Name: "default", Dir: "persistentvolumes"},
		{Type: "Radius.Security/secrets", Name: "default", Dir: "secrets"},
	}
}

// The next label and annotation have no constants, because only the templates write them.

// radapp.io/environment holds the name of the environment.
//
//radial:label on objects of the bundled recipes for Radius.Compute and Radius.Security; by the recipe

// radapp.io/secret-version holds the version of the Secret with the secrets of connections, so that a change restarts the pods.
//
//radial:annotation on pod templates of Radius.Compute/containers; by the recipe
