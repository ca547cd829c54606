package fuzztest

import "testing"

// failures counts Errorf calls.
type failures struct {
	testing.TB
	n int
}

func (f *failures) Helper()               {}
func (f *failures) Errorf(string, ...any) { f.n++ }

var sink []byte

func TestExcessiveAllocationFailsTheTest(t *testing.T) {
	f := &failures{TB: t}
	if LimitAllocations(f, 10, func() { sink = make([]byte, 1<<20) }); f.n != 0 {
		t.Error("allocating 1 MiB failed the test, want it to pass")
	}
	if LimitAllocations(f, 10, func() { sink = make([]byte, 2*baseAllowance) }); f.n != 1 {
		t.Error("allocating twice the limit passed, want a failure")
	}
	sink = nil
}
