package radapp

// ConditionPaused is present on a Recipe while Radial is paused, because its store is older than the cluster or is another one.
// Its reason is ReasonStoreMismatch.
const (
	ConditionPaused     = "Paused"
	ReasonStoreMismatch = "StoreMismatch"
)
