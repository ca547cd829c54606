package dev

import (
	"strings"
	"testing"
)

func TestServerInheritsTheAddressesOfClouds(t *testing.T) {
	const clouds = "RADIAL_AZURE_ENDPOINT=a RADIAL_AWS_STS_ENDPOINT=b "
	for isServer, want := range map[bool]string{true: clouds + "HOME=h", false: "HOME=h"} {
		if got := strings.Join(inherited(strings.Fields(clouds+"RADIAL_SERVER=s KUBECONFIG=k HOME=h"), isServer), " "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
