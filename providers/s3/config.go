package s3

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/provider"
)

// Name is the provider name that cloud requests use to select this provider.
const Name = "s3"

// Version returns the provider version that is reported in each request's status.
func Version() string { return "radial-provider-s3 " + core.Version }

// Config describes how to connect to the object store. It is specific to this provider and separate from the
// installation's cloud settings.
type Config struct {
	// Endpoint is the URL of the S3 API. IAMEndpoint is the URL of the IAM API and defaults to Endpoint.
	Endpoint, IAMEndpoint string
	// InstanceEndpoint is the URL at which service instances reach the S3 API. It defaults to Endpoint.
	InstanceEndpoint string
	// Region is the signing region for S3 requests. IAMRegion is the signing region for IAM requests and
	// defaults to us-east-1, because IAM is a global service.
	Region, IAMRegion string
	// CredentialsFile is the file with the provider's access key. It is read for each request, so a rotated key
	// takes effect immediately.
	CredentialsFile string
	// CAFile is a PEM file of CA certificates that replace the system roots when verifying the store's
	// certificate.
	CAFile string
	// VirtualHosts selects virtual-hosted-style bucket addressing instead of path style.
	VirtualHosts bool
	// AllowHTTP allows plain HTTP to non-loopback hosts, which transmits new keys unencrypted.
	AllowHTTP bool
	// Settle is the time that a new key may need to propagate through the store. It applies only if the key
	// cannot be tested directly.
	Settle time.Duration
}

func (c *Config) flags(f *flag.FlagSet) {
	f.StringVar(&c.Endpoint, "endpoint", "", "URL of the object store's S3 API")
	f.StringVar(&c.IAMEndpoint, "iam-endpoint", "", "URL of the object store's IAM API (default: --endpoint)")
	f.StringVar(&c.InstanceEndpoint, "instance-endpoint", "", "URL at which service instances reach the S3 API (default: --endpoint)")
	f.StringVar(&c.Region, "region", "", "region of the object store")
	f.StringVar(&c.IAMRegion, "iam-region", "us-east-1", "signing region for IAM requests")
	f.StringVar(&c.CredentialsFile, "credentials-file", "",
		"file with the provider's access key: aws_access_key_id = …, aws_secret_access_key = …")
	f.StringVar(&c.CAFile, "ca-file", "", "PEM file of CA certificates for verifying the object store (default: system roots)")
	f.BoolVar(&c.VirtualHosts, "virtual-hosts", false, "use virtual-hosted-style bucket addressing instead of path style")
	f.BoolVar(&c.AllowHTTP, "allow-http", false, "allow non-loopback http:// endpoints, which transmit new keys unencrypted")
	f.DurationVar(&c.Settle, "settle", 10*time.Second, "time that a new key needs to propagate through the object store")
}

// keyVariables lists the variables that are rejected because they would expose the provider's key in
// environment dumps.
var keyVariables = []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}

// Main runs the provider command with the given arguments, environment and output streams, and returns its exit
// code.
func Main(ctx context.Context, args []string, lookup func(string) (string, bool), stdout, stderr io.Writer) int {
	return command(Name, lookup).Run(ctx, args, lookup, stdout, stderr)
}

// command returns the provider command with the given provider name.
func command(name string, lookup func(string) (string, bool)) provider.Command {
	var c Config
	return provider.Command{
		Name: name, Version: Version(), Flags: c.flags,
		Connect: func(context.Context, provider.Settings) (provider.Cloud, error) {
			for _, v := range keyVariables {
				if _, ok := lookup(v); ok {
					return nil, fmt.Errorf("%s is set: pass the key with --credentials-file, not in the environment", v)
				}
			}
			return New(c)
		},
	}
}

// Cloud fulfils cloud requests in an object store.
type Cloud struct {
	config      Config
	base        aws.Config
	s3          *s3.Client
	iam         *iam.Client
	providerKey *keyFile
	now         func() time.Time
	address     string
	// untagged maps each bucket that this process created and has not yet seen
	// with tags to the tags that it must get.
	untagged sync.Map
}

// New validates the configuration and returns a Cloud. It reads the configured files but does not contact the
// store.
func New(c Config) (*Cloud, error) {
	c.IAMEndpoint = cmp.Or(c.IAMEndpoint, c.Endpoint)
	c.InstanceEndpoint = cmp.Or(c.InstanceEndpoint, c.Endpoint)
	c.IAMRegion = cmp.Or(c.IAMRegion, "us-east-1")
	var errs []error
	for _, e := range []struct{ flag, url string }{
		{"endpoint", c.Endpoint}, {"iam-endpoint", c.IAMEndpoint}, {"instance-endpoint", c.InstanceEndpoint},
	} {
		if err := checkEndpoint(e.url, c.AllowHTTP); err != nil {
			errs = append(errs, fmt.Errorf("--%s: %w", e.flag, err))
		}
	}
	if c.Region == "" {
		errs = append(errs, errors.New("--region: is not set; set it to the object store's region"))
	}
	providerKey := &keyFile{path: c.CredentialsFile}
	if c.CredentialsFile == "" {
		errs = append(errs, errors.New("--credentials-file: is not set"))
	} else if _, err := providerKey.Retrieve(context.Background()); err != nil {
		errs = append(errs, fmt.Errorf("--credentials-file: %w", err))
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if c.CAFile != "" {
		pem, err := os.ReadFile(c.CAFile)
		pool := x509.NewCertPool()
		if err == nil && !pool.AppendCertsFromPEM(pem) {
			err = errors.New("contains no PEM certificate")
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("--ca-file: %w", err))
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	cloud := &Cloud{config: c, providerKey: providerKey, now: time.Now}
	u, _ := url.Parse(c.Endpoint)
	cloud.address = u.Host
	cloud.base = aws.Config{
		Region:      c.Region,
		Credentials: providerKey,
		// Retries are disabled: a call whose response was lost may have created a key, and package provider
		// recovers from that.
		Retryer: func() aws.Retryer { return aws.NopRetryer{} },
		HTTPClient: &http.Client{Transport: &bufferingTransport{transport}, CheckRedirect: func(*http.Request, []*http.Request) error {
			return http.ErrUseLastResponse
		}},
		// Stores released before 2025 do not support the newer checksums.
		RequestChecksumCalculation: aws.RequestChecksumCalculationWhenRequired,
		ResponseChecksumValidation: aws.ResponseChecksumValidationWhenRequired,
	}
	cloud.s3 = cloud.client(providerKey)
	cloud.iam = iam.NewFromConfig(cloud.base, func(o *iam.Options) { o.BaseEndpoint, o.Region = aws.String(c.IAMEndpoint), c.IAMRegion })
	return cloud, nil
}

// bufferingTransport sends a buffered copy of each request body. The SDK closes the original body as soon as a
// response arrives. If the transport has not read it to the end by then, it aborts the response, which may
// contain a new key.
type bufferingTransport struct{ next http.RoundTripper }

func (t *bufferingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil || r.Body == http.NoBody {
		return t.next.RoundTrip(r)
	}
	raw, err := io.ReadAll(r.Body)
	if err := errors.Join(err, r.Body.Close()); err != nil {
		return nil, err
	}
	r = r.Clone(r.Context())
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(raw)), int64(len(raw))
	return t.next.RoundTrip(r)
}

// client returns an S3 client that uses the given credentials.
func (c *Cloud) client(key aws.CredentialsProvider) *s3.Client {
	return s3.NewFromConfig(c.base, func(o *s3.Options) {
		o.BaseEndpoint, o.UsePathStyle, o.Credentials = aws.String(c.config.Endpoint), !c.config.VirtualHosts, key
		o.APIOptions = append(o.APIOptions, unsignedAcceptEncoding, contentMD5)
	})
}

// Version implements [provider.Cloud].
func (c *Cloud) Version() string { return Version() }

// checkEndpoint requires a URL with only a scheme, host and port. Plain HTTP exposes new keys, so it is limited
// to loopback addresses unless allowHTTP is set.
func checkEndpoint(text string, allowHTTP bool) error {
	u, err := url.Parse(text)
	switch {
	case text == "":
		return errors.New("is not set")
	case err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" || u.User != nil ||
		strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "":
		return errors.New("must be a URL with only a scheme, host and port, such as https://storage.example:9000")
	case u.Scheme == "https" || allowHTTP:
		return nil
	}
	if ip := net.ParseIP(u.Hostname()); u.Hostname() != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return errors.New("http would transmit keys unencrypted; use https, or pass --allow-http on a trusted network")
	}
	return nil
}

// keyFile reads the provider's access key from an AWS shared credentials file.
type keyFile struct {
	path string
	last atomic.Pointer[aws.Credentials]
}

// Retrieve implements [aws.CredentialsProvider]. Its errors never include the file's content.
func (k *keyFile) Retrieve(context.Context) (aws.Credentials, error) {
	raw, err := os.ReadFile(k.path)
	if err != nil {
		return aws.Credentials{}, err
	}
	c := aws.Credentials{Source: "file"}
	for i, line := range strings.Split(string(raw), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line[0] == ';' || line == "[default]" {
			continue
		}
		name, value, ok := strings.Cut(line, "=")
		switch value = strings.TrimSpace(value); {
		case ok && strings.TrimSpace(name) == "aws_access_key_id":
			c.AccessKeyID = value
		case ok && strings.TrimSpace(name) == "aws_secret_access_key":
			c.SecretAccessKey = value
		default:
			return aws.Credentials{}, fmt.Errorf("%s: line %d is neither aws_access_key_id = … nor aws_secret_access_key = …", k.path, i+1)
		}
	}
	if c.AccessKeyID == "" || c.SecretAccessKey == "" {
		return aws.Credentials{}, fmt.Errorf("%s: aws_access_key_id or aws_secret_access_key is missing", k.path)
	}
	k.last.Store(&c)
	return c, nil
}

// redact removes the most recently read key from text.
func (k *keyFile) redact(text string) string {
	if c := k.last.Load(); c != nil {
		text = strings.NewReplacer(c.SecretAccessKey, "…", c.AccessKeyID, "…").Replace(text)
	}
	return text
}
