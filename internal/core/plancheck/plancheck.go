// Package plancheck lets the code that changes objects ask whether the plan of its operation has the change.
package plancheck

import "github.com/radial-project/radial/api/arm"

// Checker says what an operation may do. Each method returns an error that names what differs from the plan.
type Checker interface {
	// CheckDeletion is called before an object is deleted or replaced.
	CheckDeletion(o Object) error
	// CheckWrite is called before an object of a deployment or a stack is written. It calls observe if it needs the object's
	// present state.
	CheckWrite(key string, observe func() (Object, error)) error
	// CheckContent is called with the digest of a template that was fetched. See [Recipe] and [Link] for the subject.
	CheckContent(subject, digest string) error
}

// Object is an object in a cluster or a cloud.
type Object struct {
	// Key identifies the object in its template or its inventory, and Address in its Terraform module. Either may be empty.
	Key, Address string
	// Name is for messages.
	Name string
	// UID is empty if it is not known.
	UID string
	// Missing and Delta say what a write would do: create the object, or change these properties. Delta contains no secrets.
	Missing bool
	Delta   []arm.PropertyChange
}

// Recipe is the subject for the recipe of the operation's own resource.
const Recipe = "the recipe"

// Link returns the subject for a linked template or parameter file. uri must have no credentials.
func Link(uri string) string { return "the linked template " + uri }

// None is the checker of a run that no plan limits, and of a preview. It allows everything.
var None Checker = none{}

type none struct{}

func (none) CheckDeletion(Object) error                      { return nil }
func (none) CheckWrite(string, func() (Object, error)) error { return nil }
func (none) CheckContent(string, string) error               { return nil }
