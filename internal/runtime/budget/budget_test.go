package budget

import (
	"encoding/json"
	"errors"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/share"
)

func TestPartsChargeTheirRequestAndGiveBytesBack(t *testing.T) {
	request := Start(t.Context(), nil)
	part := Part(request, Limits{Items: 10})
	if got := [...]int{part.Take(7), part.Take(7), part.Take(1), request.Take(Request.Items)}; got != [...]int{7, 3, 0, Request.Items - 10} {
		t.Errorf("got %v items", got)
	}
	if err := part.Charge(Request.Bytes); err != nil {
		t.Fatal(err)
	}
	if err := request.Charge(1); !core.IsCode(err, core.CodeTooLarge) || request.Refusal() == nil {
		t.Errorf("beyond the limit: got %v, want a refusal", err)
	}
	part.End()
	if err := errors.Join(request.Need(Request.Bytes), request.Charge(Request.Bytes), From(t.Context()).Charge(1<<40)); err != nil {
		t.Errorf("after the part has ended, and without a budget: %v", err)
	}
}

func TestGreedyTenantLeavesMemoryOfEveryClass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for class := range NewMemory().classes {
			m := NewMemory()
			size := int(m.classes[class].above) + 1
			start := func(tenant string) *Budget {
				b := Start(t.Context(), m)
				b.Assign(tenant)
				return b
			}
			first, refused := start("eve"), start("eve")
			for b := first; b.TryNeed(size) == nil; {
				b = start("eve")
			}
			if err := refused.Charge(size); !core.IsCode(err, core.CodeTooManyRequests) {
				t.Errorf("class %d, the greedy tenant: got %v, want TooManyRequests", class, err)
			}
			other := start("bob")
			if err := other.TryNeed(size); err != nil {
				t.Errorf("class %d, another tenant: %v", class, err)
			}
			other.End()
			if first.End(); refused.TryNeed(size) != nil {
				t.Errorf("class %d: the slot of an ended request is not free", class)
			}
		}
	})
}

func TestEstimateOfJSONIsCloseToItsMemory(t *testing.T) {
	for _, item := range []string{`{}`, `[]`, `0`, `{"":0}`, `[[[{"a":{"b":1}}]]]`, `{"a":"x","b":"y","c":"z"}`, `"{[,:\"{[,:"`} {
		text := []byte("[" + strings.Repeat(item+",", 20_000) + "0]")
		var value any
		var before, after runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&before)
		err := json.Unmarshal(text, &value)
		runtime.GC()
		runtime.ReadMemStats(&after)
		runtime.KeepAlive(value)
		if used, estimate := int(after.HeapAlloc-before.HeapAlloc), OfJSON(text); err != nil || estimate < used*2/3 || estimate > used*4 {
			t.Errorf("%s: the estimate is %d bytes, but decoding takes %d (%v)", item, estimate, used, err)
		}
	}
}

func FuzzScannerIgnoresHowTheStreamIsSplit(f *testing.F) {
	f.Add([]byte(`{"a":["\\",{"b":"\"}"}]}{"c":{}}`), uint(8))
	f.Fuzz(func(t *testing.T, text []byte, at uint) {
		var whole, split Scanner
		at %= uint(len(text) + 1)
		if want := whole.Scan(text); split.Scan(text[:at])+split.Scan(text[at:]) != want || split != whole || whole.Structure() > want {
			t.Errorf("got %+v, want %+v", split, whole)
		}
	})
}

func TestRequestThatWaitsForMemoryGivesUpItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, single := NewMemory(), share.NewPool("graphs", 1)
		start := func() *Budget {
			b := Start(t.Context(), m)
			b.Assign("user:greedy")
			return b
		}
		const veryLarge = 25 << 20
		first, second := start(), start()
		leave, err := Enter(second, single)
		if err := errors.Join(err, first.Charge(veryLarge)); err != nil {
			t.Fatal(err)
		}
		charged := make(chan error)
		go func() { charged <- second.Charge(veryLarge) }()
		synctest.Wait()
		if !single.TryAcquire("user:other") {
			t.Fatal("the waiting request holds the pool")
		}
		single.Release("user:other")
		first.End()
		if err := <-charged; err != nil || single.TryAcquire("user:other") {
			t.Errorf("got %v, want the request to continue with its turn", err)
		}
		if leave(); !single.TryAcquire("user:other") {
			t.Error("the turn was not given back")
		}
	})
}
