package resource

import (
	"encoding/json"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// encodeSystemData returns what [json.Marshal] would, or nil for the zero value. It writes the times directly, which
// is several times faster and matters for a list.
func encodeSystemData(d core.SystemData) (json.RawMessage, error) {
	if d == (core.SystemData{}) {
		return nil, nil
	}
	b := append(make([]byte, 0, 128), '{')
	var err error
	key := func(name string) {
		if len(b) > 1 {
			b = append(b, ',')
		}
		b = append(append(append(b, '"'), name...), `":`...)
	}
	addText := func(name, text string) {
		if text != "" {
			key(name)
			b = document.AppendString(b, text)
		}
	}
	addTime := func(name string, t time.Time) {
		if !t.IsZero() && err == nil {
			key(name)
			b, err = t.AppendText(append(b, '"'))
			b = append(b, '"')
		}
	}
	addText("createdBy", d.CreatedBy)
	addText("createdByType", d.CreatedByType)
	addTime("createdAt", d.CreatedAt)
	addText("lastModifiedBy", d.LastModifiedBy)
	addText("lastModifiedByType", d.LastModifiedByType)
	addTime("lastModifiedAt", d.LastModifiedAt)
	return append(b, '}'), err
}
