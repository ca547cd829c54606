package constraint

import (
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store/recent"
)

// These limit the cache to a few megabytes.
const (
	maxCachedEnvironments     = 32
	maxCachedEnvironmentBytes = 16 << 10
)

// constraintCache holds decoded environments, so that not every write decodes the same rules. Its values must not be changed.
type constraintCache struct {
	mu      sync.Mutex
	entries *recent.Map[recipe.Environment]
}

// constraintKey returns the key of an environment, or "" if it is too large. The key contains the properties, so no entry is stale.
func constraintKey(environment core.Resource) string {
	if len(environment.Properties) > maxCachedEnvironmentBytes {
		return ""
	}
	return environment.ID.String() + "\x00" + string(environment.Properties)
}

func (c *constraintCache) get(key string) (recipe.Environment, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		c.entries = recent.NewMap[recipe.Environment](maxCachedEnvironments)
	}
	return c.entries.Get(key)
}

// put follows a call of get. It does nothing for an empty key.
func (c *constraintCache) put(key string, settings recipe.Environment) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if key != "" {
		c.entries.Put(key, settings)
	}
}
