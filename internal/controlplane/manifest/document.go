package manifest

import (
	"errors"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/core/schema"
)

// maxSize limits a manifest, in bytes.
const maxSize = 4 << 20

// decode reads one YAML or JSON document into JSON values.
func decode(data []byte) (any, []core.Error) {
	if len(data) > maxSize {
		return nil, []core.Error{*core.Errorf(core.CodeTooLarge, "the manifest has %d bytes; at most %d are read", len(data), maxSize)}
	}
	v, err := document.Read(data, document.Options{})
	d := &decoder{}
	if e, ok := errors.AsType[*document.Error](err); ok {
		d.fault(e.Path, "%s", e.Detail())
	} else if err != nil {
		d.fault("", "%v", err)
	}
	return v, d.faults
}

type decoder struct{ faults []core.Error }

func (d *decoder) fault(path, format string, args ...any) {
	if len(d.faults) < maxFaults {
		d.faults = append(d.faults, *core.Errorf(core.CodeInvalidContent, format, args...).WithTarget(path))
	}
}

// join and index write the paths of faults.
func join(path, name string) string {
	p := schema.Path(name)
	if path == "" || strings.HasPrefix(p, "[") {
		return path + p
	}
	return path + "." + p
}

func index(path string, i int) string { return fmt.Sprintf("%s[%d]", path, i) }
