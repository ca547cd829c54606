package manifest

import (
	"errors"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/core/schema/outline"
	"github.com/radial-project/radial/internal/text/document"
)

// MaxSize is the maximum size of a manifest in bytes.
const MaxSize = 16 << 20

// maxValues limits the JSON values of a manifest. A type with ten properties has about sixty.
const maxValues = 1_000_000

// checkSize refuses a manifest that exceeds MaxSize.
func checkSize(data []byte) []core.Error {
	if len(data) > MaxSize {
		return []core.Error{*core.Errorf(core.CodeTooLarge, "the manifest has %d bytes; at most %d are allowed", len(data), MaxSize)}
	}
	return nil
}

// decode reads one YAML or JSON document into JSON values.
func decode(data []byte) (any, []core.Error) {
	if errs := checkSize(data); errs != nil {
		return nil, errs
	}
	v, err := document.Read(data, document.Options{MaxValues: maxValues, KeepAmbiguous: true})
	d := &errorList{}
	if e, ok := errors.AsType[*document.Error](err); ok {
		d.errorf(e.Path, "%s", e.Detail())
	} else if err != nil {
		d.errorf("", "%v", err)
	}
	return document.Resolve(v, outline.WantsTyped), d.errs
}

type errorList struct{ errs []core.Error }

func (d *errorList) errorf(path, format string, args ...any) {
	if len(d.errs) < maxErrors {
		d.errs = append(d.errs, *core.Errorf(core.CodeInvalidContent, format, args...).WithTarget(path))
	}
}

// join appends a field name to the path of an error.
func join(path, name string) string {
	p := schema.Path(name)
	if path == "" || strings.HasPrefix(p, "[") {
		return path + p
	}
	return path + "." + p
}

func index(path string, i int) string { return fmt.Sprintf("%s[%d]", path, i) }
