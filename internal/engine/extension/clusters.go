package extension

import (
	"errors"
	"fmt"
)

var (
	// ErrUnknownCluster is wrapped by the error for a cluster that is neither a member nor registered. It may well exist.
	ErrUnknownCluster = errors.New("there is no cluster")
	// ErrClusterRemoved is wrapped by the error for an unknown cluster that an administrator has given up.
	ErrClusterRemoved = fmt.Errorf("%w of this name any more", ErrUnknownCluster)
)
