package adoption

import (
	"context"
	"reflect"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core/connection"
)

// A password in a team's own Secret may change while the server is down. The Recipe's checkpoint then has it, and it takes precedence
// until the server has accepted it. That includes the server's own answers, which still have the old password when it returns.

// unconfirmedPassword returns a text that changes with such a password, or "" if the Recipe has none.
func unconfirmedPassword(recipe *radapp.Recipe) string {
	if c := meta.FindStatusCondition(recipe.Status.Conditions, radapp.ConditionPasswordUnconfirmed); c != nil {
		return c.Message
	}
	return ""
}

// withNewPassword returns a delivery with the unconfirmed passwords of its Recipe.
func (r *Reconciler) withNewPassword(ctx context.Context, recipe *radapp.Recipe, d delivery) (delivery, error) {
	if !d.usable() || unconfirmedPassword(recipe) == "" {
		return d, nil
	}
	checkpoint, err := pairing.ReadCheckpoint(ctx, r.Reader, recipe)
	if err != nil {
		return delivery{}, err
	}
	if checkpoint == nil {
		return d, nil
	}

	if values, ok := connection.WithPasswords(d.values, checkpoint.Source); ok && !reflect.DeepEqual(values, d.values) {
		d.values = values
		d.ReadAt, d.fromSecret = r.now(), false
	}
	return d, nil
}
