package rows

// Dialect holds the SQL that differs between databases.
type Dialect struct {
	// Seq is the column of operations that has the order of acceptance.
	Seq string
	// ManifestKey is the column that finds a manifest by its namespace in lower case.
	ManifestKey string
	// True is the boolean as partial indexes spell it.
	True string
	// NoIndex before a column keeps the planner from using that column's index.
	NoIndex string
	// InList after a column matches the elements of $1, a slice that List has converted.
	InList string
	List   func(slice any) any
	// BoundPage, if set, wraps the clauses of a list from FROM on, so that it selects little more than [PageBytes].
	BoundPage func(from string) string

	// EdgesOf and OutputsOf aggregate the details of the resource r for [rules.ParseBelongings].
	EdgesOf, OutputsOf string
	// KeepWrite, followed by an unused tag, is a resource's entity tag after a change of status; see [store.SameWrite].
	KeepWrite string
	// WithoutInputs is a resource's secrets without [store.InputsSecret].
	WithoutInputs string

	// InsertManifest takes the key, the namespace and the manifest. InsertAudit takes a JSON array of records.
	InsertManifest, InsertAudit string
	// InsertMessages takes an operation's id and a JSON array. PutOutputs takes a resource's key and [OutputRows].
	InsertMessages, PutOutputs string

	// ExpireBatch is how many expired operations may end in one transaction.
	ExpireBatch int
	// KeysetGone recognises the error of a race between disabling a keyset and a write that is sealed with it.
	KeysetGone func(error) bool
	Locks      Locks
}

// Locks holds the SQL that takes locks. It is empty for a database with a single writer.
type Locks struct {
	// Rows and FreeRows end a SELECT that locks its rows. FreeRows skips those that are locked already.
	Rows, FreeRows string
	// Keysets serialises the steps of a key rotation. Everything keeps other writers out during an import.
	Keysets, Everything string
	// Resource locks the resource with the key $1.
	Resource string
	// For the operation $1, Operation locks its resource, Children the set of its children, and Parking both.
	// Family locks all that its cancellation can change.
	Operation, Children, Parking, Family string
}

// lock queues one of the statements of [Locks], if the database has it.
func lock(t Tx, statement string, args ...any) {
	if statement != "" {
		t.Exec(statement, args...)
	}
}
