// Package v1alpha1 defines the API group ankka.thinkmorestupidless.com and the protocol between the operator,
// which requests cloud resources, and a cloud provider, which creates them. It covers naming rules, the
// parameters of the six request kinds, their string encoding and the standard status messages.
//
// The package is cloud-neutral and depends only on apimachinery, so that third-party providers and operators
// can use it. docs/reference/cloud-protocol.md describes the protocol.
//
// +kubebuilder:object:generate=true
// +groupName=ankka.thinkmorestupidless.com
package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

//go:generate go run sigs.k8s.io/controller-tools/cmd/controller-gen@v0.23.0 object paths=.

// Group is the API group.
const Group = "ankka.thinkmorestupidless.com"

// GroupVersion is the group and its one version.
var GroupVersion = schema.GroupVersion{Group: Group, Version: "v1alpha1"}

// These are the group's kinds. Services and projects own requests, as do Recipes and adopted Deployments.
const (
	CloudResourceKind = "CloudResource"
	AnkkaServiceKind  = "AnkkaService"
	AnkkaProjectKind  = "AnkkaProject"
)

// SchemeBuilder registers the kinds.
var SchemeBuilder = runtime.NewSchemeBuilder(func(s *runtime.Scheme) error {
	s.AddKnownTypes(GroupVersion,
		&CloudResource{}, &CloudResourceList{},
		&AnkkaService{}, &AnkkaServiceList{},
		&AnkkaProject{}, &AnkkaProjectList{})
	metav1.AddToGroupVersion(s, GroupVersion)
	return nil
})

// AddToScheme registers the kinds.
var AddToScheme = SchemeBuilder.AddToScheme
