package resourceapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// heartbeat is the interval between keep-alive messages on an idle change stream.
const heartbeat = 15 * time.Second

// mediaEvents is the media type of server-sent events.
const mediaEvents = "text/event-stream"

// watch streams changes until the client disconnects or the server stops. It sends server-sent events if the
// client accepts them, and newline-delimited JSON otherwise. `since` resumes an earlier stream from the same
// process, which `source` may name.
func (s *API) watch(w http.ResponseWriter, r *armhttp.Request) error {
	events := strings.Contains(r.Header.Get("Accept"), mediaEvents)
	var since int64
	v := r.Query("since")
	if last := r.Header.Get("Last-Event-ID"); v == "" && events {
		v = last // Browsers resume a stream with this header.
	}
	if v != "" {
		var err error
		if since, err = strconv.ParseInt(v, 10, 64); err != nil || since < 0 {
			return core.Errorf(core.CodeBadRequest, "invalid value %q for since: must be the seq of a change", v)
		}
	}
	if source := r.Query("source"); source != "" && source != s.Feed.Source() {
		since = 0 // A restored store gives the same numbers to other changes.
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	task.CancelOn(ctx, s.Stopping, cancel)

	defer s.Metrics.TrackStream()()
	subscription := s.Feed.Subscribe(since)
	mediaType := "application/x-ndjson"
	if events {
		mediaType = mediaEvents
	}
	armhttp.SetStreamHeaders(w, mediaType)
	w.WriteHeader(http.StatusOK)
	if since > 0 && sendChanges(w, events, wire.Change{Seq: since}) != nil { // A resumed stream gets its first line at once.
		return nil
	}
	for {
		changes, err := s.next(ctx, subscription)
		if err == nil {
			err = auth.CheckRevoked(ctx)
		}
		if err != nil || sendChanges(w, events, changes...) != nil {
			return nil // The status has been sent, so the stream just ends and the client reconnects.
		}
	}
}

// next waits for changes that the caller may see, and returns them or a heartbeat. Other changes do not postpone the heartbeat.
func (s *API) next(ctx context.Context, subscription *changefeed.Subscription) ([]wire.Change, error) {
	wait, cancel := context.WithTimeout(ctx, heartbeat)
	defer cancel()
	for wait.Err() == nil {
		batch, _ := subscription.NextMatch(wait, auth.Concerns(ctx)) // The batch is empty if the wait is over.
		if changes, err := s.visibleChanges(ctx, batch); len(changes) > 0 || err != nil {
			return changes, err
		}
	}
	return []wire.Change{{Seq: subscription.Seq()}}, ctx.Err()
}

func (s *API) visibleChanges(ctx context.Context, batch changefeed.Batch) ([]wire.Change, error) {
	if batch.Reset {
		return []wire.Change{{Reset: true, Seq: batch.Seq, Source: s.Feed.Source()}}, nil
	}
	visible := auth.Watcher(ctx, batch.Changes)
	changes := make([]wire.Change, 0, len(batch.Changes))
	for _, c := range batch.Changes {
		if target, ok := s.Plans.Decided(ctx, c); ok && visible(target) {
			changes = append(changes, wire.Change{Seq: c.Seq, ID: target.ID.String()})
		}
		if target, ok := s.Consent.Acknowledged(ctx, c); ok && visible(target) {
			changes = append(changes, wire.Change{Seq: c.Seq, ID: target.ID.String()})
		}
		if c.Kind == store.ChangeManifests { // The client may request the new type from this replica next.
			if err := s.SyncTypes(ctx); err != nil {
				return nil, err
			}
		} else if !visible(c) {
			continue
		}
		changes = append(changes, wire.Change{Seq: c.Seq, ID: c.ID.String(), Operation: c.Operation, State: string(c.State), Deleted: c.Deleted})
	}
	return changes, nil
}

// sendChanges writes changes as JSON lines or as server-sent events. A client that stops reading is
// disconnected.
func sendChanges(w http.ResponseWriter, events bool, changes ...wire.Change) error {
	control := http.NewResponseController(w)
	_ = control.SetWriteDeadline(time.Now().Add(heartbeat))
	// In HTTP/2 an expired deadline resets the stream, even an idle one.
	defer func() { _ = control.SetWriteDeadline(time.Time{}) }()
	for _, c := range changes {
		line, _ := json.Marshal(c) // Strings, numbers and booleans always encode.
		if events {
			line = fmt.Appendf(nil, "id: %d\ndata: %s\n", c.Seq, line)
		}
		if _, err := w.Write(append(line, '\n')); err != nil {
			return err
		}
	}
	return control.Flush()
}
