package extension

import "github.com/radial-project/radial/internal/core"

// ValueGuard decides whether a write may replace the live values of a Kubernetes object. Its methods are called concurrently.
type ValueGuard interface {
	// Recorded returns the reference that the owner's last known write of an object has left. It is zero if there is none.
	Recorded(object core.ID) Ref
	// Check is called before a write, which its error refuses. A later call for the same object corrects the earlier one.
	Check(Write) error
}

// Write is what a [ValueGuard] learns about the write of an object. It contains secrets.
type Write struct {
	Object          core.ID
	Kind, Namespace string
	// New reports that the object is not known to exist.
	New    bool
	Values []Value
	// Claims lists the existing volume claims that the owner begins to use with this write.
	Claims []core.ID
}

// Value is a key of a Secret, or an environment variable of a workload.
type Value struct {
	Name string
	// Live is empty for a value that the write adds, and Desired for one that it removes.
	Live, Desired string
	// Recorded reports that the owner's record explains Live: the owner has written it, or another client has changed what it wrote.
	Recorded bool
}

// IsReplaced reports whether the write changes or removes a live value.
func (v Value) IsReplaced() bool { return v.Live != "" && v.Live != v.Desired }
