package recipe

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/radapp"
)

// state is what this process remembers of one Recipe. Losing it costs only requests, so the zero value is that after a restart.
type state struct {
	// written is the resourceVersion of the controller's last write. An older cached object is read again from the API server, so that a
	// reconcile never acts on a stale status.
	written string
	// verifiedHash is the live hash in its status, once this process has compared it with the resource. isVerified says whether it has.
	verifiedHash string
	isVerified   bool
	// outageRetries counts the consecutive reconciles that could not reach the control plane.
	outageRetries int
	// secret is nil until the controller has looked at the Recipe's Secret.
	secret *secretHistory
	// withoutCheckpoint means that the Recipe is known to neither need nor have a checkpoint.
	withoutCheckpoint bool
	// repeatedDeletion is when the deletion of its resource was last repeated. It outlasts the Recipe.
	repeatedDeletion time.Time
}

// states holds the state of each Recipe by its UID. It is safe for concurrent use.
type states struct {
	mu    sync.Mutex
	byUID map[types.UID]state
}

func (all *states) get(uid types.UID) state {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.byUID[uid]
}

// update changes the state of a Recipe. One that has become zero takes no memory.
func (all *states) update(uid types.UID, change func(*state)) {
	all.mu.Lock()
	defer all.mu.Unlock()
	s := all.byUID[uid]
	change(&s)

	if s == (state{}) {
		delete(all.byUID, uid)
		return
	}
	if all.byUID == nil {
		all.byUID = map[types.UID]state{}
	}
	all.byUID[uid] = s
}

// remembered returns the state of the Recipe of a pass.
func (p *pass) remembered() state { return p.r.states.get(p.recipe.UID) }

// remember changes the state of the Recipe of a pass.
func (p *pass) remember(change func(*state)) { p.r.states.update(p.recipe.UID, change) }

// deletedHooks holds the last versions of the Recipes that were deleted without a finalizer. They are found by name, because that is all
// that a request has. It is safe for concurrent use.
type deletedHooks struct {
	mu     sync.Mutex
	byName map[types.NamespacedName]*radapp.Recipe
}

// get returns nil if no hook of a name awaits its follow-up.
func (all *deletedHooks) get(name types.NamespacedName) *radapp.Recipe {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.byName[name]
}

func (all *deletedHooks) add(name types.NamespacedName, hook *radapp.Recipe) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byName == nil {
		all.byName = map[types.NamespacedName]*radapp.Recipe{}
	}
	all.byName[name] = hook
}

// remove leaves a later hook of the same name in place.
func (all *deletedHooks) remove(name types.NamespacedName, hook *radapp.Recipe) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byName[name] == hook {
		delete(all.byName, name)
	}
}
