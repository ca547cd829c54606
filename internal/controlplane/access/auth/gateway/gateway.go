package gateway

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/auth/aggregation"
	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/serving"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// Deps holds the dependencies of a [Gateway]. Only Cluster may be nil.
type Deps struct {
	Store store.Store
	// Feed receives the store's changes.
	Feed      *changefeed.Broker
	Canonical func(resourceType string) (string, bool)
	Cluster   *rest.Config
	Log       *slog.Logger
	// Certificates are the result of [Flags.OpenCertificates].
	Certificates serving.Certificates
}

// Gateway holds the authentication, authorization and audit components of a server.
type Gateway struct {
	flags    *Flags
	deps     Deps
	trust    *auth.ClusterTrust
	log      *audit.Log
	file     *audit.File
	throttle *audit.Throttle
	bounded  *audit.BoundedStore
	options  auth.Options
}

// Open builds the gateway. The caller must call Run, and Close on shutdown. The flags must have passed Check,
// and must not be for developer mode.
func (f *Flags) Open(ctx context.Context, d Deps) (_ *Gateway, err error) {
	out := &Gateway{flags: f, deps: d, options: auth.Options{Store: d.Store, Canonical: d.Canonical, Log: d.Log}}
	defer func() {
		if err != nil {
			err = errors.Join(err, out.Close(ctx))
		}
	}()
	if err := out.openAuthentication(ctx); err != nil {
		return nil, err
	}
	if err := out.openAudit(); err != nil {
		return nil, err
	}
	controllers, err := f.controllers()
	if err != nil {
		return nil, err
	}
	out.options.BackupAccounts = principals(f.BackupAccounts)
	out.options.Assignments = auth.NewAssignments(d.Store, d.Feed, logInvalidOnce(d.Log), controllers...)
	return out, nil
}

// openAudit connects the throttle, the log and its sinks.
func (f *Gateway) openAudit() (err error) {
	records := store.Audit(f.deps.Store)
	if f.flags.AuditMaxSize > 0 {
		f.bounded = audit.NewBoundedStore(records, int64(f.flags.AuditMaxSize), f.deps.Log)
		records = f.bounded
	}
	sink := audit.Sink(audit.StoreSink{Store: records})
	if f.flags.AuditFile != "" {
		if f.file, err = audit.OpenFile(f.flags.AuditFile); err != nil {
			return err
		}
		sink = audit.MultiSink(sink, f.file)
	}
	f.log = audit.New(audit.Options{Sink: sink, Log: f.deps.Log})
	f.throttle = audit.NewThrottle(f.log.Record)
	f.options.Audit = f.throttle.Record
	return nil
}

// OpenCertificates loads or generates the serving certificates. It uses only Cluster and Log of d, so that
// probes can be served before the store is open.
func (f *Flags) OpenCertificates(ctx context.Context, d Deps) (serving.Certificates, error) {
	if f.SelfMade == "" {
		return serving.Files(f.CertFile, f.KeyFile)
	}
	o := serving.SelfSignedOptions{Store: serving.DirStore{Dir: f.SelfMade}, Names: f.Names, Log: d.Log}
	var publish []func(context.Context, []byte) error
	if secret, ok := strings.CutPrefix(f.SelfMade, "secret:"); ok {
		namespace, name, err := parseObjectName(secret)
		if err != nil {
			return nil, err
		}
		cluster, err := kubernetes.NewForConfig(d.Cluster)
		if err != nil {
			return nil, err
		}
		o.Store = serving.SecretStore{Client: cluster, Namespace: namespace, Name: name}
		publish = append(publish, func(ctx context.Context, bundle []byte) error {
			return publishConfigMap(ctx, cluster, namespace, name+"-ca", bundle)
		})
	}
	if f.Aggregate != "" {
		s, err := parseService(f.Aggregate)
		if err != nil {
			return nil, err
		}
		client, err := dynamic.NewForConfig(d.Cluster)
		if err != nil {
			return nil, err
		}
		o.Names = append(append([]string(nil), o.Names...), s.Name+"."+s.Namespace+".svc")
		publish = append(publish, func(ctx context.Context, bundle []byte) error { return aggregation.Register(ctx, client, s, bundle) })
	}
	o.Publish = func(ctx context.Context, bundle []byte) error {
		var errs []error
		for _, p := range publish {
			errs = append(errs, p(ctx, bundle))
		}
		return errors.Join(errs...)
	}
	return serving.OpenSelfSigned(ctx, o)
}

// publishConfigMap writes the CA bundle to a ConfigMap that clients in the cluster can mount.
func publishConfigMap(ctx context.Context, client kubernetes.Interface, namespace, name string, bundle []byte) error {
	maps := client.CoreV1().ConfigMaps(namespace)
	existing, err := maps.Get(ctx, name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		_, err = maps.Create(ctx, &corev1.ConfigMap{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: map[string]string{"app.kubernetes.io/part-of": "radial"}},
			Data:       map[string]string{"ca.crt": string(bundle)},
		}, metav1.CreateOptions{})
	case err != nil:
	case existing.Data["ca.crt"] != string(bundle):
		existing.Data = map[string]string{"ca.crt": string(bundle)}
		_, err = maps.Update(ctx, existing, metav1.UpdateOptions{})
	}
	return err
}

func (f *Gateway) openAuthentication(ctx context.Context) error {
	o := auth.AuthenticatorOptions{Audiences: f.flags.Audiences, TokenTTL: f.flags.TokenTTL, Log: f.deps.Log}
	reviews := []auth.Review{auth.NamedRoots(principals(f.flags.Roots))}
	if f.deps.Cluster != nil && f.flags.ReviewTokens {
		cluster, err := kubernetes.NewForConfig(f.deps.Cluster)
		if err != nil {
			return err
		}
		o.Cluster = cluster
		trust, err := auth.LoadClusterTrust(ctx, cluster, f.deps.Log)
		if err != nil {
			return err
		}
		f.trust = trust
		o.Authorities, o.Proxies = trust.Authorities, trust.Proxies
		review, err := auth.ClusterReview(cluster, f.flags.TokenTTL)
		if err != nil {
			return err
		}
		reviews = append(reviews, review)
	}
	issuers, err := f.flags.issuers()
	if err != nil {
		return err
	}
	for _, options := range issuers {
		options.Log = f.deps.Log
		issuer, err := auth.NewIssuer(options)
		if err != nil {
			return err
		}
		o.Issuers = append(o.Issuers, issuer)
	}
	if f.flags.ClientCA != "" {
		a, err := auth.AuthorityFromFile(f.flags.ClientCA)
		if err != nil {
			return fmt.Errorf("--client-ca-file: %w", err)
		}
		o.Authorities = append(o.Authorities, a)
	}
	if f.flags.ProxyCA != "" {
		p, err := auth.ProxyFromFile(f.flags.ProxyCA, f.flags.ProxyNames)
		if err != nil {
			return fmt.Errorf("--front-proxy-ca-file: %w", err)
		}
		o.Proxies = append(o.Proxies, p)
	}
	f.options.Root = auth.AnyReview(reviews...)
	f.options.Authenticator, err = auth.NewAuthenticator(o)
	return err
}

// Authorizer returns the authorizer for requests and the operations that they start.
func (f *Gateway) Authorizer() *auth.Authorizer { return auth.NewAuthorizer(f.options) }

// Audit returns the audit log, which is also a Prometheus collector.
func (f *Gateway) Audit() *audit.Log { return f.log }

// Run renews the certificates, watches the cluster's CAs and flushes the audit throttle until ctx is done.
func (f *Gateway) Run(ctx context.Context) {
	var running task.Group
	running.Essential(func() {
		if err := f.deps.Certificates.Run(ctx); err != nil {
			f.deps.Log.Error("certificate renewal has stopped", "error", err.Error())
		}
	})
	if f.trust != nil {
		running.Essential(func() { f.trust.Run(ctx) })
	}
	running.Essential(func() { f.throttle.Run(ctx) })
	running.Wait()
}

// Close flushes the audit log, giving up when ctx is done. Call it after the last request and before closing
// the store.
func (f *Gateway) Close(ctx context.Context) error {
	var errs []error
	if f.bounded != nil {
		f.bounded.Close()
	}
	if f.log != nil {
		f.throttle.Flush()
		errs = append(errs, f.log.Close(ctx))
	}
	if f.file != nil {
		errs = append(errs, f.file.Close())
	}
	return errors.Join(errs...)
}

// logInvalidOnce returns a function that logs each invalid assignment once.
func logInvalidOnce(log *slog.Logger) func(core.ID, error) {
	var seen sync.Map
	return func(id core.ID, err error) {
		if _, known := seen.LoadOrStore(id.Key(), true); !known {
			log.Error("ignoring an invalid role assignment", "id", id.String(), "error", err.Error())
		}
	}
}
