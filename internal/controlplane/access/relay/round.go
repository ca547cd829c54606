package relay

// This file sends the rounds of a session. A call is four writes to the store, so a round without events lasts minutes. Its answer
// then no longer proves that the agent runs, and the cluster's heartbeats do that instead.

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/multiplex"
)

const (
	// heartbeatOverdue is the age at which a heartbeat no longer proves that the agent runs. One is due every 20 seconds.
	heartbeatOverdue = 30 * time.Second
	// longLifetime is that of a call with a long round. An agent waits for at most two thirds of it.
	longLifetime = multiplex.LongWait * 8 / 5
)

// errNoAgent means that nothing proves that an agent will answer a long round.
var errNoAgent = errors.New("no agent is known to run the round")

// exchange sends a round and returns its report.
func (t *transport) exchange(ctx context.Context, round multiplex.Round) (report multiplex.Report, err error) {
	answer, err := t.sendRound(ctx, round)
	if err != nil {
		return report, err
	}
	if report, err = multiplex.DecodeReport(answer.Body); err != nil {
		err = core.Errorf(core.CodeTarget, "cannot watch the cluster: %w", err)
	}
	return report, err
}

// sendRound sends a round that only waits as a long one, unless heartbeats are too rare for the timeout. If the agent is in doubt, a
// short round finds out whether there is one.
func (t *transport) sendRound(ctx context.Context, round multiplex.Round) (arm.CallAnswer, error) {
	if len(round.Open) == 0 && t.timeout >= 2*heartbeatOverdue {
		answer, err := t.sendLongRound(ctx, round)
		if !errors.Is(err, errNoAgent) {
			return answer, err
		}
	}

	call, err := callOf(round)
	if err != nil {
		return arm.CallAnswer{}, err
	}
	return t.send(ctx, call)
}

func callOf(round multiplex.Round) (arm.Call, error) {
	body, err := json.Marshal(round)
	return arm.Call{Method: http.MethodGet, URI: multiplex.URI, ContentType: multiplex.MediaType, Watch: true, Body: body}, err
}

// sendLongRound posts a round once. It waits for the answer as long as the same process of the controller sends heartbeats, and
// checks that whenever a short round would have expired.
func (t *transport) sendLongRound(ctx context.Context, round multiplex.Round) (none arm.CallAnswer, _ error) {
	process, err := t.runningProcess(ctx)
	if err != nil {
		return none, err
	}
	round.Long = true
	call, err := callOf(round)
	if err != nil {
		return none, err
	}
	posted := t.newCall()
	defer posted.withdraw()
	if err := posted.post(ctx, call, longLifetime); err != nil {
		return none, err
	}

	for {
		stored, err := posted.await(ctx, t.lifetime.Initial)
		if err != nil {
			return none, err
		}
		if stored.Answer != "" {
			if err := t.checkRegistration(ctx, true); err != nil {
				return none, err
			}
			return t.answerOf(stored)
		}
		if stored.Lease == "" || t.Now().After(stored.Expires) {
			return none, errNoAgent
		}

		current, err := t.runningProcess(ctx)
		if err != nil {
			return none, err
		}
		if current != process {
			return none, errNoAgent
		}
	}
}

// runningProcess returns the id of the process that sends the cluster's heartbeats. If there is none, it returns [errNoAgent] and
// counts the silence towards the timeout.
func (t *transport) runningProcess(ctx context.Context) (string, error) {
	member, err := auth.ReadMember(ctx, t.Store, t.cluster)
	if core.IsCode(err, core.CodeNotFound) {
		return "", errNoAgent // The short round reports the removal.
	}
	if err != nil {
		return "", err
	}
	if member.LastSeen == nil {
		return "", errNoAgent
	}
	if t.Now().Sub(*member.LastSeen) > heartbeatOverdue {
		t.silence = heartbeatOverdue
		return "", errNoAgent
	}
	return member.Session, nil
}
