package product

import (
	"path"
	"slices"
	"strings"
)

// Product is a kind of server. The zero value of each field promises nothing.
type Product struct {
	// Name is the folder of its bundled recipe, the value of its declaration and the prefix of its objects. It is empty without a recipe.
	Name string
	// Title is its name in messages.
	Title string
	// Types are the last segments of its resource types. The first row with a type is the product of that type.
	Types []string
	// Images are the last segments of the repositories whose tags are its versions.
	Images []string
	// Optional lists the resource types for which an Owner can register its recipe as builtin:NAME, if no environment starts with it.
	Optional []string
	// OtherPrefixes begin the names of the objects that its other bundled recipes create.
	OtherPrefixes []string

	// Cache means that its applications expect it to start empty at times.
	Cache bool
	// Eviction is set if it has a setting to delete keys when its memory is full.
	Eviction Eviction
	// UnprivilegedOwner means that its recipe has the parameter of that name.
	UnprivilegedOwner bool
	// InitialInputs are the other properties and parameters that apply only to a server without data.
	InitialInputs []string

	// Client names the product whose client programs work with it, as package dbclient does.
	Client string
	// Verifiable means that its recipe has a verify.sh, which restores a backup into a throwaway server. It requires Client.
	Verifiable bool
	// BacksUpOnlyDefinitions means that its backups hold no data, so they need neither a schedule nor space.
	BacksUpOnlyDefinitions bool
	// SpaceCheck is the path of the script, among the bundled recipes, that measures the space which a restore requires.
	SpaceCheck string
	// SpaceCheckLoadsBackup means that this script calls load_throwaway.
	SpaceCheckLoadsBackup bool
	// AtomicRestore means that an interrupted restore leaves either the earlier data or the whole backup.
	AtomicRestore bool
	// DropCopy has the SQL that removes the copy of the data which an interrupted restore may leave on the server.
	DropCopy string

	// StartComment is in the start script of every version of its recipe, and tells that script from one of the user.
	StartComment string
	// ScriptFixes lists what a server may lack that has its scripts in its pod template, as before 0.9.0.
	ScriptFixes []ScriptFix
}

// A bundled server runs StartCommand in a shell. It gets its start script and its probe as these variables from a ConfigMap.
const (
	StartCommand  = `eval "${` + StartVariable + `:?}"`
	StartVariable = "START_SCRIPT"
	ReadyVariable = "READY_SCRIPT"
)

// RecipeRevision is what this version's recipes write into AnnotationRevision of their StatefulSets. A recipe with a lower one, or
// none, lacks a mend for an outage, a loss or a leak.
const (
	AnnotationRevision = "radapp.io/recipe-revision"
	RecipeRevision     = 1
)

// ScriptFix is a correction of a start script or of a readiness probe.
type ScriptFix struct {
	// Marker is a text that only the corrected scripts have.
	Marker string
	// Fault says what a server without the correction does. It follows the server's name in a sentence.
	Fault string
	// OnlyReplicated means that a single server does not need it.
	OnlyReplicated bool
	// EarlierReplicas says what remains wrong with a replica that was copied without the correction, until it is rebuilt.
	EarlierReplicas string
}

// Eviction names the settings with which a server deletes keys when its memory is full.
type Eviction struct {
	// Policy chooses the keys, and Limit is the memory in bytes.
	Policy, Limit string
	// ExpiringKeys and AllKeys are the words before the first hyphen of the policies that evict those keys.
	ExpiringKeys, AllKeys string
}

// Named returns the product with a name, or the zero value.
func Named(name string) Product {
	return first(func(p Product) bool { return name != "" && p.Name == name })
}

// OfType returns the product of a resource type, or the zero value.
func OfType(resourceType string) Product {
	isType := func(t string) bool { return strings.EqualFold(t, path.Base(resourceType)) }
	return first(func(p Product) bool { return slices.ContainsFunc(p.Types, isType) })
}

// OfImage returns the product whose versions are the tags of a repository, given by its last segment, or the zero value.
func OfImage(repository string) Product {
	return first(func(p Product) bool { return slices.Contains(p.Images, repository) })
}

func first(matches func(Product) bool) Product {
	if i := slices.IndexFunc(All, matches); i >= 0 {
		return All[i]
	}
	return Product{}
}

// Evictions returns the evictions of all products. A guard looks for each in every server, so that no declaration can hide one.
func Evictions() (all []Eviction) {
	for _, p := range All {
		if p.Eviction != (Eviction{}) && !slices.Contains(all, p.Eviction) {
			all = append(all, p.Eviction)
		}
	}
	return all
}

// ClaimPattern returns the regular expression for the names of the PVCs of all products, which is all that the kubelet's metrics have.
func ClaimPattern() string {
	var prefixes []string
	for _, p := range All {
		if p.Name != "" {
			prefixes = append(prefixes, p.Name)
		}
		prefixes = append(prefixes, p.OtherPrefixes...)
	}

	slices.Sort(prefixes)
	return "(data-)?(" + strings.Join(prefixes, "|") + ")-[a-z0-9]{13}-.+"
}
