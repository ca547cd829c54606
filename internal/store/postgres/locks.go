package postgres

// Before it writes, a transaction takes advisory locks, which last until it ends. The name of a lock starts
// with one of four classes:
//
//   - resourceLock is taken exclusively to change a resource.
//   - membersLock covers the members of a scope, application or environment. It is shared to add a reference,
//     and exclusive to delete an unreferenced target, so that the two cannot interleave.
//   - childrenLock covers the children of an operation. It is taken to park the operation or to finish a child.
//   - claimLock is taken to claim an output.
//
// To avoid deadlocks, locks are taken in this order, and by hash within one statement. PostgreSQL detects the
// deadlocks that remain possible, such as when a member moves to another application, and the write is retried.
//
// Locking first also orders the feed. PostgreSQL assigns a transaction id at the first write, so the later of
// two transactions that change a resource has the higher id.

const (
	resourceLock = "0"
	membersLock  = "1"
	childrenLock = "2"
	claimLock    = "3"
)

// lockTimeout limits lock waits in a shared batch, so that one blocked write does not delay the others. After a
// timeout, each write is retried separately without this limit.
const lockTimeout = `(SELECT set_config('lock_timeout', '100ms', true))`

// lockNames takes the locks named in $1, exclusively where $2 is true. lockNamesWithTimeout does the same for a
// shared batch.
const (
	lockNames            = `SELECT ` + lockSorted
	lockNamesWithTimeout = `SELECT ` + lockTimeout + `, ` + lockSorted
)

const lockSorted = `CASE WHEN x THEN pg_advisory_xact_lock(h)::text ELSE pg_advisory_xact_lock_shared(h)::text END
	FROM (SELECT left(n, 1) AS c, hashtextextended(n, 0) AS h, bool_or(x) AS x
		FROM unnest($1::text[], $2::bool[]) u (n, x) GROUP BY 1, 2 ORDER BY 1, 2) s`

// lockOperation locks the resource of an operation.
const lockOperation = `SELECT pg_advisory_xact_lock(hashtextextended('` + resourceLock +
	`' || resource_key, 0))::text FROM operations WHERE id = $1`

// lockOperations locks the resources of a batch of operations.
const lockOperations = `SELECT ` + lockTimeout + `, pg_advisory_xact_lock(h)::text FROM (
	SELECT hashtextextended('` + resourceLock + `' || resource_key, 0) AS h
	FROM operations WHERE id = ANY ($1::text[]) GROUP BY 1 ORDER BY 1) s`

// lockOne returns a statement that takes an exclusive lock of the given class on $1.
func lockOne(class string) string {
	return `SELECT pg_advisory_xact_lock(hashtextextended('` + class + `' || $1::text, 0))::text`
}

// lockParking locks an operation's resource and its set of children.
const lockParking = `SELECT pg_advisory_xact_lock(hashtextextended('` + resourceLock + `' || resource_key, 0))::text,
	pg_advisory_xact_lock(hashtextextended('` + childrenLock + `' || id, 0))::text FROM operations WHERE id = $1`

// lockFamily locks the resources of an operation and its live descendants, and every set of children that one
// of them belongs to.
const lockFamily = `WITH RECURSIVE f AS (SELECT id, resource_key, parent FROM operations WHERE id = $1
	UNION SELECT c.id, c.resource_key, c.parent FROM operations c JOIN f ON c.parent = f.id WHERE c.ended = 0)
	SELECT pg_advisory_xact_lock(h)::text FROM (SELECT left(n, 1) AS c, hashtextextended(n, 0) AS h FROM (
		SELECT '` + resourceLock + `' || resource_key AS n FROM f
		UNION SELECT '` + childrenLock + `' || parent FROM f WHERE parent IS NOT NULL) u
		GROUP BY 1, 2 ORDER BY 1, 2) s`

// lockClaims locks outputs by their keys.
const lockClaims = `SELECT pg_advisory_xact_lock(h)::text FROM (
	SELECT hashtextextended('` + claimLock + `' || k, 0) AS h FROM unnest($1::text[]) AS u (k) GROUP BY 1 ORDER BY 1) s`

// lockSet collects the locks to take in one statement.
type lockSet struct {
	names     []string
	exclusive []bool
}

func (l *lockSet) add(class, name string, exclusive bool) {
	if name != "" {
		l.names = append(l.names, class+name)
		l.exclusive = append(l.exclusive, exclusive)
	}
}

func (t *tx) lock(l lockSet) {
	if t.batched {
		t.Exec(lockNamesWithTimeout, l.names, l.exclusive)
	} else {
		t.Exec(lockNames, l.names, l.exclusive)
	}
}
