package arm

// QueryNamespaceUID is the query parameter in which a controller names the uid of its Recipe's namespace. With it, a deletion in an
// environment that keeps data never waits for approval: it succeeds, and leaves a pending deletion, which a write takes back. That keeps
// running until nothing uses it and its deletion has any approval that it needs. [SourcePendingDeletions] lists them.
const QueryNamespaceUID = "namespaceUid"

// These query parameters accompany [QueryNamespaceUID] in a deletion. With QueryUsedBy, which names what still uses the resource, a
// database becomes or stays a pending deletion. With the value true for QueryOneWindow, it does so for at most one
// recovery window.
const (
	QueryUsedBy    = "usedBy"
	QueryOneWindow = "oneWindow"
)

// MaxUsedBy is the length in bytes at which the value of [QueryUsedBy] is cut.
const MaxUsedBy = 250
