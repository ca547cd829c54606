package tfstate

import (
	"sync"
	"time"

	"github.com/radial-project/radial/internal/runtime/task"
)

// writePatience is how long a program waits for its state to be stored before it goes on.
const writePatience = time.Second

// writeQueue stores the states of a program in the background, in order. A state that is still waiting is replaced by a newer
// one, so the queue holds at most two.
type writeQueue struct {
	mu sync.Mutex
	// last is the newest state, and waiting is true until its write starts.
	last    []byte
	waiting bool
	// idle is closed when nothing is left to store. It is nil while no write is in progress.
	idle chan struct{}
	// err is the result of the latest write that has ended.
	err error
}

// add queues a state. It returns the result of its write, or nil if that is not known within writePatience.
func (q *writeQueue) add(state []byte, save func([]byte) error) error {
	q.mu.Lock()
	q.last, q.waiting = state, true
	behind := q.idle != nil
	if !behind {
		q.idle = make(chan struct{})
		task.Essential(func() { q.work(save) })
	}
	idle := q.idle
	q.mu.Unlock()
	if behind { // The program has waited for the earlier state in vain.
		return nil
	}
	select {
	case <-idle:
		q.mu.Lock()
		defer q.mu.Unlock()
		return q.err
	case <-time.After(writePatience):
		return nil
	}
}

func (q *writeQueue) work(save func([]byte) error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.waiting {
		state := q.last
		q.waiting = false
		q.mu.Unlock()
		err := task.Catch(func() error { return save(state) })
		q.mu.Lock()
		q.err = err
	}
	close(q.idle)
	q.idle = nil
}

// latest returns the newest state that was added, or nil.
func (q *writeQueue) latest() []byte {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.last
}

// wait returns the newest state and the result of its write, once that has ended.
func (q *writeQueue) wait() ([]byte, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.idle != nil {
		idle := q.idle
		q.mu.Unlock()
		<-idle
		q.mu.Lock()
	}
	return q.last, q.err
}
