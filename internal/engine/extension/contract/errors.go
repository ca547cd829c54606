package contract

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	sdk "github.com/radial-project/radial/extensionsdk"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// The contract defines no codes for a missing resource or a wrong target. These are the codes that existing
// extensions use.
var (
	notFoundCodes    = map[string]bool{"notfound": true, "resourcenotfound": true, "objectnotfound": true}
	wrongTargetCodes = map[string]bool{"configidmismatch": true, "invalidconfigid": true, "clustermismatch": true, "targetmismatch": true}
)

// isNotFound reports whether an extension rejected a call because the resource does not exist.
func isNotFound(err error) bool {
	var e *sdk.Error
	return errors.As(err, &e) && notFoundCodes[strings.ToLower(e.Code)]
}

// callError converts the error of a call into a redacted error that names the resource, the extension and the
// reason.
func (t *Target) callError(ctx context.Context, err error, req call) error {
	var refused *sdk.Error
	if errors.As(err, &refused) {
		err = t.rejectionError(refused, req)
	} else if ctx.Err() != nil && core.CodeOf(err) == core.CodeInternal {
		return fmt.Errorf("%s: %w", t.name(req), context.Cause(ctx))
	} else if e := core.AsError(err); e.Target == "" {
		err = core.Errorf(e.Code, "%s: %w", t.name(req), e)
	}
	return t.redactError(ctx, err)
}

func (t *Target) redactError(ctx context.Context, err error) error {
	for _, values := range []*redact.Values{&t.secrets, t.o.TransportSecrets, redact.From(ctx)} {
		if values != nil {
			err = values.Error(err)
		}
	}
	return err
}

// rejectionError converts an error that the extension returned.
func (t *Target) rejectionError(e *sdk.Error, req call) *core.Error {
	code := extension.CodeRefused
	switch lower := strings.ToLower(e.Code); {
	case notFoundCodes[lower] && req.verb == "get":
		return core.Errorf(core.CodeNotFound, "%s does not exist", t.name(req))
	case req.verb == "preview" && e.Code == sdk.CodePreviewNotSupported:
		code = extension.CodePreviewNotSupported
	case wrongTargetCodes[lower]:
		code = extension.CodeWrongTarget
	}
	message := strings.TrimSpace(e.Message)
	message = cmp.Or(message, "it gave no reason")
	out := core.Errorf(code, "%s cannot %s %s: %s (%s)", t, req.verb, describe(req), strings.TrimSuffix(message, "."), codeAndPath(e))
	if len(req.identifiers) > 0 {
		out.Target = describe(req)
	} else {
		out.Target = req.typ
	}
	for _, d := range e.Details {
		out.Details = append(out.Details, core.Error{Code: core.Code(d.Code), Message: d.Message, Target: propertyPath(d.Target)})
	}
	if raw, err := json.Marshal(e.Inner); err == nil && e.Inner != nil && len(raw) <= maxInnerErrorBytes {
		out.Info = append(out.Info, core.ErrorInfo{Type: "innererror", Info: e.Inner})
	}
	return out
}

// maxInnerErrorBytes is the size of the largest inner error that is retained.
const maxInnerErrorBytes = 4 << 10

// codeAndPath formats an error's code and the request property that it refers to.
func codeAndPath(e *sdk.Error) string {
	code := cmp.Or(e.Code, "no code")
	if e.Target == "" || e.Target == "/" {
		return code
	}
	return code + " at " + propertyPath(e.Target)
}

// propertyPath converts a JSON pointer to template syntax: /properties/a/0/b becomes properties.a[0].b.
func propertyPath(pointer string) string {
	if !strings.HasPrefix(pointer, "/") {
		return pointer
	}
	var b strings.Builder
	for part := range strings.SplitSeq(pointer[1:], "/") {
		part = core.UnescapePointer(part)
		switch {
		case part != "" && strings.Trim(part, "0123456789") == "":
			b.WriteString("[" + part + "]")
		case b.Len() == 0:
			b.WriteString(part)
		default:
			b.WriteString("." + part)
		}
	}
	return b.String()
}

// name describes a resource and its extension for messages.
func (t *Target) name(req call) string { return describe(req) + " of " + t.String() }

// describe returns the type of a resource and its identifiers, if known. It never uses properties, which may be
// secret.
func describe(req call) string {
	if len(req.identifiers) == 0 {
		return req.typ
	}
	return req.typ + " " + core.Truncate(string(req.identifiers), 200)
}

// contractError returns the error for a response that violates the contract.
func (t *Target) contractError(format string, args ...any) error {
	return core.Errorf(core.CodeTarget, "%s (%s) %s: this violates the extension contract, see docs/guides/extensions.md",
		t, t.o.Location, fmt.Sprintf(format, args...))
}
