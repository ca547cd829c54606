//go:build integration && slow

package soak

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

const (
	succeeded = string(core.StateSucceeded)
	ready     = "ready"
	// current is the value of a copy of a generated password that equals the one in its Secret.
	current = "the password of the Secret"
)

// expect returns the values that a state causes.
func (s *subject) expect(want state) facts {
	f := facts{}
	if want.exists() {
		s.describe(s, want, f)
	}
	return f
}

func (s *subject) describeThing(name string, want state, f facts) {
	serial := strconv.Itoa(want.serial)
	f["things "+name] = succeeded
	f["things "+name+" serial"], f["things "+name+" applied"] = serial, serial
	f["things "+name+" token"], f["things "+name+" password"] = s.token(want), current
	f["Secret "+name] = s.token(want)
	for i := range want.parts {
		f[fmt.Sprint("ConfigMap ", name, "-", i)] = serial
	}
}

// describeWorkload describes a container and its Deployment, whose image has a tag and whose connection has the data of a state.
func (s *subject) describeWorkload(tag int, want state, f facts) {
	key := "Deployment " + s.name + "-web"
	f["containers "+s.name+"-web"] = succeeded
	f[key], f[key+" image"] = ready, fmt.Sprint("example.test/web:", tag)
	f[key+" CONNECTION_DB_APPLIED"], f[key+" CONNECTION_DB_PASSWORD"] = strconv.Itoa(want.serial), current
}

func (s *subject) describeResource(want state, f facts) { s.describeThing(s.name, want, f) }

func (s *subject) describeConnected(want state, f facts) {
	s.describeThing(s.name, want, f)
	s.describeWorkload(1, want, f)
}

func (s *subject) describeAdopted(want state, f facts) {
	s.describeThing(s.name, want, f)
	s.describeWorkload(want.serial, want, f)
	f["Recipe "+s.name] = ready
}

func (s *subject) describeStack(want state, f facts) {
	s.describeThing(s.name, want, f)
	f["deploymentStacks "+s.name], f["applications "+s.name] = succeeded, succeeded
	if want.parts > 1 {
		s.describeWorkload(want.serial, want, f)
		f["Service "+s.name+"-web"] = ready
	}
	if want.parts > 2 {
		s.describeThing(s.name+"-extra", state{serial: want.serial, parts: 1}, f)
	}
	for i := range want.parts {
		f[fmt.Sprint("ConfigMap ", s.name, "-own-", i)] = strconv.Itoa(want.serial)
	}
}

func (s *subject) describeTemplate(want state, f facts) {
	s.describeStack(want, f)
	f["DeploymentTemplate "+s.name] = ready
}

func (s *subject) owns(name string) bool { return strings.HasPrefix(name+"-", s.name+"-") }

// observe reads the subject's objects from the cluster, and its resources from the servers.
func (s *subject) observe(ctx context.Context) (observation, error) {
	return despiteOutages(ctx, func() (observation, error) {
		o := observation{values: facts{}, identities: facts{}}
		secrets := map[string]map[string][]byte{}
		if err := s.observeObjects(ctx, o, secrets); err != nil {
			return o, err
		}
		return o, s.observeResources(ctx, o, secrets)
	})
}

// observeObjects also fills secrets with the data of the subject's Secrets, by name.
func (s *subject) observeObjects(ctx context.Context, o observation, secrets map[string]map[string][]byte) error {
	lists := []kube.ObjectList{&corev1.SecretList{}, &corev1.ConfigMapList{}, &corev1.ServiceList{}, &appsv1.DeploymentList{}}
	for _, kind := range []string{"RecipeList", "DeploymentTemplateList"} {
		lists = append(lists, &unstructured.UnstructuredList{Object: map[string]any{"apiVersion": "radapp.io/v1alpha3", "kind": kind}})
	}
	var failures error
	for _, list := range lists {
		failures = errors.Join(failures, s.kube.List(ctx, list, kube.InNamespace(s.tenant.name)))
		_ = meta.EachListItem(list, func(item runtime.Object) error {
			if object := item.(kube.Object); s.owns(object.GetName()) {
				s.observeObject(object, o, secrets)
			}
			return nil
		})
	}
	return failures
}

func (s *subject) observeObject(object kube.Object, o observation, secrets map[string]map[string][]byte) {
	name, kind, value := object.GetName(), "", ready
	switch object := object.(type) {
	case *corev1.Secret:
		if secrets[name] = object.Data; strings.Contains(name, "-connections-") {
			return // Old ones stay with their ReplicaSets.
		}
		kind, value = "Secret", string(object.Data["token"])
	case *corev1.ConfigMap:
		kind, value = "ConfigMap", object.Data["serial"]
	case *corev1.Service:
		kind = "Service"
	case *appsv1.Deployment:
		kind = "Deployment"
		if status := object.Status; object.Spec.Paused || status.UpdatedReplicas != 1 || status.AvailableReplicas < 1 {
			value = fmt.Sprintf("paused: %t, %+v, %s", object.Spec.Paused, status, object.Annotations["radapp.io/status"])
		}
		s.observeContainer("Deployment "+name, object.Spec.Template.Spec.Containers[0], o.values, secrets)
	case *unstructured.Unstructured:
		kind, value = object.GetKind(), readiness(object)
	}
	if object.GetDeletionTimestamp() != nil {
		value = fmt.Sprint("being deleted, with the finalizers ", object.GetFinalizers(), ": ", value)
	}
	o.values[kind+" "+name], o.identities[kind+" "+name] = value, string(object.GetUID())
	if kind == "Secret" {
		o.identities[kind+" "+name] += " " + string(secrets[name]["password"])
	}
}

func (s *subject) observeContainer(key string, c corev1.Container, f facts, secrets map[string]map[string][]byte) {
	f[key+" image"] = c.Image
	for _, variable := range c.Env {
		if variable.ValueFrom == nil || variable.ValueFrom.SecretKeyRef == nil {
			continue
		}
		switch from := variable.ValueFrom.SecretKeyRef; variable.Name {
		case "CONNECTION_DB_APPLIED":
			f[key+" "+variable.Name] = string(secrets[from.Name][from.Key])
		case "CONNECTION_DB_PASSWORD":
			f[key+" "+variable.Name] = comparePassword(string(secrets[from.Name][from.Key]), secrets[s.name])
		}
	}
}

func comparePassword(password string, secret map[string][]byte) string {
	if password != "" && password == string(secret["password"]) {
		return current
	}
	return password
}

// readiness describes the condition Ready of a Recipe or a DeploymentTemplate.
func readiness(object *unstructured.Unstructured) string {
	var status struct {
		ObservedGeneration int64
		Conditions         []metav1.Condition
	}
	raw, _ := json.Marshal(object.Object["status"])
	_ = json.Unmarshal(raw, &status) // An object without a status is not ready.
	if status.ObservedGeneration == object.GetGeneration() && meta.IsStatusConditionTrue(status.Conditions, radapp.ConditionReady) {
		return ready
	}
	return fmt.Sprintf("%+v", status)
}

// observeResources reads as root, because the resources of Recipes and workloads are in groups of their own.
func (s *subject) observeResources(ctx context.Context, o observation, secrets map[string]map[string][]byte) error {
	all, err := s.root.List(ctx, "/planes/radius/local/resources", apiVersion)
	if err != nil {
		return err
	}
	for _, listed := range all {
		version, name := apiVersion, listed.Name
		if listed.Type == typeStack {
			version = client.APIVersionStacks
			if strings.HasPrefix(name, s.tenant.name+"-"+s.name+"-") { // That of a DeploymentTemplate ends in a hash.
				name = s.name
			}
		}
		if !s.owns(name) || listed.Type == typeDeployment {
			continue
		}
		r, _, err := s.root.Get(ctx, core.MustParseID(listed.ID), version)
		if err == nil {
			r.Name = name
			err = s.observeResource(ctx, r, o, secrets)
		}
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return err
		}
	}
	return nil
}

func (s *subject) observeResource(ctx context.Context, r *arm.Resource, o observation, secrets map[string]map[string][]byte) error {
	_, kind, _ := strings.Cut(r.Type, "/")
	key := kind + " " + r.Name
	var system struct{ CreatedAt string }
	_ = json.Unmarshal(r.SystemData, &system)
	o.values[key] += r.Properties["provisioningState"].(string) // A second resource of the same name shows.
	o.identities[key] = system.CreatedAt
	if state := o.values[key]; strings.EqualFold(state, succeeded) {
		o.values[key] = succeeded // A stack's state is in lower case.
	}
	if r.Type != typeThing {
		return nil
	}
	var sealed struct{ Token, Password string }
	err := s.root.Action(ctx, core.MustParseID(r.ID), "listSecrets", apiVersion, nil, &sealed)
	o.values[key+" serial"], o.values[key+" applied"] = fmt.Sprint(r.Properties["serial"]), fmt.Sprint(r.Properties["applied"])
	o.values[key+" token"], o.values[key+" password"] = sealed.Token, comparePassword(sealed.Password, secrets[r.Name])
	return err
}
