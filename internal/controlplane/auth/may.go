package auth

import "context"

// May reports whether who has an access, without auditing it. It is for finding
// out how far an action that is already allowed may reach.
func (a *Authorizer) May(ctx context.Context, who Identity, access Access) (bool, error) {
	d, err := a.h.decide(ctx, who, &want{Access: access})
	return d.Allowed, err
}
