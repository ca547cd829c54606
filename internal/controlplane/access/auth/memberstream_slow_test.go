//go:build integration && slow

package auth_test

import (
	"encoding/json"
	"fmt"
	"io"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/radial-project/radial/api/arm"
)

// A controller that gets no line for three heartbeats connects again, and then reconciles all its objects.
func TestChangesOfOthersDoNotPostponeTheHeartbeatOfAStream(t *testing.T) {
	t.Parallel()
	_, root, east, _ := startWithControllers(t)
	var readers errgroup.Group
	for _, stream := range []io.Reader{root.join("north").open("/watch/changes"), east.open("/watch/changes")} {
		readers.Go(func() error {
			for lines := json.NewDecoder(stream); ; {
				var c arm.Change
				if err := lines.Decode(&c); err != nil || !c.Reset && c.ID == "" {
					return err
				}
			}
		})
	}
	done := make(chan error)
	go func() { done <- readers.Wait() }()
	for i := 0; ; i++ {
		root.want(200, "PUT", fmt.Sprint(plane, "/resourceGroups/other", i), `{}`)
		select {
		case err := <-done:
			if err != nil {
				t.Fatalf("a stream has sent no heartbeat: %v", err)
			}
			return
		case <-time.After(time.Second):
		}
	}
}
