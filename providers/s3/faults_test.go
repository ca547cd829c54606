package s3

import (
	"net/http"
	"sync"
	"testing"
)

// faultProxy is a proxy in front of the store that can override the responses to selected calls.
type faultProxy struct {
	s3, iam   string
	mu        sync.Mutex
	overrides map[string]http.HandlerFunc
	calls     []string
}

func (f *faultProxy) cloud(t *testing.T, s *store) *Cloud {
	return s.cloud(t, func(c *Config) { c.Endpoint, c.IAMEndpoint, c.CAFile = f.s3, f.iam, "" })
}
