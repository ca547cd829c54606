package serving

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/platform/atomicfile"
)

// SecretStore stores certificates in a Secret that all replicas share.
type SecretStore struct {
	Client          kubernetes.Interface
	Namespace, Name string
}

// Load implements [Store].
func (k SecretStore) Load(ctx context.Context) (map[string][]byte, string, error) {
	s, err := k.Client.CoreV1().Secrets(k.Namespace).Get(ctx, k.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, "", nil
	}
	if err != nil {
		return nil, "", err
	}
	return s.Data, s.ResourceVersion, nil
}

// Save implements [Store].
func (k SecretStore) Save(ctx context.Context, data map[string][]byte, version string) error {
	s := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: k.Namespace, Name: k.Name, ResourceVersion: version,
			Labels: map[string]string{"app.kubernetes.io/part-of": "radial"}},
		Type: corev1.SecretTypeTLS, Data: data,
	}
	var err error
	if version == "" {
		_, err = k.Client.CoreV1().Secrets(k.Namespace).Create(ctx, s, metav1.CreateOptions{})
	} else {
		_, err = k.Client.CoreV1().Secrets(k.Namespace).Update(ctx, s, metav1.UpdateOptions{})
	}
	if apierrors.IsAlreadyExists(err) || apierrors.IsConflict(err) || version != "" && apierrors.IsNotFound(err) {
		return errConflict
	}
	return err
}

// DirStore stores certificates in a directory, for a single process. Certificates and keys share one file, so
// that they are replaced atomically. The CA bundle is also written to a separate file for clients.
type DirStore struct{ Dir string }

const (
	dataFile   = "certificates.json"
	bundleFile = "ca.crt"
)

// Load implements [Store].
func (k DirStore) Load(context.Context) (map[string][]byte, string, error) {
	raw, err := os.ReadFile(filepath.Join(k.Dir, dataFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, "", nil
	}
	if err != nil {
		return nil, "", err
	}
	var data map[string][]byte
	if err := json.Unmarshal(raw, &data); err != nil {
		return nil, "", fmt.Errorf("cannot parse %s: move it away to generate new certificates", filepath.Join(k.Dir, dataFile))
	}
	return data, contentVersion(raw), nil
}

func contentVersion(raw []byte) string {
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:])
}

// Save implements [Store].
func (k DirStore) Save(ctx context.Context, data map[string][]byte, loaded string) error {
	_, current, err := k.Load(ctx)
	if err != nil {
		return err
	}
	if current != loaded {
		return errConflict
	}
	raw, err := json.Marshal(data)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(k.Dir, 0o700); err != nil {
		return err
	}
	if err := atomicfile.Write(filepath.Join(k.Dir, dataFile), raw, 0o600); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(k.Dir, bundleFile), data[keyBundle], 0o644)
}
