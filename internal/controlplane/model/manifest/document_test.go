package manifest

import (
	"encoding/json"
	"testing"
)

func TestNumbersOfASchemaMayHaveOlderForms(t *testing.T) {
	for text, want := range map[string]string{
		"{type: integer, default: 0644, maximum: 1_000}":   `{"default":420,"maximum":1000,"type":"integer"}`,
		"{type: boolean, default: yes}":                    `{"default":true,"type":"boolean"}`,
		"{type: string, enum: [NO, 0042], maxLength: 010}": `{"enum":["NO","0042"],"maxLength":8,"type":"string"}`,
	} {
		v, errs := decode([]byte(text))
		if got, _ := json.Marshal(v); errs != nil || string(got) != want {
			t.Errorf("%s: got %s, %v; want %s", text, got, errs, want)
		}
	}
}
