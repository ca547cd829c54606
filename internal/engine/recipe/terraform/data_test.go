package terraform

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestOnlyTheTypeOfAResourceSaysThatItHoldsNoData(t *testing.T) {
	for address, want := range map[string]bool{
		"random_password.main":                         false,
		"terraform_data.x[0]":                          false,
		`module.a["x.y"].module.b[1].helm_release.app`: false,
		"aws_db_instance.main":                         true,
		"aws_db_instance.time_series":                  true,
		"module.kubernetes_cluster.aws_s3_bucket.logs": true,
		`aws_s3_bucket.all["a.tls_keys"]`:              true,
	} {
		if got := new(Driver).HoldsData(core.ID{}, address); got != want {
			t.Errorf("HoldsData(%s) = %t, want %t", address, got, want)
		}
	}
}
