//go:build integration && slow

package soak

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/gitopstest"
)

// secretPrefix begins every token and password, so that a search finds them.
const secretPrefix = "hush-"

// subject is what a user writes and deletes as a unit. The names of its resources and objects begin with its own.
type subject struct {
	*system
	*ledger
	*kind
	tenant       *tenant
	name, driver string
	// writes and repairs count the requests and the drift.
	writes, repairs int
}

// kind is a way to use Radial.
type kind struct {
	// write and remove send one change, and return the name of its operation, if any.
	write  func(s *subject, ctx context.Context, want state) (string, error)
	remove func(s *subject, ctx context.Context) (string, error)
	// describe adds the values that an existing state causes.
	describe func(s *subject, want state, f facts)
	// converges is set if a controller or a refresh continues the work after the operation has ended.
	converges bool
}

var (
	resourceKind  = &kind{write: (*subject).putThing, remove: (*subject).deleteThing, describe: (*subject).describeResource}
	connectedKind = &kind{
		write: (*subject).putConnected, remove: (*subject).deleteConnected, describe: (*subject).describeConnected, converges: true,
	}
	stackKind   = &kind{write: (*subject).putStack, remove: (*subject).deleteStack, describe: (*subject).describeStack}
	plannedKind = &kind{write: (*subject).applyPlan, remove: (*subject).deleteStack, describe: (*subject).describeStack}
	adoptedKind = &kind{
		write: (*subject).applyAdopted, remove: (*subject).deleteAdopted, describe: (*subject).describeAdopted, converges: true,
	}
	inlineKind = &kind{
		write: (*subject).applyInline, remove: (*subject).deleteTemplate, describe: (*subject).describeTemplate, converges: true,
	}
	gitKind = &kind{write: (*subject).commit, remove: (*subject).deleteTemplate, describe: (*subject).describeTemplate, converges: true}
)

func (s *subject) secret() string { return secretPrefix + s.name }

func (s *subject) token(want state) string { return fmt.Sprint(s.secret(), "-", want.serial) }

func operationOf(result *client.WriteResult, err error) (string, error) {
	if err != nil {
		return "", err
	}
	return client.OperationName(result.Token), nil
}

func (s *subject) putThing(ctx context.Context, want state) (string, error) {
	return operationOf(s.tenant.Put(ctx, s.tenant.id(typeThing, s.name), apiVersion, toJSON(
		`properties: {environment: %s, recipe: {name: %s}, serial: "%d", parts: %d, token: %s}`,
		s.tenant.environment, s.driver, want.serial, want.parts, s.token(want))))
}

func (s *subject) deleteThing(ctx context.Context) (string, error) {
	return operationOf(s.tenant.Delete(ctx, s.tenant.id(typeThing, s.name), apiVersion, ""))
}

// putConnected writes a thing. The first write also connects a container to it, which only refreshes keep current afterwards.
func (s *subject) putConnected(ctx context.Context, want state) (string, error) {
	if want.serial > 1 {
		return s.putThing(ctx, want)
	}
	if err := s.insist(ctx, func() (string, error) { return s.putThing(ctx, want) }); err != nil {
		return "", err
	}
	return "", s.insist(ctx, func() (string, error) {
		return operationOf(s.tenant.Put(ctx, s.tenant.id(typeContainer, s.name+"-web"), apiVersion, toJSON(
			`properties: {application: %s, container: {image: "example.test/web:1"}, connections: {db: {source: %s}}}`,
			s.tenant.id(typeApplication, "shop"), s.tenant.id(typeThing, s.name))))
	})
}

func (s *subject) deleteConnected(ctx context.Context) (string, error) {
	err := s.insist(ctx, func() (string, error) {
		return operationOf(s.tenant.Delete(ctx, s.tenant.id(typeContainer, s.name+"-web"), apiVersion, ""))
	})
	if err != nil {
		return "", err
	}
	return "", s.insist(ctx, func() (string, error) { return s.deleteThing(ctx) })
}

// insist repeats a request until it is acknowledged, and waits for its operation.
func (s *subject) insist(ctx context.Context, send func() (string, error)) (err error) {
	var operation string
	_ = eventually(ctx, func() error {
		if operation, err = send(); isBusy(err) || core.IsCode(err, core.CodeUnavailable) {
			return err
		}
		return nil
	})
	if err != nil {
		return errors.New(err.Error()) // Without its code, the error fails the test.
	}
	return s.await(ctx, operation)
}

// isBusy reports whether a request was refused because another operation runs, such as a repair or an unacknowledged write.
func isBusy(err error) bool {
	return core.IsCode(err, core.CodeConflict) || core.IsCode(err, core.CodeDeploymentActive)
}

// await returns an error unless an operation succeeds. No fault is a reason for it to fail.
func (s *subject) await(ctx context.Context, operation string) error {
	if operation == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	ended, err := s.tenant.AwaitOperation(ctx, operation)
	if err != nil || core.State(ended.Status) != core.StateSucceeded {
		status, _ := json.Marshal(ended)
		return fmt.Errorf("operation %s has not succeeded: %s (error %v)", operation, status, err)
	}
	return nil
}

func (s *subject) stackBody(want state) json.RawMessage {
	return fmt.Appendf(nil, `{"properties": {"template": %s, "parameters": %s}}`, s.template, toJSON(`{environment: {value: %s},
		namespace: {value: %s}, name: {value: %s}, driver: {value: %s}, serial: {value: "%d"}, parts: {value: %d}, secret: {value: %s}}`,
		s.tenant.environment, s.tenant.name, s.name, s.driver, want.serial, want.parts, s.secret()))
}

func (s *subject) putStack(ctx context.Context, want state) (string, error) {
	return operationOf(s.tenant.Put(ctx, s.tenant.id(typeStack, s.name), client.APIVersionStacks, s.stackBody(want)))
}

func (s *subject) applyPlan(ctx context.Context, want state) (string, error) {
	plan, err := s.tenant.SavePlan(ctx, s.tenant.id(typeStack, s.name), s.stackBody(want))
	if core.IsCode(err, core.CodeUnavailable) {
		return "", core.Errorf(core.CodeConflict, "no plan was made: %v", err) // The stack is certain to be unchanged.
	}
	if err == nil {
		plan, err = s.tenant.ApplyPlan(ctx, plan.Name)
	}
	if _, certain := s.certain(); !certain && core.IsCode(err, core.CodePlanStale) {
		return "", core.Errorf(core.CodeConflict, "an unacknowledged change went on after the plan was made: %v", err)
	}
	if staleForLackOfTime(err) {
		return "", core.Errorf(core.CodeConflict, "a new plan is needed: %v", err)
	}
	return plan.Operation, err
}

// staleForLackOfTime reports whether a plan was refused because one of its two previews ran out of time, as it may on a frozen replica.
func staleForLackOfTime(err error) bool {
	var e *core.Error
	return errors.As(err, &e) && e.Code == core.CodePlanStale && slices.ContainsFunc(append(e.Details, *e), func(cause core.Error) bool {
		return strings.Contains(cause.Message, "a what-if previews recipes for at most")
	})
}

func (s *subject) deleteStack(ctx context.Context) (string, error) {
	return operationOf(s.tenant.RemoveStack(ctx, s.tenant.id(typeStack, s.name), "delete", nil))
}

// applyAdopted applies a Deployment before the Recipe that it connects to.
func (s *subject) applyAdopted(_ context.Context, want state) (string, error) {
	return "", errors.Join(s.apply(s.tenant.name, `{apiVersion: apps/v1, kind: Deployment,
		metadata: {name: %[1]s-web, annotations: {radapp.io/connection-db: %[1]s, radapp.io/environment: %[2]s}},
		spec: {selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {app: %[1]s}},
		spec: {containers: [{name: web, image: "example.test/web:%[3]d"}]}}}}`, s.name, s.tenant.environment, want.serial),
		s.apply(s.tenant.name, `{apiVersion: radapp.io/v1alpha3, kind: Recipe, metadata: {name: %s},
		spec: {type: %s, environment: %s, recipe: %s, parameters: {serial: "%d", parts: %d, token: %s}}}`,
			s.name, typeThing, s.tenant.environment, s.driver, want.serial, want.parts, s.token(want)))
}

// applyTemplate applies a DeploymentTemplate and the Secret of its secure parameter. spec and parameters are entries of YAML maps.
func (s *subject) applyTemplate(spec, parameters string) error {
	return errors.Join(
		s.apply(s.tenant.name, "{apiVersion: v1, kind: Secret, metadata: {name: input-%s}, stringData: {secret: %s}}", s.name, s.secret()),
		s.apply(s.tenant.name, `{apiVersion: radapp.io/v1alpha3, kind: DeploymentTemplate, metadata: {name: %s}, spec: {%s,
			parametersFrom: [{secretName: input-%[1]s}], parameters: {environment: %[3]s, namespace: %s, name: %[1]s, driver: %[5]s, %s}}}`,
			s.name, spec, s.tenant.environment, s.tenant.name, s.driver, parameters))
}

func (s *subject) applyInline(_ context.Context, want state) (string, error) {
	return "", s.applyTemplate(fmt.Sprintf("template: %q", s.template), fmt.Sprintf(`serial: "%d", parts: "%d"`, want.serial, want.parts))
}

// commit publishes a revision of a GitRepository as Flux's source-controller does. The DeploymentTemplate stays the same.
func (s *subject) commit(_ context.Context, want state) (string, error) {
	archive, err := gitopstest.Archive(map[string]string{"main.bicep": strings.NewReplacer(
		"param serial string", fmt.Sprintf("param serial string = '%d'", want.serial),
		"param parts int", fmt.Sprint("param parts int = ", want.parts),
	).Replace(s.source)})
	sum := digest.FromBytes(archive)
	return "", errors.Join(err, os.WriteFile(filepath.Join(s.artifacts, sum.Encoded()), archive, 0o600),
		s.apply(s.tenant.name, `{apiVersion: source.toolkit.fluxcd.io/v1, kind: GitRepository, metadata: {name: %s},
			status: {artifact: {url: %q, revision: %q, digest: %[3]q}}}`, s.name, s.artifactURL+"/"+sum.Encoded(), sum),
		s.applyTemplate(fmt.Sprintf("sourceRef: {kind: GitRepository, name: %s}", s.name), ""))
}

func (s *subject) deleteAdopted(ctx context.Context) (string, error) {
	return "", s.deleteObjects(ctx,
		object("radapp.io/v1alpha3", "Recipe", s.tenant.name, s.name), object("apps/v1", "Deployment", s.tenant.name, s.name+"-web"))
}

func (s *subject) deleteTemplate(ctx context.Context) (string, error) {
	return "", s.deleteObjects(ctx, object("radapp.io/v1alpha3", "DeploymentTemplate", s.tenant.name, s.name),
		object("v1", "Secret", s.tenant.name, "input-"+s.name), object("source.toolkit.fluxcd.io/v1", "GitRepository", s.tenant.name, s.name))
}

// deleteObjects deletes objects without waiting for each other, as the removal of a chart does.
func (s *subject) deleteObjects(ctx context.Context, objects ...kube.Object) (err error) {
	for _, o := range objects {
		err = errors.Join(err, kube.IgnoreNotFound(s.kube.Delete(ctx, o)))
	}
	return err
}
