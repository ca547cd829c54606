package rows

// Dialect holds the SQL that differs between databases.
type Dialect struct {
	// Seq is the column that numbers operations in the order of acceptance.
	Seq string
	// ManifestKey is the column to compare with a lower-case namespace.
	ManifestKey string
	// True is the boolean literal that the partial indexes use.
	True string
	// NoIndex is a prefix that prevents the planner from using a column's index.
	NoIndex string
	// InList follows a column and matches the elements of $1, a slice converted by List.
	InList string
	List   func(slice any) any
	// LimitPageBytes, if set, wraps a list query from its FROM clause onward so that it returns little more
	// than maxBytes.
	LimitPageBytes func(from string, maxBytes int) string
	// Name is the expression of the index resources_name: the last segment of r.key. UseNameIndex follows the table
	// if the planner needs a hint to use that index.
	Name, UseNameIndex string

	// EdgesOf and OutputsOf aggregate the edges and outputs of the resource r for [rules.ParseEdgesAndOutputs].
	EdgesOf, OutputsOf string
	// StatusETagPrefix, followed by a new tag, computes a resource's entity tag after a status change; see
	// [store.SameWrite].
	StatusETagPrefix string
	// WithoutInputs is an expression for a resource's secrets without [store.InputsSecret].
	WithoutInputs string
	// HasSession is the condition that the worker of a program lease has a session. It is empty if there are no sessions.
	HasSession string

	// InsertManifest takes the key, the namespace and the manifest. InsertAudit takes a JSON array of records.
	InsertManifest, InsertAudit string
	// InsertMessages takes an operation's id and a JSON array. PutOutputs takes a resource's key and [OutputRows].
	InsertMessages, PutOutputs string

	// ExpireBatch is the maximum number of operations to expire in one transaction.
	ExpireBatch int
	// IsKeysetRace reports whether an error comes from a race between disabling a keyset and a write that is
	// sealed with it.
	IsKeysetRace func(error) bool
	Locks        Locks
}

// Locks holds the SQL that takes locks. It is empty for a database with a single writer.
type Locks struct {
	// Rows and UnlockedRows are suffixes that make a SELECT lock its rows. UnlockedRows skips rows that are
	// already locked.
	Rows, UnlockedRows string
	// Keysets serializes the steps of a key rotation. Everything blocks other writers during an import.
	Keysets, Everything string
	// Resource locks the resource with the key $1.
	Resource string
	// Operation locks the resource of the operation $1, Children locks its set of children, and Parking locks
	// both. Family locks everything that its cancellation can change.
	Operation, Children, Parking, Family string
}

// lock queues one of the statements of [Locks], if the database has it.
func lock(t Tx, statement string, args ...any) {
	if statement != "" {
		t.Exec(statement, args...)
	}
}
