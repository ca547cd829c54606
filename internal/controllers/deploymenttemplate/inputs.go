package deploymenttemplate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/flux"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/share"
)

// secretValues is an entry of spec.parametersFrom with its Secret.
type secretValues struct {
	radapp.ValuesSource
	data    map[string][]byte
	version string
}

// keysFor returns the keys of the Secret by the parameters that they set.
func (s secretValues) keysFor(declared declarations) map[string]string {
	if len(s.Keys) > 0 {
		return s.Keys
	}
	keys := map[string]string{}
	for key := range s.data {
		if _, ok := declared[strings.ToLower(key)]; ok {
			keys[key] = key
		}
	}
	return keys
}

// readSecrets reads the Secrets, and has them monitored, also those that do not exist.
func (p *pass) readSecrets(ctx context.Context) error {
	versions := map[string]string{}
	defer p.r.secrets.TrackAll(kube.ObjectKeyFromObject(p.template), versions)
	return p.loadSecrets(ctx, versions)
}

// loadSecrets reads the Secrets, and notes their versions by name.
func (p *pass) loadSecrets(ctx context.Context, versions map[string]string) error {
	for _, from := range p.template.Spec.ParametersFrom {
		var secret corev1.Secret
		err := p.r.live.Get(ctx, kube.ObjectKey{Namespace: p.template.Namespace, Name: from.SecretName}, &secret)
		if versions[from.SecretName] = secret.ResourceVersion; apierrors.IsNotFound(err) {
			return &stop{reason: radapp.ReasonParametersUnavailable, state: retrying,
				message: fmt.Sprintf("Secret %s does not exist: create it, or remove it from spec.parametersFrom", from.SecretName)}
		} else if err != nil {
			return err
		}
		if secret.Type == corev1.SecretTypeServiceAccountToken {
			return stall(radapp.ReasonParametersUnavailable, "Secret %s holds the token of a ServiceAccount, which no template may use", secret.Name)
		}
		p.secrets = append(p.secrets, secretValues{from, secret.Data, string(secret.UID) + "@" + secret.ResourceVersion})
	}
	return nil
}

// redactSecretsOf registers the values that a stack may have got from Secrets. Other keys often hold the name of the application,
// which must not vanish from ids and messages.
func (p *pass) redactSecretsOf(stack *arm.Stack) {
	declared := declarations{}
	for name := range stack.Properties.Parameters {
		declared[strings.ToLower(name)] = template.Parameter{}
	}
	for _, s := range p.secrets {
		for _, key := range s.keysFor(declared) {
			p.redactor.Add(string(s.data[key]))
		}
	}
}

// readSource reads the source, if the template has one and may use it.
func (p *pass) readSource(ctx context.Context) error {
	t, ref := p.template, sourceOf(p.template)
	if t.Spec.SourceRef == nil {
		t.Status.LastAttemptedRevision = ""
		return nil
	}
	s, err := flux.Read(ctx, p.r.dynamic, ref)
	if kube.IgnoreNotFound(err) != nil {
		return err
	}
	switch {
	case isListed(t): // The configuration is compared with the spec when the files are read.
		if err := p.r.checkConsent(ctx, ref, t.Namespace); err != nil {
			return err
		}
	case ref.Namespace != t.Namespace && (s == nil || !allowsNamespace(s, t.Namespace)):
		return stall(radapp.ReasonSourceRefused, "%s does not exist, or does not allow this namespace: its owner can add %s to its annotation %s",
			ref, t.Namespace, radapp.AnnotationTemplateNamespaces)
	}
	switch {
	case s == nil:
		return &stop{reason: radapp.ReasonSourceNotFound, state: retrying,
			message: ref.String() + " does not exist: create it, and install Flux's source-controller if the cluster has none"}
	case s.Artifact == nil:
		return &stop{reason: radapp.ReasonSourceNotReady, state: progressing,
			message: ref.String() + " has no artifact yet: " + cmp.Or(s.Problem, "source-controller has not processed it")}
	}
	p.source, t.Status.LastAttemptedRevision = s, core.Truncate(s.Artifact.Revision, maxNote)
	return nil
}

func allowsNamespace(s *flux.Source, namespace string) bool {
	allowed := s.Object.GetAnnotations()[radapp.AnnotationTemplateNamespaces]
	return lists(allowed, namespace) || lists(allowed, "*")
}

// lists reports whether a list that is separated by commas has an entry.
func lists(list, entry string) bool {
	return slices.ContainsFunc(strings.Split(list, ","), func(e string) bool { return strings.TrimSpace(e) == entry })
}

// specHash covers the fields of the spec that affect the stack.
func specHash(t *radapp.DeploymentTemplate) string {
	spec := t.Spec
	spec.Suspend, spec.Interval = false, ""
	return hashOf(spec)
}

// hasSpec reports whether the hash of inputs was made from the template's current spec.
func hasSpec(inputs string, t *radapp.DeploymentTemplate) bool {
	return strings.HasPrefix(inputs, specHash(t)+"-")
}

func (p *pass) hashInputs(context.Context) error {
	digest := ""
	if p.source != nil {
		digest = p.source.Artifact.Digest
	}
	p.inputs = specHash(p.template) + "-" + hashOf(digest, p.triggers(), tagsOf(p.template), isListed(p.template))
	return nil
}

// triggers returns the values whose change applies an unchanged template again. With the UID, a new object takes over its stack.
func (p *pass) triggers() []any {
	all := []any{p.template.UID, p.template.Annotations[radapp.AnnotationRequestedAt]}
	for _, s := range p.secrets {
		all = append(all, s.ValuesSource, s.version)
	}
	return all
}

// tagsOf returns the annotations that take effect as tags of the stack.
func tagsOf(t *radapp.DeploymentTemplate) map[string]string {
	tags := map[string]string{}
	for _, key := range []string{radapp.AnnotationDrift, radapp.AnnotationDriftIgnore, radapp.AnnotationForceConflicts} {
		if value, ok := t.Annotations[key]; ok {
			tags[key] = value
		}
	}
	return tags
}

func pathOf(t *radapp.DeploymentTemplate) string { return cmp.Or(t.Spec.Path, "main.bicep") }

// buildRequest reads or compiles the template, and gathers its parameters.
func (p *pass) buildRequest(ctx context.Context) (err error) {
	t := p.template
	q := &request{Template: t.Spec.Template, Action: actionOf(t), Tags: tagsOf(t), Triggers: p.triggers()}
	if t.Spec.ProviderConfig != "" {
		q.ProviderConfig = []byte(t.Spec.ProviderConfig)
	}
	b := &build{request: q, spec: t.Spec, path: pathOf(t), secrets: p.secrets}
	if p.source != nil {
		if b.files, err = p.r.download(ctx, p.source); err != nil {
			return err
		}
		if isListed(t) {
			if err := checkListed(b.files, t); err != nil {
				return err
			}
		}
	}
	tenant := share.Namespace(core.Namespace{Cluster: p.r.Cluster, Name: t.Namespace})
	if err := p.r.compiler.run(share.WithTenant(ctx, tenant), b); err != nil {
		return err
	}
	p.redactor.Add(q.secret)
	p.request = q
	return nil
}

// readEntries returns the entries in the configuration of the source, or a stop.
func (p *pass) readEntries(ctx context.Context) ([]entry, error) {
	files, err := p.r.download(ctx, p.source)
	if err != nil {
		return nil, err
	}
	return entriesOf(files, p.source.Ref)
}

// download returns the files of a source, or a stop.
func (r *reconciler) download(ctx context.Context, s *flux.Source) (*flux.Files, error) {
	files, err := r.artifacts.Files(ctx, s)
	if err == nil || ctx.Err() != nil {
		return files, err
	}
	failure := stall(radapp.ReasonArtifactFailed, "%v", err)
	if _, permanent := errors.AsType[*flux.LimitError](err); !permanent {
		failure.state = retrying
	}
	return nil, failure
}
