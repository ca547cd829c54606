package config

import "testing"

func TestSizeReadsQuantitiesAndRefusesMistakes(t *testing.T) {
	t.Parallel()
	const refused = -1
	for text, want := range map[string]Size{
		"0": 0, "1Mi": 1 << 20, "1.5Gi": 3 << 29, "2G": 2e9,
		"": refused, "512": refused, "512m": refused, "-1Gi": refused, "1 GB": refused,
	} {
		got := Size(refused)
		if err := got.Set(text); got != want || (err != nil) != (want == refused) {
			t.Errorf("%q is %d, %v; want %d", text, got, err, want)
		}
	}
}
