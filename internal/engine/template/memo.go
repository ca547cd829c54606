package template

// A memo is not charged to the budget, so these limit its memory.
const (
	maxMemoCalls = 64
	maxMemoBytes = 16 << 10
)

// memo holds the results of user-defined functions in the properties of one resource, by the text of their calls. Bicep writes out a
// variable that reads a resource wherever it is used, so the same call can occur dozens of times.
type memo map[string]memoEntry

type memoEntry struct {
	value any
	// secretReads is Expansion.secretReads before the call. The entry holds only until the next such read, because a secret
	// result must be tracked, and a new secret can change what is secret in a live resource.
	secretReads int
}

// memoKey returns the text of x if it is a call whose result depends on nothing else.
func (e *evaluator) memoKey(x expression) (key string, ok bool) {
	c, isCall := x.(*call)
	if !isCall || c.user == nil || e.memo == nil || len(e.lambdas) > 0 {
		return "", false
	}
	return c.text, true
}

// memoized is [evaluator.compacted] for an expression that may have been evaluated before.
func (e *evaluator) memoized(x expression) (any, error) {
	key, ok := e.memoKey(x)
	if !ok {
		return e.compacted(x)
	}
	reads := e.p.secretReads
	if entry, found := e.memo[key]; found && entry.secretReads == reads {
		return entry.value, nil
	}

	v, err := e.compacted(x)
	if err != nil {
		return nil, err
	}
	if len(e.memo) < maxMemoCalls && measure(v, maxMemoBytes).bytes <= maxMemoBytes {
		e.memo[key] = memoEntry{value: v, secretReads: reads}
	}
	return v, nil
}
