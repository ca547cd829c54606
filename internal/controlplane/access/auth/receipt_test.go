package auth_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestReceiptShowsNothingOfOtherCallers(t *testing.T) {
	t.Parallel()
	_, as := startWithIssuer(t)
	const key = "01900000-0000-7000-8000-000000000001"
	receipt := arm.ReceiptsPath + "/" + key + "?api-version=2023-10-01-preview&id=" + shop
	root := as("root")
	root.header.Set(arm.HeaderRequestKey, key)
	root.want(200, "PUT", shop, `{}`)

	if got := root.want(200, "GET", receipt, "").raw; !strings.Contains(got, `"arrived":true`) {
		t.Errorf("the sender got %s, want that the write has arrived", got)
	}
	if got := as("nobody").want(200, "GET", receipt, "").raw; !strings.Contains(got, `"arrived":false,"time"`) {
		t.Errorf("another caller got %s, want an empty receipt", got)
	}
}
