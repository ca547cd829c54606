package recent

import "testing"

func TestMapForgetsTheKeyThatWasAddedFirst(t *testing.T) {
	m := NewMap[int](2)
	for i, key := range []string{"a", "b", "a", "c", "d", "c"} {
		m.Put(key, i)
	}
	for key, want := range map[string]int{"a": 0, "b": 0, "c": 5, "d": 4} {
		if got, ok := m.Get(key); got != want || ok != (want != 0) {
			t.Errorf("Get(%q) = %d, %t, want %d", key, got, ok, want)
		}
	}
	m.Clear()
	if _, ok := m.Get("c"); ok {
		t.Error("the map has a key after Clear")
	}
}
