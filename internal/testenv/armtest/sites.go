package armtest

import (
	"net/http"
	"slices"
	"strings"
)

func (p path) isSite() bool { return p.is(typeSite) || p.is(typeSite+"/slots") }

// moveSiteConfig writes the siteConfig of a site to its config/web, which alone shows most of it (pulumi/pulumi-azure-native issue 1468).
func (s *Server) moveSiteConfig(site *resource, method string, by author) {
	config, _ := at(site.body, "properties.siteConfig").(object)
	if !site.isSite() || len(config) == 0 {
		return
	}

	if method == http.MethodPut {
		web := s.find(site.id + "/config/web")
		body := object{"properties": clone(config)}
		fill(body, clone(web.written))
		s.store(web.path, body, by)
	}
	for name := range config {
		if name != "alwaysOn" && name != "linuxFxVersion" {
			config[name] = nil
		}
	}
}

// removeEmptyPlan deletes a plan with its last site, unless the request forbids it (pulumi/pulumi-azure-native issue 1529).
func (s *Server) removeEmptyPlan(q request, site *resource) {
	plan := textAt(site.body, "properties.serverFarmId")
	uses := func(r *resource) bool {
		return !within(r.id, site.id) && strings.EqualFold(textAt(r.body, "properties.serverFarmId"), plan)
	}
	if site.isSite() && plan != "" && q.query.Get("deleteEmptyServerFarm") != "false" && !slices.ContainsFunc(s.sorted(), uses) {
		s.remove(plan)
	}
}
