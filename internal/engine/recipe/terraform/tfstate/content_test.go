package tfstate

import (
	"slices"
	"testing"
)

func parsed(t *testing.T, state string) Content {
	t.Helper()
	c, err := Parse([]byte(state))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestProvidersOfAStateIncludeThoseOfDataSourcesAndInstances(t *testing.T) {
	got, known := parsed(t, `{"version": 4, "resources": [
		{"mode": "managed", "provider": "c", "instances": [{"sensitive_attributes": "unexpected"}]},
		{"mode": "managed", "instances": [{"provider": "b"}, {"provider": "c"}]},
		{"mode": "data", "provider": "a"}]}`).Providers()
	if want := []string{"a", "b", "c"}; !known || !slices.Equal(got, want) {
		t.Errorf("got %v and %t, want %v", got, known, want)
	}
	if _, known := parsed(t, `{"version": 3, "modules": []}`).Providers(); known {
		t.Error("the providers of a state in another format are known")
	}
}
