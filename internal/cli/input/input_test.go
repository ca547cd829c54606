package input

import "testing"

func TestArgumentsMustBeUTF8(t *testing.T) {
	if CheckArguments([]string{"--set", "a=caf\xe9"}) == nil {
		t.Error("checkArguments accepted a Latin-1 value, want an error")
	}
	if err := CheckArguments([]string{"caf\xe9.json", "a=café"}); err != nil {
		t.Error(err)
	}
}

func TestAssignmentErrorNamesItsFlag(t *testing.T) {
	err := Assign("parameter", map[string]any{}, []string{"a=1", "a.b=2"})
	if want := `--parameter "a.b=2": "a" is not an object`; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
