package core

import "testing"

func TestPointerSegmentsRoundTrip(t *testing.T) {
	for name, segment := range map[string]string{"": "", "radapp.io/held": "radapp.io~1held", "~1": "~01", "~/": "~0~1"} {
		if got := EscapePointer(name); got != segment {
			t.Errorf("EscapePointer(%q) = %q, want %q", name, got, segment)
		}
		if got := UnescapePointer(segment); got != name {
			t.Errorf("UnescapePointer(%q) = %q, want %q", segment, got, name)
		}
	}
}
