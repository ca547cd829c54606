//go:build integration && slow

package soak

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/test/promises"
	"github.com/radial-project/radial/test/replicated"
)

const (
	// idlePause lets the controller notice that it is idle, and collect its garbage.
	idlePause = 11 * time.Second
	// A level may exceed the warm one by the idle connections of pools, and by caches and buffers of a fixed size.
	spareGoroutines = 15
	spareHeapBytes  = 4 << 20
	// feedBytes is the size of a server's buffer of its latest 8,192 changes, which the warm-up is too short to fill.
	feedBytes = 8192 * 512
)

// level is what an idle process holds.
type level struct{ goroutines, heapBytes float64 }

func (l level) String() string {
	return fmt.Sprintf("%.0f goroutines and %.1f MiB of live heap", l.goroutines, l.heapBytes/(1<<20))
}

func (l level) within(warm level) bool {
	return l.goroutines <= warm.goroutines+spareGoroutines && l.heapBytes <= warm.heapBytes+spareHeapBytes
}

// levels are those of the replica that is never killed, and of the current controller.
type levels struct{ server, controller level }

// scrape returns a program's metrics without labels.
func scrape(ctx context.Context, p *replicated.Program) (map[string]float64, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, p.Metrics, nil)
	if err != nil {
		return nil, err
	}
	request.Close = true
	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	metrics := map[string]float64{}
	for line := range strings.Lines(string(text)) {
		if name, value, _ := strings.Cut(strings.TrimSpace(line), " "); name != "#" && !strings.Contains(name, "{") {
			metrics[name], _ = strconv.ParseFloat(value, 64)
		}
	}
	return metrics, err
}

// saveProfile writes a profile of the survivor beside the logs, and returns it. One of the heap begins with a collection.
// As text it outgrows the responses that Radial's client accepts.
func (s *system) saveProfile(t *testing.T, file, name, debug string) []byte {
	query := url.Values{"gc": {"1"}, "debug": {debug}}
	client := http.Client{Transport: s.Transports[promises.Root], Timeout: patience}
	response, err := client.Get(s.survivor.URL + "/debug/pprof/" + name + "?" + query.Encode())
	must(t, err)
	defer response.Body.Close()
	must(t, wait.Unless(response.StatusCode == http.StatusOK, "the profile %s has the status %s", name, response.Status))
	profile, err := io.ReadAll(response.Body)
	must(t, errors.Join(err, os.WriteFile(s.File(file), profile, 0o600)))
	return profile
}

// liveHeap returns the size that the survivor's runtime reports right after a collection. Its metrics would also count the
// garbage of the profile.
func (s *system) liveHeap(t *testing.T, phase string) (bytes float64) {
	s.saveProfile(t, phase+"-goroutines.txt", "goroutine", "1")
	s.saveProfile(t, phase+"-heap.pprof", "heap", "0") // A sync.Pool keeps its buffers through this first collection.
	_, statistics, _ := strings.Cut(string(s.saveProfile(t, phase+"-heap.txt", "heap", "1")), "# HeapAlloc = ")
	_, err := fmt.Sscan(statistics, &bytes)
	must(t, err)
	return bytes
}

func (s *system) measure(t *testing.T, phase string) levels {
	time.Sleep(idlePause)
	server, serverErr := scrape(t.Context(), s.survivor)
	controller, controllerErr := scrape(t.Context(), s.Controller)
	must(t, errors.Join(serverErr, controllerErr))
	now := levels{
		server:     level{server["go_goroutines"], s.liveHeap(t, phase)},
		controller: level{controller["go_goroutines"], controller["go_gc_heap_live_bytes"]},
	}
	if min(now.server.goroutines, now.server.heapBytes, now.controller.goroutines, now.controller.heapBytes) == 0 {
		t.Fatalf("a metric is missing: %+v", now)
	}
	t.Logf("%s: the replica has %s, and the controller %s", phase, now.server, now.controller)
	return now
}

// warmLevels measures until the levels no longer fall much.
func (s *system) warmLevels(t *testing.T) levels {
	for before := s.measure(t, "warm"); ; {
		now := s.measure(t, "warm")
		if before.server.within(now.server) && before.controller.within(now.controller) {
			return now
		}
		before = now
	}
}

func (s *system) checkLevels(t *testing.T, warm levels) {
	err := eventually(t.Context(), func() error {
		now := s.measure(t, "end")
		return errors.Join(
			wait.Unless(now.server.within(level{warm.server.goroutines, warm.server.heapBytes + feedBytes}),
				"the replica has %s, and had %s", now.server, warm.server),
			wait.Unless(now.controller.within(warm.controller), "the controller has %s, and had %s", now.controller, warm.controller))
	})
	if err != nil {
		t.Errorf("the programs have not returned to their warm levels: %v", err)
	}
}
