package keysource

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/google/uuid"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	kms "k8s.io/kms/apis/v2"

	"github.com/radial-project/radial/internal/store/seal"
)

// pluginTimeout limits one call to a plugin.
const pluginTimeout = 10 * time.Second

// plugin is a KEK that uses the Kubernetes KMS v2 protocol. Every cloud's key service has such a plugin. It
// runs next to the server with its own identity, so Radial needs no cloud SDK.
//
// The stored form is the plugin's unmodified response: ciphertext, key ID and annotations.
type plugin struct {
	socket string
	client kms.KeyManagementServiceClient

	mu sync.Mutex
	// keyID is the key that the plugin encrypts with now.
	keyID string
}

func openPlugin(ctx context.Context, socket string) (seal.KEK, error) {
	conn, err := grpc.NewClient("unix://"+socket, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return nil, fmt.Errorf("use the KMS plugin at %s: %w", socket, err)
	}
	p := &plugin{socket: socket, client: kms.NewKeyManagementServiceClient(conn)}
	if err := p.Refresh(ctx); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return p, nil
}

func (p *plugin) Source() string { return "the KMS plugin at " + p.socket }

// Refresh checks the plugin's health and reads its current key ID.
func (p *plugin) Refresh(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, pluginTimeout)
	defer cancel()
	s, err := p.client.Status(ctx, &kms.StatusRequest{})
	if err != nil {
		return p.callError("report its status", err)
	}
	if s.GetVersion() != "v2" && s.GetVersion() != "v2beta1" {
		return fmt.Errorf("the KMS plugin at %s uses protocol version %q: Radial requires v2", p.socket, s.GetVersion())
	}
	if s.GetHealthz() != "ok" {
		return fmt.Errorf("the KMS plugin at %s is unhealthy: %s", p.socket, s.GetHealthz())
	}
	if s.GetKeyId() == "" {
		return fmt.Errorf("the KMS plugin at %s reported no key ID", p.socket)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.keyID = s.GetKeyId()
	return nil
}

func (p *plugin) callError(what string, err error) error {
	s := status.Convert(err)
	return fmt.Errorf("the KMS plugin at %s failed to %s (%s: %s): is it running, and does it have permission to use its key?",
		p.socket, what, s.Code(), s.Message())
}

// Wrap encrypts plain. The protocol has no associated data, so binding is prepended to the plaintext.
func (p *plugin) Wrap(ctx context.Context, plain, binding []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, pluginTimeout)
	defer cancel()
	prefix := append(binary.BigEndian.AppendUint32(nil, uint32(len(binding))), binding...)
	resp, err := p.client.Encrypt(ctx, &kms.EncryptRequest{Plaintext: append(prefix, plain...), Uid: uuid.NewString()})
	if err != nil {
		return nil, p.callError("encrypt", err)
	}
	if len(resp.GetCiphertext()) == 0 || resp.GetKeyId() == "" {
		return nil, fmt.Errorf("the KMS plugin at %s returned no ciphertext or no key ID", p.socket)
	}
	return proto.Marshal(resp)
}

func (p *plugin) Unwrap(ctx context.Context, wrapped, binding []byte) ([]byte, bool, error) {
	ctx, cancel := context.WithTimeout(ctx, pluginTimeout)
	defer cancel()
	stored := new(kms.EncryptResponse)
	if err := proto.Unmarshal(wrapped, stored); err != nil || len(stored.GetCiphertext()) == 0 || stored.GetKeyId() == "" {
		return nil, false, seal.ErrWrongKey // The data is not a plugin response.
	}
	resp, err := p.client.Decrypt(ctx, &kms.DecryptRequest{
		Ciphertext: stored.GetCiphertext(), KeyId: stored.GetKeyId(), Annotations: stored.GetAnnotations(), Uid: uuid.NewString(),
	})
	if err != nil {
		switch status.Code(err) {
		case codes.InvalidArgument, codes.NotFound, codes.FailedPrecondition:
			return nil, false, fmt.Errorf("%w (%w)", seal.ErrWrongKey, p.callError("decrypt", err))
		}
		return nil, false, p.callError("decrypt", err)
	}
	prefix := append(binary.BigEndian.AppendUint32(nil, uint32(len(binding))), binding...)
	plain, ok := bytes.CutPrefix(resp.GetPlaintext(), prefix)
	if !ok {
		return nil, false, seal.ErrWrongKey
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return plain, stored.GetKeyId() == p.keyID, nil
}
