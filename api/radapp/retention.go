package radapp

// Values of a deletion policy. If a Recipe, its registered recipe and its environment differ, Retain applies.
const (
	DeletionPolicyDelete = "Delete"
	DeletionPolicyRetain = "Retain"
)

// Names that control the deletion of resources. docs/guides/change-a-recipe.md describes them.
const (
	// AnnotationProtect protects the resource of a Recipe if it is "true". It is also the name of the tag that
	// protects any resource.
	AnnotationProtect = "radapp.io/protect"
	// TagDeletionPolicy is the tag that holds the deletion policy of a single resource.
	TagDeletionPolicy = "radapp.io/deletion-policy"
	// TagRetained is set by the control plane to the time at which it retained a resource that its owner no
	// longer requests.
	TagRetained = "radapp.io/retained"
)
