package multiplex

import (
	"reflect"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

func TestReportSurvivesItsEncoding(t *testing.T) {
	random := fuzztest.Rand(t)
	for range 200 {
		want := Report{Receipt: strings.Repeat("r", random.IntN(30))}
		for range random.IntN(5) {
			p := Part{ID: random.Int64(), Status: 200 * random.IntN(3), End: random.IntN(2) == 0}
			for range random.IntN(50) {
				p.Data = append(p.Data, byte(random.Uint32()))
			}
			want.Parts = append(want.Parts, p)
		}
		if got, err := DecodeReport(want.Encode()); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("got %+v and error %v, want %+v", got, err, want)
		}
	}
}

func TestInvalidAndOversizedReportsAreRefused(t *testing.T) {
	long := strings.Repeat("x", MaxText+1)
	for name, body := range map[string]string{
		"empty":          "",
		"no receipt":     `{}`,
		"long receipt":   `"` + long + `"`,
		"long error":     `"r" {"error":"` + long + `"}`,
		"no HTTP status": `"r" {"status":101}`,
		"cut off":        `"r" {"id":1`,
		"too many parts": `"r"` + strings.Repeat("{}", MaxParts+1),
	} {
		if _, err := DecodeReport([]byte(body)); err == nil {
			t.Errorf("%s: the report was accepted, want an error", name)
		}
	}
}

func FuzzReport(f *testing.F) {
	f.Add(Report{Receipt: "r", Parts: []Part{{ID: 1, Status: 200, Data: []byte("{}\n")}, {ID: 2, Error: "e", End: true}}}.Encode())
	f.Fuzz(func(t *testing.T, body []byte) {
		if r, err := DecodeReport(body); err == nil {
			if again, err := DecodeReport(r.Encode()); err != nil || len(again.Parts) != len(r.Parts) {
				t.Errorf("the accepted report %+v became %+v with error %v", r, again, err)
			}
		}
	})
}
