package httpclient

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func TestWatchesShareTheMemoryOfTheirEvents(t *testing.T) {
	memory, event := newEventMemory(16<<20), `{"note":"`+strings.Repeat("x", 1<<20)
	// watch reads all that a cluster has sent, and leaves the watch open.
	watch := func(cluster, sent string) (io.Closer, string, error) {
		body := memory.limit(cluster, io.NopCloser(io.MultiReader(strings.NewReader(sent), strings.NewReader("{}"))))
		var got strings.Builder
		_, err := io.Copy(&got, body)
		return body, got.String(), err
	}
	var open []io.Closer
	for i, refused := range []bool{false, false, false, true} {
		body, _, err := watch("east", event)
		if errors.Is(err, ErrRefused) != refused {
			t.Errorf("watch %d with an unfinished event: got %v, want it refused: %t", i, err, refused)
		}
		open = append(open, body)
	}
	for cluster, sent := range map[string]string{"east": strings.Repeat(`{"note":"small"}`, 1<<16), "west": event[:1<<19]} {
		body, _, err := watch(cluster, sent)
		if open = append(open, body); err != nil {
			t.Errorf("another watch of %s got %v, want its events", cluster, err)
		}
	}
	for _, body := range open {
		_ = body.Close()
	}
	if free := memory.usage.Free(); free != 16<<20 {
		t.Fatalf("%d bytes are free after all watches have ended, want all", free)
	}
	// The buffers of complete events count too. A watch that holds many ends after its event, so that it gives them back.
	for i, ends := range []bool{false, true} {
		if _, got, err := watch("east", event+"\"}\n"); err != nil || strings.HasSuffix(got, "\"}\n") != ends {
			t.Errorf("watch %d with a large event: got %v and the end %q, want it to end after that: %t", i, err, got[len(got)-4:], ends)
		}
	}
}
