package pause

import (
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
)

// Routes adds the routes of the pause. Its status needs no role, because the store may have lost the caller's.
func (s *Service) Routes(add auth.AddRoute) {
	const path = armhttp.SystemPattern + "/pause"
	add(path, auth.Methods{"GET": auth.Authenticated.ToSystem(s.serveStatus)})
	add(path+"/differences", auth.Methods{"GET": auth.PlaneAdministration.ToSystem(s.serveDiff).As(quota.Lists)})
	add(path+"/resume", auth.Methods{"POST": auth.PlaneAdministration.ToSystem(s.serveResume).As(quota.Lists).Within(boundary.Exempt)})
}

func (s *Service) serveStatus(w http.ResponseWriter, r *armhttp.Request) error {
	status, err := s.Status(r.Context())
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, status)
}

func (s *Service) serveDiff(w http.ResponseWriter, r *armhttp.Request) error {
	diff, err := s.diff(r.Context())
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, diff)
}

// serveResume ends the pause if there is one, and returns the status that follows.
func (s *Service) serveResume(w http.ResponseWriter, r *armhttp.Request) error {
	body, err := armhttp.ReadBody(w, r, armhttp.MediaJSON)
	if err != nil {
		return err
	}
	var request arm.Resume
	if err := armhttp.Decode(body, &request); err != nil {
		return err
	}

	status, err := s.Status(r.Context())
	if err != nil {
		return err
	}
	if !status.Paused {
		return armhttp.WriteJSON(w, http.StatusOK, status)
	}

	if !request.Force {
		diff, err := s.diff(r.Context())
		if err != nil {
			return err
		}
		if err := checkHarmless(diff); err != nil {
			return err
		}
	}
	if err := s.endPause(r.Context()); err != nil {
		return err
	}
	return s.serveStatus(w, r)
}

// checkHarmless returns an error if resuming may cost data.
func checkHarmless(diff arm.StoreDiff) error {
	const next = "See radial store diff, correct what it names, and then run radial store resume --force"
	if i := slices.IndexFunc(diff.Differences, func(d arm.StoreDifference) bool { return d.DataAtRisk }); i >= 0 {
		d := diff.Differences[i]
		return core.Errorf(core.CodePaused, "Radial stays paused, because data is at risk. %s: %s. %s", d.Object, d.Message, next)
	}
	if len(diff.Unchecked) > 0 {
		return core.Errorf(core.CodePaused, "Radial stays paused, because it could not compare %s. %s", diff.Unchecked[0], next)
	}
	return nil
}

// CheckController answers a controller's request with an outage while Radial is paused, so that it keeps the data that its cluster has.
// Call it before the authorization: a controller withdraws connection data that is refused, and the store's roles may be out of date.
func (s *Service) CheckController(r *armhttp.Request) error {
	if r.Header.Get(arm.HeaderOwnerNamespace) == "" {
		return nil
	}
	err := s.Check(r.Context())
	if paused := core.PauseOf(err); paused != nil {
		return core.Errorf(core.CodeUnavailable, "%s", paused.Message).WithDetails(*paused)
	}
	return err
}

// CheckDeletion refuses a deletion or a purge while Radial is paused, also of something that the store does not know. Access can
// still be revoked, because the store may have brought it back.
func (s *Service) CheckDeletion(r *armhttp.Request) error {
	if len(r.Segments) == 0 { // The path is the root or is invalid, which its endpoint reports.
		return nil
	}

	revokes := strings.Contains(strings.ToLower(r.URL.Path), "/providers/system.") || strings.Contains(r.Pattern, "/members/")
	forgets := r.Method == http.MethodPost && strings.EqualFold(r.Segments[len(r.Segments)-1], arm.ActionForget)
	if forgets || strings.HasSuffix(r.Pattern, "/expunge") || (r.Method == http.MethodDelete && !revokes) {
		return s.Check(r.Context())
	}
	return nil
}
