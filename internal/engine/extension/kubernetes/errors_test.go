package kubernetes

import (
	"errors"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
)

func TestOnlyAMissingPermissionAsksForOne(t *testing.T) {
	for message, want := range map[string]string{
		`User "a" cannot create resource "services"`:         "grant that permission",
		`exceeded quota: small, requested: services=1`:       "the quota or policy",
		`violates PodSecurity "baseline:latest": privileged`: "the quota or policy",
		`admission webhook "a.example" denied the request`:   "the quota or policy",
	} {
		refusal := apierrors.NewForbidden(schema.GroupResource{Resource: "services"}, "web", errors.New(message))
		if err := (&Cluster{name: "east"}).apiError(t.Context(), refusal, "apply", "Service web"); !strings.Contains(err.Error(), want) {
			t.Errorf("got %q, want the advice %q", err, want)
		}
	}
}

func TestRejectedValuesAreRedacted(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{
			`spec.type: Unsupported value: "s3cr3t": supported values: "ClusterIP"`,
			`spec.type: Unsupported value: supported values: "ClusterIP"`,
		},
		{
			`Invalid value: {"app":"web","s3cr3t":"a: \"s3cr3t\" b"}: field is immutable`,
			`Invalid value: field is immutable`,
		},
		{
			`Invalid value: v1.L{M:map[string]string{"a":"s3cr3t"}, E:[]v1.R(nil)}: is immutable`,
			`Invalid value: is immutable`,
		},
		{
			`[a: Invalid value: 7: must be less, b: Duplicate value: {"name":"s3cr3t"}]`,
			`[a: Invalid value: must be less, b: Duplicate value`,
		},
		{
			`spec.x: Invalid value: "s3cr3t \" : s3cr3t": must be y`,
			`spec.x: Invalid value: must be y`,
		},
		{
			`failed to create typed patch object (x): .spec.replicas: expected numeric, got &{s3cr3t}`,
			`failed to create typed patch object (x): .spec.replicas: expected numeric, got another type`,
		},
	} {
		if got := redactValues(c.text); strings.Contains(got, "s3cr3t") || got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.text, got, c.want)
		}
	}
}

func TestAMalformedQuantityIsNoFailureOfTheCluster(t *testing.T) {
	answer := apierrors.NewInternalError(errors.New("failed to convert new object (shop/db; apps/v1, Kind=StatefulSet) to proper version: " +
		"unable to convert unstructured object to apps/v1, Kind=StatefulSet: quantities must match the regular expression"))
	err := (&Cluster{name: "east"}).apiError(t.Context(), answer, "apply", "StatefulSet shop/db")
	if !core.IsCode(err, core.CodeInvalidTemplate) || !strings.Contains(err.Error(), "such as 8Gi") {
		t.Errorf("got %s: %v, want an invalid template and an example", core.CodeOf(err), err)
	}
}
