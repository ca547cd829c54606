package semantic

import "github.com/radial-project/radial/internal/engine/bicep/diag"

// Load is a placeholder.
func Load(host Host, path string, check func(*Model) diag.List) []*Model      { return nil }
func (c *checker) resolvePath(span diag.Span, relative string) (string, bool) { return "", false }
func (c *checker) hostError(span diag.Span, code string, err error)           {}
func (c *checker) undefined(span diag.Span, name string, builtin []string)    {}
