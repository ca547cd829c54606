package azure_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/armtest"
)

// forSiteAndSlot runs a test with the source of each, which has the given properties.
func forSiteAndSlot(t *testing.T, properties string, test func(w *world, id, source string)) {
	const format = "resource site 'Microsoft.Web/%s@2023-12-01' = { name: '%s', location: 'westeurope', properties: { %s } }"
	t.Run("site", func(t *testing.T) { test(newWorld(t), siteID, fmt.Sprintf(format, "sites", "front", properties)) })
	t.Run("slot", func(t *testing.T) {
		w := newWorld(t)
		w.AddResource(siteID)
		test(w, siteID+"/slots/next", fmt.Sprintf(format, "sites/slots", "front/next", properties))
	})
}

func TestLastSiteLeavesItsPlan(t *testing.T) {
	plan := armtest.ResourceID("Microsoft.Web/serverfarms", "shared")
	forSiteAndSlot(t, "serverFarmId: '"+plan+"'", func(w *world, id, source string) {
		w.AddResource(plan)
		w.apply(source)
		w.delete()
		w.want("the site exists", w.exists(id), false)
		w.want("the plan exists", w.exists(plan), true)
	})
}

func TestSiteConfigIsComparedAndRestored(t *testing.T) {
	const config = "siteConfig: { minTlsVersion: '1.2', appSettings: [{ name: 'A', value: 'b' }] }"
	forSiteAndSlot(t, config, func(w *world, id, source string) {
		web := id + "/config/web"
		w.apply(source)
		w.Put(web, withProperties(map[string]any{"minTlsVersion": "1.2", "http20Enabled": true}))
		w.apply(source)
		w.want("writes after a change that the template does not concern", w.writes(), "")

		w.Put(web, withProperties(map[string]any{"minTlsVersion": "1.0"}))
		w.want("the preview has the change", strings.Contains(w.preview(source), "modify front"), true)
		w.apply(source)
		w.want("the version", core.StringAt(w.Resource(web), "properties", "minTlsVersion"), "1.2")
	})
}

func TestSiteWhoseConfigCannotBeReadIsWrittenEachTime(t *testing.T) {
	forSiteAndSlot(t, "siteConfig: { minTlsVersion: '1.2' }", func(w *world, _, source string) {
		for _, kind := range []string{"Microsoft.Web/sites/config", "Microsoft.Web/sites/slots/config"} {
			w.Fail(armtest.Fault{Type: kind, Method: "GET", Status: 403, Code: "AuthorizationFailed"})
		}
		w.apply(source)
		w.apply(source)
		w.want("the second run writes", strings.HasPrefix(w.writes(), "PUT front"), true)
	})
}
