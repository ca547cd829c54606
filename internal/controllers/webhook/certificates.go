package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"time"

	registrationv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/tools/cache"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/serving"
)

const (
	secretName = "radial-controller-webhook"
	// renewalInterval is how often the certificates are checked for renewal.
	renewalInterval = time.Hour
)

func (s *Server) certificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if c := s.certificates.Load(); c != nil {
		return c.GetCertificate(hello)
	}
	return nil, errors.New("the webhook has no certificate yet")
}

// maintainCertificates syncs the certificates periodically and whenever the webhook configuration changes. The watch
// repairs an overwritten CA bundle, and makes every replica load a CA that another one has generated.
func (s *Server) maintainCertificates(ctx context.Context) {
	changed := make(chan struct{}, 1)
	notify := func(any) {
		select {
		case changed <- struct{}{}:
		default:
		}
	}
	_, informer := cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: cache.NewListWatchFromClient(s.opts.Client.AdmissionregistrationV1().RESTClient(),
			"mutatingwebhookconfigurations", "", fields.OneTermEqualSelector("metadata.name", installation.Holding)),
		ObjectType: &registrationv1.MutatingWebhookConfiguration{},
		Handler:    cache.ResourceEventHandlerFuncs{AddFunc: notify, UpdateFunc: func(_, o any) { notify(o) }},
	})
	go informer.RunWithContext(ctx)
	retry := core.Backoff{Initial: time.Second, Max: time.Minute}
	for failures := 0; ctx.Err() == nil; {
		delay := renewalInterval
		if err := s.syncCertificates(ctx); err == nil {
			failures = 0
			s.setReady()
		} else {
			delay = retry.Delay(failures)
			failures++
			if ctx.Err() == nil && !apierrors.IsConflict(err) {
				s.opts.Log.Error("cannot update the webhook's certificates; will retry", "error", err.Error())
			}
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(delay):
		}
	}
}

// syncCertificates loads the certificates from the Secret, renews those that are due, and publishes their CAs in the
// webhook configuration. It writes nothing if both are up to date.
func (s *Server) syncCertificates(ctx context.Context) error {
	configurations := s.opts.Client.AdmissionregistrationV1().MutatingWebhookConfigurations()
	configuration, err := configurations.Get(ctx, installation.Holding, metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("cannot read the webhook configuration, which the chart or radial init installs: %w", err)
	}
	if len(configuration.Webhooks) == 0 {
		return fmt.Errorf("the configuration %s has no webhook; reinstall it", configuration.Name)
	}
	host, err := hostOf(&configuration.Webhooks[0].ClientConfig) // All of them call this server.
	if err != nil {
		return err
	}
	certificates, err := serving.OpenSelfSigned(ctx, serving.SelfSignedOptions{
		Store: serving.SecretStore{Client: s.opts.Client, Namespace: s.opts.Namespace, Name: secretName},
		Names: []string{host}, Log: s.opts.Log, Now: s.opts.Now,
	})
	if err != nil {
		return err
	}
	s.certificates.Store(certificates)
	published := true
	for i := range configuration.Webhooks {
		target := &configuration.Webhooks[i].ClientConfig
		published = published && bytes.Equal(target.CABundle, certificates.Bundle())
		target.CABundle = certificates.Bundle()
	}
	if published {
		return nil
	}
	_, err = configurations.Update(ctx, configuration, metav1.UpdateOptions{FieldManager: installation.ControllerAccount})
	return err
}

// hostOf returns the name that the API server expects in the webhook's certificate.
func hostOf(target *registrationv1.WebhookClientConfig) (string, error) {
	if service := target.Service; service != nil {
		return service.Name + "." + service.Namespace + ".svc", nil
	}
	u, err := url.Parse(*target.URL) // The API server requires either a Service or a URL.
	if err != nil {
		return "", err
	}
	return u.Hostname(), nil
}
