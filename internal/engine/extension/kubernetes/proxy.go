package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Inventory tracks the objects that a program creates through a [Proxy]. Its methods are called concurrently.
type Inventory interface {
	// Add records an object. It is called before the object is created, and again with its UID afterwards.
	Add(ctx context.Context, ref extension.Ref) error
	// Update notes the Applied and the Claims of a recorded object's reference, and its [extension.State].Mark, after a write.
	Update(ref extension.Ref, mark string)
	// Found notes the reference with which the program has read an object, and its [extension.Value].Live texts. A restored object has
	// another UID than the recorded one.
	Found(ref extension.Ref, values []string)
	// Remove records that an object does not exist.
	Remove(id core.ID)
	// Objects returns the recorded objects, including the hidden ones.
	Objects() []extension.Ref
	// Hidden reports whether one of the owner's objects is presented as missing. If the program then creates it,
	// the existing object is updated. This lets a program resume after it crashed without recording the object.
	Hidden(id core.ID) bool
	// Retain reports whether an object must survive its deletion by the program. It is hidden from then on. keep
	// is the way in which the object itself asks for that, if it does.
	Retain(ctx context.Context, id core.ID, keep deletion.Keep) (bool, error)
}

// Proxy serves a cluster's API to a program that must not see the credentials, such as a Terraform provider. It
// checks every object with the target's guard and marks new objects with their owner. The program does not see the
// marks, because it would treat them as drift. A Proxy does not authenticate requests.
type Proxy struct {
	// Target connects to the cluster. It is called for every request.
	Target    func(context.Context) (*Target, error)
	Owner     core.ID
	Inventory Inventory
	// Conflicts and HashKey are as in [extension.Resource].
	Conflicts extension.Conflicts
	HashKey   []byte
	// ReadOnly refuses all writes except dry runs.
	ReadOnly bool
	// Memory is shared by the budgets of the program's requests and those of other programs. It may be nil.
	Memory *budget.Memory

	// withheld holds the keys of the objects whose deletion was not passed on.
	withheld sync.Map
	// schemas is held while a document with schemas, which may be very large, is passed on.
	schemas extension.Mutex
}

// proxyCall is one request to a [Proxy].
type proxyCall struct {
	*Proxy
	target *Target
	// handle addresses the object. Its name is empty for a collection.
	handle                    objectHandle
	method, path, contentType string
	query                     url.Values
	body                      []byte
}

var (
	// schemaPath matches the documents that describe the API. They include the definitions of custom resources,
	// whose schemas the OpenAPI documents publish as well.
	schemaPath = lazyregexp.New(`^/(version|openapi/v[23](/[\w./-]+)?|api(/v1)?|apis(/[\w.-]+){0,2}|` +
		`apis/apiextensions\.k8s\.io/v1/customresourcedefinitions)$`)
	// objectPath captures the group, version, namespace, resource and name. It does not match subresources.
	objectPath = lazyregexp.New(`^/(?:api|apis/([a-z0-9.-]+))/(\w+)(?:/namespaces/([a-z0-9-]+))?/([a-z0-9-]+)(?:/([^/%]+))?$`)
)

// ServeHTTP implements [http.Handler].
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	workBudget := budget.Start(r.Context(), p.Memory)
	defer workBudget.End()
	workBudget.Assign(share.TenantOf(workBudget))
	err := p.serve(w, r.WithContext(workBudget))
	if err == nil {
		return
	}
	status := metav1.Status{Status: metav1.StatusFailure, Code: http.StatusBadGateway, Message: err.Error()}
	if upstream := new(apierrors.StatusError); errors.As(err, &upstream) {
		status = upstream.ErrStatus
	} else if core.IsCode(err, core.CodeForbidden) || core.IsCode(err, core.CodeConflict) {
		status.Code, status.Reason = http.StatusForbidden, metav1.StatusReasonForbidden
	}
	status.APIVersion, status.Kind = "v1", "Status"
	w.WriteHeader(int(cmp.Or(status.Code, http.StatusBadGateway)))
	_ = json.NewEncoder(w).Encode(status)
}

func (p *Proxy) serve(w http.ResponseWriter, r *http.Request) error {
	ctx := r.Context()
	target, err := p.Target(ctx)
	if err != nil {
		return err
	}
	c := &proxyCall{Proxy: p, target: target, method: r.Method, path: path.Clean(r.URL.Path), query: r.URL.Query()}
	c.contentType, _, _ = strings.Cut(r.Header.Get("Content-Type"), ";")
	if c.method == http.MethodGet && schemaPath().MatchString(c.path) {
		return c.passSchema(w, r)
	}
	if c.method != http.MethodGet {
		if err := c.readBody(w, r); err != nil {
			return apierrors.NewRequestEntityTooLargeError(err.Error())
		}
	}
	if err := c.resolve(ctx); err != nil {
		return c.sharedExists(ctx, err)
	}
	var result *unstructured.Unstructured
	switch {
	case c.method != http.MethodGet:
		if result, err = c.write(ctx); err != nil {
			err = c.sharedExists(ctx, err)
		}
	case c.query.Get("watch") == "true":
		return c.watch(ctx, w)
	default:
		result, err = c.read(ctx)
	}
	if err != nil {
		return err
	}
	_ = json.NewEncoder(w).Encode(c.unmarked(result.Object))
	return nil
}

// passSchema passes on a document that describes the API.
func (c *proxyCall) passSchema(w http.ResponseWriter, r *http.Request) error {
	ctx := r.Context()
	if strings.HasPrefix(c.path, "/openapi/") || strings.HasSuffix(c.path, "/customresourcedefinitions") {
		if err := c.schemas.Lock(ctx); err != nil {
			return err
		}
		defer c.schemas.Unlock()
		ctx = httpclient.Undecoded(ctx)
	}
	var contentType string
	raw, err := c.request().SetHeader("Accept", cmp.Or(r.Header.Get("Accept"), "*/*")).Do(ctx).ContentType(&contentType).Raw()
	if err == nil {
		w.Header().Set("Content-Type", contentType)
		_, _ = w.Write(raw)
	}
	return err
}

// readBody reads the body of a write, and charges it to the budget of the request before it is read and before it is decoded.
func (c *proxyCall) readBody(w http.ResponseWriter, r *http.Request) (err error) {
	const copies, yamlFactor = 3, 100
	workBudget, length := budget.From(r.Context()), r.ContentLength
	if length < 0 || length > maxProxyBody {
		length = maxProxyBody
	}
	if err := workBudget.Charge(copies * int(length)); err != nil {
		return err
	}
	if c.body, err = io.ReadAll(http.MaxBytesReader(w, r.Body, maxProxyBody)); err != nil {
		return err
	}
	if strings.HasSuffix(c.contentType, "yaml") && !json.Valid(c.body) {
		return workBudget.Charge(yamlFactor * len(c.body))
	}
	return workBudget.Charge(copies * budget.OfJSON(c.body))
}

// resolve finds the kind that the path addresses, and checks the address with the guard.
func (c *proxyCall) resolve(ctx context.Context) error {
	m := objectPath().FindStringSubmatch(c.path)
	if m == nil {
		return core.Errorf(core.CodeForbidden, "recipes cannot use %s: only objects are available, without their subresources", c.path)
	}
	resource := schema.GroupVersionResource{Group: m[1], Version: m[2], Resource: m[4]}
	gvk, k, err := c.target.c.lookupResource(ctx, resource)
	if err != nil {
		return err
	}
	if !k.namespaced && m[3] != "" {
		return apierrors.NewNotFound(resource.GroupResource(), m[5])
	}
	o := &unstructured.Unstructured{}
	o.SetGroupVersionKind(gvk)
	o.SetNamespace(m[3])
	o.SetName(m[5])
	c.handle = c.target.newHandle(gvk, k, o)
	return c.target.authorize(ctx, c.handle, extension.Access{Write: c.method != http.MethodGet})
}

// lookupResource is like lookup, for the plural name that a path contains.
func (c *Cluster) lookupResource(ctx context.Context, r schema.GroupVersionResource) (schema.GroupVersionKind, kind, error) {
	c.mu.Lock()
	known := c.kinds[r.GroupVersion()]
	c.mu.Unlock()
	for fresh := false; ; fresh = true {
		for name, k := range known {
			if k.resource == r.Resource {
				return c.lookup(ctx, r.GroupVersion().WithKind(name))
			}
		}
		if fresh {
			return schema.GroupVersionKind{}, kind{}, apierrors.NewNotFound(r.GroupResource(), "")
		}
		var err error
		if known, err = c.discover(ctx, r.GroupVersion()); err != nil {
			return schema.GroupVersionKind{}, kind{}, err
		}
	}
}

// request builds the request to the cluster. None of the program's headers is forwarded, so it cannot impersonate.
func (c *proxyCall) request() *rest.Request {
	r := c.target.c.rest.Verb(c.method).AbsPath(c.path).SetHeader("Accept", "application/json")
	for name, values := range c.query {
		r.Param(name, values[0])
	}
	if len(c.body) > 0 {
		r.SetHeader("Content-Type", c.contentType).Body(c.body)
	}
	return r
}

// send returns the object, list or status with which the cluster responds.
func (c *proxyCall) send(ctx context.Context, r *rest.Request) (*unstructured.Unstructured, error) {
	o := &unstructured.Unstructured{}
	return o, retryOnPolicyLag(ctx, c.Owner, func() error {
		result := r.Do(ctx)
		if err := result.Error(); err != nil {
			return err
		}
		raw, _ := result.Raw()
		return o.UnmarshalJSON(raw)
	})
}

func (c *proxyCall) id() core.ID { return c.target.c.ref(c.handle.object, c.Owner).ID }

func (c *proxyCall) hidden(live *unstructured.Unstructured) bool {
	return live != nil && isOwner(live, c.Owner) && c.Inventory.Hidden(c.id())
}

func (c *proxyCall) resource() schema.GroupResource {
	return schema.GroupResource{Group: c.handle.gvk.Group, Resource: c.handle.kind.resource}
}

func (c *proxyCall) notFound() error {
	return apierrors.NewNotFound(c.resource(), c.handle.object.GetName())
}

// read returns an object, or a list without the objects that the guard refuses.
func (c *proxyCall) read(ctx context.Context) (*unstructured.Unstructured, error) {
	c.query.Del("watch")
	live, err := c.send(ctx, c.request())
	if apierrors.IsForbidden(err) && c.listsSecrets() {
		live, err = c.listOwnSecrets(ctx)
	}
	switch {
	case isNotFound(err):
		c.Inventory.Remove(c.id())
		return nil, err
	case err != nil:
		return nil, err
	case c.unreadable(live):
		return nil, c.notFound()
	case c.handle.object.GetName() != "":
		c.noteRead(live)
		return live, c.authorizeLive(ctx, live.Object)
	}
	items := []any{}
	for _, item := range objectsAt(live.Object, "items") {
		if c.authorizeLive(ctx, item) == nil {
			items = append(items, c.unmarked(item))
		}
	}
	live.Object["items"] = items
	return live, nil
}

// watch streams the events of the objects that the guard allows.
func (c *proxyCall) watch(ctx context.Context, w http.ResponseWriter) error {
	stream, err := c.request().Stream(ctx)
	if err != nil {
		return err
	}
	defer stream.Close()
	events := json.NewDecoder(stream)
	events.UseNumber()
	for {
		var event struct {
			Type   string         `json:"type"`
			Object map[string]any `json:"object"`
		}
		if http.NewResponseController(w).Flush() != nil || events.Decode(&event) != nil {
			return nil
		}
		if c.authorizeLive(ctx, event.Object) == nil {
			event.Object = c.unmarked(event.Object)
			_ = json.NewEncoder(w).Encode(event)
		}
	}
}

// authorizeLive checks an object before the program sees it. The server's keys and all tokens are refused even to a
// run without a guard, because its providers are other people's programs.
func (c *proxyCall) authorizeLive(ctx context.Context, object map[string]any) error {
	live := &unstructured.Unstructured{Object: object}
	if isSecret(c.handle.object) && (object["type"] == string(corev1.SecretTypeServiceAccountToken) ||
		live.GetNamespace() == installation.Namespace && !isOwner(live, c.Owner)) {
		return core.Errorf(core.CodeForbidden, "providers cannot use token Secrets or the Secrets in %s", installation.Namespace)
	}
	return c.target.authorize(ctx, c.handle,
		extension.Access{Object: object, Foreign: !isOwner(live, c.Owner) && !c.wasLeft(live) && !createdByRadial(live)})
}

// hiddenMarks are the annotations and labels that Radial writes on the objects of a module. A provider would plan to remove them.
var hiddenMarks = []string{
	OwnerKey, formerOwnerKey, radapp.AnnotationLastBackup, radapp.AnnotationLastProof, radapp.AnnotationFailedProof,
	radapp.AnnotationRestoreBegun, radapp.AnnotationRestoreFinished,
}

// unmarked removes those marks from an object of the owner, and the label that closes the held Service.
func (c *proxyCall) unmarked(object map[string]any) map[string]any {
	o := &unstructured.Unstructured{Object: object}
	if !isOwner(o, c.Owner) && !c.wasLeft(o) {
		return object
	}
	if c.target.holds(o) {
		unstructured.RemoveNestedField(object, closingLabel...)
	}
	metadata, _ := object["metadata"].(map[string]any)
	for _, field := range []string{"annotations", "labels"} {
		entries, _ := metadata[field].(map[string]any)
		for _, key := range hiddenMarks {
			delete(entries, key)
		}
		if len(entries) == 0 {
			delete(metadata, field)
		}
	}
	return object
}
