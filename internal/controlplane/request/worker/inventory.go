package worker

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/radial-project/radial/internal/core"
)

// Inventory tracks the stored outputs of a job's resource, so that [Inventory.Replace] writes only the difference.
// It is not safe for concurrent use.
type Inventory struct {
	job     *Job
	outputs map[string]core.Output
}

// NewInventory starts from the outputs that the job was leased with.
func NewInventory(job *Job) *Inventory {
	i := &Inventory{job: job, outputs: make(map[string]core.Output, len(job.Outputs))}
	for _, o := range job.Outputs {
		i.outputs[o.ID.Key()] = o
	}
	return i
}

// Outputs returns the current outputs, sorted by id.
func (i *Inventory) Outputs() []core.Output {
	list := make([]core.Output, 0, len(i.outputs))
	for _, key := range slices.Sorted(maps.Keys(i.outputs)) {
		list = append(list, i.outputs[key])
	}
	return list
}

// Record calls [Job.SaveOutputs] and tracks the change.
func (i *Inventory) Record(ctx context.Context, put []core.Output, drop []core.ID) error {
	if err := i.job.SaveOutputs(ctx, put, drop); err != nil {
		return err
	}
	for _, id := range drop {
		delete(i.outputs, id.Key())
	}
	for _, o := range put {
		i.outputs[o.ID.Key()] = o
	}
	return nil
}

// Replace stores the wanted outputs and drops all others, except those for which retain, if not nil, returns true.
func (i *Inventory) Replace(ctx context.Context, want []core.Output, retain func(core.Output) bool) error {
	put, drop := i.difference(want, retain)
	return i.Record(ctx, put, drop)
}

func (i *Inventory) difference(want []core.Output, retain func(core.Output) bool) (put []core.Output, drop []core.ID) {
	unwanted := maps.Clone(i.outputs)
	for _, o := range want {
		key := o.ID.Key()
		if !reflect.DeepEqual(unwanted[key], o) {
			put = append(put, o)
		}
		delete(unwanted, key)
	}
	for _, o := range unwanted {
		if retain == nil || !retain(o) {
			drop = append(drop, o.ID)
		}
	}
	return put, drop
}
