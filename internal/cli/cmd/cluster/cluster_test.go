package cluster

import "testing"

func TestChartArguments(t *testing.T) {
	for chart, want := range map[string]string{
		"charts/radial":          `'charts/radial'`,
		"./it's:1/radial:2.tgz":  `'./it'\''s:1/radial:2.tgz'`,
		"oci://hub:5000/radial":  `'oci://hub:5000/radial'`,
		"oci://hub/r@sha256:abc": `'oci://hub/r@sha256:abc'`,

		"oci://hub:5000/charts/radial:1.2.3-rc.1": `'oci://hub:5000/charts/radial' --version '1.2.3-rc.1'`,
		"oci://hub/radial:1; reboot":              `'oci://hub/radial' --version '1; reboot'`,
	} {
		if got := chartArguments(chart); got != want {
			t.Errorf("%s: got %s, want %s", chart, got, want)
		}
	}
}
