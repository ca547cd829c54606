package boundary

// Enforcement says where the boundary of a request is checked. Every route with a method other than GET and HEAD declares one.
type Enforcement int

const (
	// Undeclared is valid only for GET and HEAD.
	Undeclared Enforcement = iota
	// Exempt is for a route that writes and deletes no resource of an environment.
	Exempt
	// AtAdmission is for a route whose changes all pass the steps of package admission, which check each resource.
	AtAdmission
	// AtParent is for an action. The server checks the resource in its path before it calls the handler.
	AtParent
	// InHandler is for a route that finds what it affects in a record, a template or a list of dependents, and checks that with [From].
	InHandler
)
