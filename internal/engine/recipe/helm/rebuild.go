package helm

import "context"

// followRebuild makes a release run its hooks again in a cluster that has replaced its own. It is installed anew, unless one of its
// objects was restored: the hooks of an installation must not meet existing data, so that is an upgrade. Generated values stay.
func (r *release) followRebuild(ctx context.Context) error {
	if r.state.ConfigID == "" {
		return nil
	}
	id, err := r.cluster.ConfigID(ctx)
	if err != nil || id == "" || id == r.state.ConfigID {
		return err
	}

	for _, o := range r.recorded() {
		live, err := r.lookup(ctx, o)
		if err != nil {
			return err
		}
		if live != nil {
			r.state.Inputs, r.state.ConfigID = "", id
			return nil
		}
	}
	r.state.uninstalled()
	return nil
}
