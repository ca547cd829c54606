package s3

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/radial-project/radial/internal/platform/process"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tier"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/providers/s3/installation"
)

// envRunProvider makes the test binary run as the provider named by the variable's value, so that tests can
// start a real process.
const envRunProvider = "RADIAL_TEST_RUN_PROVIDER"

func TestMain(m *testing.M) {
	if name := os.Getenv(envRunProvider); name != "" {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		code := command(name, os.LookupEnv).Run(ctx, os.Args[1:], os.LookupEnv, os.Stdout, os.Stderr)
		stop()
		os.Exit(code)
	}
	tier.Parallel(4)
	ctrl.SetLogger(logr.Discard())
	klog.SetLogger(logr.Discard())
	code := m.Run()
	if err := clustertest.Stop(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = max(code, 1)
	}
	storeInstance.stop()
	os.Exit(code)
}

const (
	testInstallation = "under-test"
	testPrefix       = "acme"
	testRegion       = "cellar-1"
)

// store is a real object store: versitygw's gateway and IAM service, over TLS.
type store struct {
	dir, sockets   string
	s3URL, iamURL  string
	ca             string
	root           aws.Credentials
	processes      []*process.Child
	transport      http.RoundTripper
	key            string // key is the path of the provider's credentials file.
	providerSecret string
}

// startStore starts an object store, with or without support for versioning.
func startStore(dir string, versioning bool) (*store, error) {
	program, err := proctest.FindProgram("versitygw")
	if err != nil {
		return nil, err
	}
	s := &store{
		dir: dir, ca: filepath.Join(dir, "ca.crt"),
		root: aws.Credentials{AccessKeyID: "root-of-the-store", SecretAccessKey: "Root9" + rand.Text()},
	}
	if err := s.writeCertificate(); err != nil {
		return nil, err
	}
	for _, d := range []string{"data", "versions", "iam"} {
		if err := os.MkdirAll(filepath.Join(dir, d), 0o755); err != nil {
			return nil, err
		}
	}
	// Unix socket paths have a length limit, which a path in dir could exceed.
	if s.sockets, err = os.MkdirTemp("", "s3-"); err != nil {
		return nil, err
	}
	socket := filepath.Join(s.sockets, "iam.sock")
	iamPort, s3Port := freePort(), freePort()
	common := []string{
		"--region", testRegion, "--cert", filepath.Join(dir, "tls.crt"), "--key", filepath.Join(dir, "tls.key"), "--health",
		"/healthz", "--quiet",
	}
	iamArgs := append(append([]string{}, common...), "-p", iamPort, "iam", "--dir", filepath.Join(dir, "iam"), "--private-ports", socket)
	s3Args := append(append([]string{}, common...), "-p", s3Port, "--iam-standalone-endpoint", socket, "posix",
		"--sidecar", filepath.Join(dir, "side"))
	if err := os.MkdirAll(filepath.Join(dir, "side"), 0o755); err != nil {
		return nil, err
	}
	if versioning {
		s3Args = append(s3Args, "--versioning-dir", filepath.Join(dir, "versions"))
	}
	s3Args = append(s3Args, filepath.Join(dir, "data"))
	s.s3URL, s.iamURL = "https://"+s3Port, "https://"+iamPort
	for i, args := range [][]string{iamArgs, s3Args} {
		cmd := exec.Command(program, args...)
		cmd.Env = append(os.Environ(), "ROOT_ACCESS_KEY="+s.root.AccessKeyID, "ROOT_SECRET_KEY="+s.root.SecretAccessKey)
		log, err := os.Create(filepath.Join(dir, fmt.Sprintf("log%d", i)))
		if err != nil {
			return nil, err
		}
		cmd.Stdout, cmd.Stderr = log, log
		child, err := process.Start(cmd, syscall.SIGKILL)
		if err != nil {
			return nil, err
		}
		s.processes = append(s.processes, child)
		if err := s.waitHealthy([]string{s.iamURL, s.s3URL}[i], log.Name()); err != nil {
			s.stop()
			return nil, err
		}
	}
	return s, s.createProviderUser()
}

func freePort() string {
	port, err := process.FreePort()
	if err != nil {
		panic(err)
	}
	return fmt.Sprint("127.0.0.1:", port)
}

// waitHealthy polls the health endpoint, because the server has no other readiness signal.
func (s *store) waitHealthy(url, log string) error {
	c := &http.Client{Transport: s.transport}
	deadline := time.Now().Add(wait.Timeout)
	for {
		r, err := c.Get(url + "/healthz")
		if err == nil {
			_ = r.Body.Close()
			if r.StatusCode == http.StatusOK {
				return nil
			}
		}
		if time.Now().After(deadline) {
			output, _ := os.ReadFile(log)
			return fmt.Errorf("the object store did not become healthy: %v\n%s", err, output)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func (s *store) stop() {
	if s == nil {
		return
	}
	for _, p := range s.processes {
		p.Kill()
	}
	_ = os.RemoveAll(s.sockets)
	_ = os.RemoveAll(s.dir)
}

func (s *store) writeCertificate() error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour),
		NotAfter: time.Now().Add(24 * time.Hour), IsCA: true, BasicConstraintsValid: true, Subject: pkix.Name{CommonName: "store"},
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	raw, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw})
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(cert)
	s.transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}, ForceAttemptHTTP2: false, MaxIdleConnsPerHost: 16}
	for name, content := range map[string][]byte{s.ca: cert, filepath.Join(s.dir, "tls.crt"): cert,
		filepath.Join(s.dir, "tls.key"): pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			return err
		}
	}
	return nil
}

func (s *store) config(key aws.Credentials) aws.Config {
	return aws.Config{Region: testRegion, HTTPClient: &http.Client{Transport: &bufferingTransport{s.transport}},
		Retryer:     func() aws.Retryer { return aws.NopRetryer{} },
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return key, nil })}
}

// S3 returns an S3 client that uses the given key and bypasses the provider.
func (s *store) S3(key aws.Credentials) *s3.Client {
	return s3.NewFromConfig(s.config(key), func(o *s3.Options) { o.BaseEndpoint, o.UsePathStyle = &s.s3URL, true })
}

func (s *store) IAM(key aws.Credentials) *iam.Client {
	return iam.NewFromConfig(s.config(key), func(o *iam.Options) { o.BaseEndpoint, o.Region = &s.iamURL, "us-east-1" })
}

// createProviderUser creates the provider's user with exactly the shipped policy.
func (s *store) createProviderUser() error {
	ctx := context.Background()
	api := s.IAM(s.root)
	user := aws.String("radial-provider")
	var compact any
	if err := json.Unmarshal([]byte(installation.Policy), &compact); err != nil {
		return err
	}
	raw, err := json.Marshal(compact)
	if err != nil {
		return err
	}
	document := strings.NewReplacer("INSTALLATION", testInstallation, "PREFIX", testPrefix).Replace(string(raw))
	if _, err := api.CreateUser(ctx, &iam.CreateUserInput{UserName: user}); err != nil {
		return err
	}
	if _, err := api.PutUserPolicy(ctx,
		&iam.PutUserPolicyInput{UserName: user, PolicyName: aws.String("provider"), PolicyDocument: &document}); err != nil {
		return err
	}
	out, err := api.CreateAccessKey(ctx, &iam.CreateAccessKeyInput{UserName: user})
	if err != nil {
		return err
	}
	s.key, s.providerSecret = filepath.Join(s.dir, "credentials"), *out.AccessKey.SecretAccessKey
	return os.WriteFile(s.key, fmt.Appendf(nil, "[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n",
		*out.AccessKey.AccessKeyId, *out.AccessKey.SecretAccessKey), 0o600)
}

var (
	storeInstance *store
	storeOnce     sync.Once
	storeErr      error
)

// sharedStore returns the versioning-enabled store that the package's tests share.
func sharedStore(t *testing.T) *store {
	t.Helper()
	storeOnce.Do(func() {
		dir, err := os.MkdirTemp("", "s3-store-")
		if err != nil {
			storeErr = err
			return
		}
		storeInstance, storeErr = startStore(dir, true)
	})
	s := storeInstance
	requireStore(t, storeErr)
	return s
}

// dedicatedStore starts a store for one test. The store reads all of its users for every request, so tests that
// create many users slow each other down if they share one.
func dedicatedStore(t *testing.T, versioning bool) *store {
	t.Helper()
	s, err := startStore(t.TempDir(), versioning)
	requireStore(t, err)
	t.Cleanup(s.stop)
	return s
}

func requireStore(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// cloud returns a Cloud connected to the store. If change is not nil, it modifies the configuration first.
func (s *store) cloud(t *testing.T, change func(*Config)) *Cloud {
	t.Helper()
	c := Config{
		Endpoint: s.s3URL, IAMEndpoint: s.iamURL, Region: testRegion, CredentialsFile: s.key, CAFile: s.ca, Settle: 300 * time.Millisecond,
	}
	if change != nil {
		change(&c)
	}
	cloud, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	return cloud
}

// checkAccess returns an error unless the key can write, read, list and delete objects in the bucket.
func (s *store) checkAccess(ctx context.Context, access, secret, bucket string) error {
	c := s.S3(aws.Credentials{AccessKeyID: access, SecretAccessKey: secret})
	name := aws.String("probe-" + rand.Text())
	if _, err := c.PutObject(ctx, &s3.PutObjectInput{Bucket: &bucket, Key: name, Body: strings.NewReader("hello")}); err != nil {
		return fmt.Errorf("write: %w", err)
	}
	out, err := c.GetObject(ctx, &s3.GetObjectInput{Bucket: &bucket, Key: name})
	if err != nil {
		return fmt.Errorf("read: %w", err)
	}
	body, err := io.ReadAll(out.Body)
	if err != nil || string(body) != "hello" {
		return fmt.Errorf("read %q: %w", body, err)
	}
	if _, err := c.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: &bucket}); err != nil {
		return fmt.Errorf("list: %w", err)
	}
	if _, err := c.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &bucket, Key: name}); err != nil {
		return fmt.Errorf("delete: %w", err)
	}
	return nil
}
