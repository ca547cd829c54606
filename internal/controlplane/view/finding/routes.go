package finding

import (
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
)

// Routes adds the route of [arm.FindingsPath]. Each source decides what its caller may see.
func (s *Service) Routes(add auth.AddRoute) {
	add(armhttp.SystemPattern+"/findings", auth.Methods{"GET": auth.AnyRole.To(s.serveList).As(quota.Lists)})
}

func (s *Service) serveList(w http.ResponseWriter, r *armhttp.Request) error {
	parameters := r.URL.Query()
	subjects, err := parseSubjects(parameters["id"])
	if err != nil {
		return err
	}
	if err := s.checkSources(parameters["source"]); err != nil {
		return err
	}

	q := Query{Subjects: subjects, Sources: parameters["source"]}
	if namespace := parameters.Get("namespace"); namespace != "" {
		if q.Elsewhere, err = s.Elsewhere(r.Context(), namespace); err != nil {
			return err
		}
	}

	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, s.List(r.Context(), q))
}

func parseSubjects(texts []string) (ids []core.ID, _ error) {
	if len(texts) > arm.MaxFindingSubjects {
		return nil, core.Errorf(core.CodeBadRequest, "id is given %d times, but at most %d are allowed", len(texts), arm.MaxFindingSubjects).
			WithTarget("id")
	}
	for _, text := range texts {
		if err := core.CheckIDLength(text); err != nil {
			return nil, err
		}
		id, _ := core.ParseID(text) // An invalid one is no resource.
		if !id.IsResource() {
			return nil, core.Errorf(core.CodeBadRequest, "invalid value %.200q for id: must be the id of a resource or a stack", text).
				WithTarget("id")
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// checkSources refuses a misspelled source, whose empty list would read as healthy.
func (s *Service) checkSources(names []string) error {
	var known []string
	for _, source := range s.Sources {
		known = append(known, source.Name)
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return core.Errorf(core.CodeBadRequest, "invalid value %.80q for source: must be one of %s", name, strings.Join(known, ", ")).
				WithTarget("source")
		}
	}
	return nil
}
