package dashboard

import (
	"cmp"
	"net/http"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// Routes adds the dashboard's files, which are public because the page has to load before it can sign in, and
// the permissions with which it decides what to offer.
func Routes(add auth.AddRoute) {
	files := auth.Methods{"GET": auth.Public.To(func(w http.ResponseWriter, r *armhttp.Request) error {
		return Serve(w, r.Request, r.Vars["file"])
	})}
	add("dashboard", files)
	add("dashboard/{file...}", files)
	add(armhttp.SystemPattern+"/permissions", auth.Methods{"GET": auth.Authenticated.ToSystem(getPermissions)})
}

func getPermissions(w http.ResponseWriter, r *armhttp.Request) error {
	id, err := core.ParseID(cmp.Or(r.Query("id"), armhttp.LocalPlane.String()))
	if err != nil {
		return core.Errorf(core.CodeBadRequest, "invalid value for id: %w", err).WithTarget("id")
	}
	out := wire.Permissions{Denied: map[string]string{}}
	if caller := auth.From(r.Context()); caller != nil {
		out.Principal = caller.Principal().String()
		for _, verb := range []auth.Verb{auth.Read, auth.Operate, auth.Write, auth.Delete, auth.Govern} {
			d, err := caller.MayRequest(r.Context(), auth.Access{Verb: verb, ID: id})
			if err != nil {
				return err
			}
			if !d.Allowed {
				out.Denied[string(verb)] = d.Reason
			}
		}
	}
	return armhttp.WriteJSON(w, http.StatusOK, out)
}
