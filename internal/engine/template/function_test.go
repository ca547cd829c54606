package template

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestFunctionsMatchARMDocumentation(t *testing.T) {
	for expr, want := range map[string]any{
		`format('{0:N0}', 8175133)`:              "8,175,133",
		`format('vm-{0,4:000}', 7)`:              "vm- 007",
		`format('{0:F1}', json('1.26'))`:         "1.3",
		`json('{''a'': ''b''}').a`:               "b",
		`json('/* it''s */ ''x'' ')`:             "x",
		`base64ToJson(base64('[''a'']'))[0]`:     "a",
		`greater('A','a')`:                       true,
		`lessOrEquals('A','a')`:                  false,
		`less('a','B')`:                          true,
		`less('Ab','ac')`:                        true,
		`less('ä','b')`:                          true,
		`less('a_','a1')`:                        true,
		`less('10','9')`:                         true,
		`dateTimeAdd('2024-01-01','P1Y')`:        "2024-12-31T00:00:00Z",
		`dateTimeAdd('2023-02-01','P1M')`:        "2023-03-03T00:00:00Z",
		`dateTimeAdd('2024-03-02','-P1MT25H')`:   "2024-01-30T23:00:00Z",
		`dateTimeAdd('2000-01-01','PT3506328H')`: "2400-01-01T00:00:00Z",
	} {
		if got, err := evaluate(t, "["+expr+"]"); err != nil || got != want {
			t.Errorf("%s = %v, %v; want %v", expr, got, err, want)
		}
	}
}

func TestNumberFormatsMatchDotNet(t *testing.T) {
	for value, forms := range map[any]map[string]string{
		int64(0):             {"N": "0.00", "D": "0", "#": "", "0;(0);none": "none", "E1": "0.0E+000", "P0": "0 %"},
		int64(5):             {"B4": "0101", "000": "005", "P0": "500 %", `'#'0\0`: "#50", "0‰": "5000‰", "0,000": "0,005", ".0": "5.0"},
		int64(-1250):         {"N1": "-1,250.0", "D6": "-001250", "C0": "(¤1,250)", "G2": "-1.3E+03", "0;(0)": "(1250)", "0,.0k": "-1.3k"},
		int64(1234567890):    {"(###) ###-####": "(123) 456-7890", "#,##0,,": "1,235", "e": "1.234568e+009", "x": "499602d2"},
		int64(math.MinInt64): {"D": "-9223372036854775808", "F0": "-9223372036854775808", "G": "-9223372036854775808"},
		999.996:              {"N2": "1,000.00", "0.##": "1000", "R": "999.996", "0.0E0": "1.0E3"},
		0.00004:              {"F2": "0.00", "g": "4e-05", "#.#####": ".00004", "0.000%": "0.004%"},
	} {
		for form, want := range forms {
			if got, err := formatNumber(value, form); err != nil || got != want {
				t.Errorf("%v as %s = %q, %v; want %q", value, form, got, err, want)
			}
		}
	}
	for _, form := range []string{"Q", "D", "N100", strings.Repeat("0", maxNumberFormat+1)} {
		if got, err := formatNumber(1.5, form); err == nil {
			t.Errorf("1.5 as %s = %q, want an error", form, got)
		}
	}
}

func FuzzNumberFormatsKeepDigits(f *testing.F) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		f.Add(int64(random.Uint64())>>random.IntN(64), randomString(random, `00##.,;%‰Ee+-'"\N`))
	}
	f.Fuzz(func(t *testing.T, n int64, form string) {
		if got, _ := formatValue(n, form); utf8.ValidString(form) && !utf8.ValidString(got) {
			t.Errorf("%d as %q = %q, want valid UTF-8", n, form, got)
		}
		if got, _ := formatNumber(n, "N0"); strings.ReplaceAll(got, ",", "") != toString(n) {
			t.Errorf("%d as N0 = %s, want the same digits", n, got)
		}
	})
}

// randomString returns a short random string of the given characters.
func randomString(random *rand.Rand, alphabet string) string {
	choices, text := []rune(alphabet), make([]rune, random.IntN(12))
	for i := range text {
		text[i] = choices[random.IntN(len(choices))]
	}
	return string(text)
}
