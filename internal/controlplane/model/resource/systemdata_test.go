package resource

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
)

func TestEncodeSystemDataMatchesMarshal(t *testing.T) {
	t.Parallel()
	var d core.SystemData
	// Filling one more field each time also covers fields that are added later.
	for _, field := range reflect.ValueOf(&d).Elem().Fields() {
		if field.Kind() == reflect.String {
			field.SetString(`<"ü">`)
		} else {
			field.Set(reflect.ValueOf(time.Date(2026, 1, 2, 3, 4, 5, 600, time.FixedZone("", 3600))))
		}
		want, err := json.Marshal(d)
		if got, gotErr := encodeSystemData(d); err != nil || gotErr != nil || string(got) != string(want) {
			t.Errorf("got %s, %v; want %s, %v", got, gotErr, want, err)
		}
	}
}
