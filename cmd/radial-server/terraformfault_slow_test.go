//go:build integration && slow

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const (
	// shortLease makes a program lease last 24 s, and longerThanProgramLease outlasts that.
	shortLease             = 3 * time.Second
	longerThanProgramLease = 10 * shortLease
	// concurrentTrials is more than -parallel allows, because trials mostly sleep.
	concurrentTrials = 6
)

// faultPoint is the call to the cloud during which a fault begins.
type faultPoint struct {
	step string
	// answered lets the call end as soon as the fault has begun, so that the fault hits the next steps and the write of the state.
	answered bool
}

var faultPoints = map[string]faultPoint{
	"init": {"init", false}, "plan": {"plan", true}, "first creation": {"create-first", false}, "second creation": {"create-second", false},
	"write of the state": {"create-second", true}, "deletion": {"destroy-first", false}, "write of the last state": {"destroy-first", true},
}

// effect is the worst that a fault may do to a run.
type effect int

const (
	// unnoticed means that no call to the cloud is repeated.
	unnoticed effect = iota
	// interrupted means that only a call that had not ended is repeated.
	interrupted
	// stateLost means that any call may be repeated, and that the operation says so.
	stateLost
)

type fault struct {
	lease  time.Duration
	effect effect
	// inject begins the fault, calls begun, and returns when the fault is over.
	inject func(tr *trial, begun func())
}

func faults() map[string]fault {
	all := map[string]fault{
		"kill":                  {lease: shortLease, effect: stateLost, inject: func(tr *trial, begun func()) { tr.first.kill(); begun() }},
		"short freeze":          {lease: shortLease, inject: freezeFor(2 * shortLease)},
		"freeze until takeover": {lease: shortLease, effect: stateLost, inject: (*trial).freezeUntilTakeover},
		"long freeze":           {lease: shortLease, effect: interrupted, inject: freezeFor(longerThanProgramLease)},
		"long outage":           {lease: shortLease, effect: interrupted, inject: (*trial).restartDatabase},
		"switchover":            {lease: worker.DefaultLease, inject: (*trial).switchOver},
	}
	for _, seconds := range []time.Duration{1, 5, 20, 45, 90} {
		all[fmt.Sprintf("cut of %d s", seconds)] = fault{lease: worker.DefaultLease, inject: cutFor(seconds * time.Second)}
	}
	return all
}

// sampledFaults are those that run unless RADIAL_FAULT=all selects every fault at every point.
var sampledFaults = []string{
	"kill during the second creation", "cut of 5 s during the second creation", "freeze until takeover during the second creation",
	"long freeze during the second creation", "long outage during the write of the state", "switchover during the deletion",
}

func TestTerraformRunsOnceAtATimeAndKeepsItsStateUnderFaults(t *testing.T) {
	tofutest.Program(t)
	var trials sync.WaitGroup
	slots := make(chan struct{}, concurrentTrials)
	for faultName, f := range faults() {
		for pointName, p := range faultPoints {
			name := faultName + " during the " + pointName
			if os.Getenv("RADIAL_FAULT") != "all" && !slices.Contains(sampledFaults, name) {
				continue
			}
			slots <- struct{}{}
			trials.Go(func() {
				defer func() { <-slots }()
				t.Run(name, func(t *testing.T) { newTrial(t, f, p).run() })
			})
		}
	}
	trials.Wait()
}

// trial has two workers, each with its own address of one database. The first runs the module when the fault begins.
type trial struct {
	*testing.T
	fault
	point          faultPoint
	cloud          *mockCloud
	database       *pgtest.Server
	addresses      [2]*pgtest.Address
	key, operation string
	first, second  *process
}

func newTrial(t *testing.T, f fault, p faultPoint) *trial {
	tr := &trial{T: t, fault: f, point: p, cloud: newMockCloud(t, p.step), database: pgtest.Start(t), key: filepath.Join(t.TempDir(), "key")}
	tr.database.Exec(t, "postgres", "CREATE DATABASE radial")
	tr.first = tr.startWorker(0)
	tr.first.must(200, "PUT", group+ucp, `{}`)
	(&stateFixture{process: tr.first}).register("terraform", tofutest.Module(t, tr.cloud.module))
	tr.first.must(200, "PUT", stateEnvironment+stateVersion,
		`{"properties":{"recipePacks":["p"],"providers":{"kubernetes":{"namespace":"n"}}}}`)
	return tr
}

func (tr *trial) startWorker(n int) *process {
	tr.addresses[n] = pgtest.NewAddress(tr.T, tr.database)
	return launch(tr.T, tr.TempDir(), append(tofutest.ServerFlags(tr.T), "--store", pgtest.URL(tr.addresses[n].DSN("radial")),
		"--key-file", tr.key, "--lease", tr.lease.String())...)
}

// write starts an operation on the resource. Each value of n makes a PUT run the module again.
func (tr *trial) write(p *process, method string, n int) {
	tr.Helper()
	wait.For(tr.T, "the write is accepted", func() error {
		started, err := p.send(method, stateResource+ucp, fmt.Sprintf(`{"properties":{"environment":%q,"n":%d}}`, stateEnvironment, n))
		tr.operation = strings.TrimPrefix(started.header.Get("Azure-AsyncOperation"), p.url)
		return wait.Unless(tr.operation != "", "%s (error %v)", started.raw, err)
	})
}

// await waits until the operation has succeeded, and returns its log.
func (tr *trial) await(p *process) (log string) {
	tr.Helper()
	var status reply
	wait.For(tr.T, "the operation ends", func() error {
		status, _ = p.send("GET", tr.operation, "", "Prefer", "wait=5")
		messages, err := p.send("GET", strings.Replace(tr.operation, "?", "/messages?", 1), "")
		log = messages.raw
		return wait.Unless(status.body["endTime"] != nil && messages.status == 200, "%s (error %v)\n%s", status.raw, err, log)
	})
	if status.body["status"] != "Succeeded" {
		tr.Fatalf("the operation is %s, want Succeeded\n%s", status.raw, log)
	}
	return log
}

func (tr *trial) run() {
	deletes := strings.HasPrefix(tr.point.step, "destroy")
	if tr.write(tr.first, "PUT", 1); deletes {
		tr.await(tr.first)
		tr.write(tr.first, "DELETE", 0)
	}
	wait.Receive(tr.T, "the call of "+tr.point.step, tr.cloud.reached)
	tr.second = tr.startWorker(1)
	proceed := sync.OnceFunc(func() { close(tr.cloud.proceed) })
	tr.inject(tr, func() {
		if tr.point.answered {
			proceed()
		}
	})
	proceed()
	log := tr.await(tr.second)
	begun, finished := tr.checkCalls(log, deletes)
	if deletes {
		return
	}
	// The first worker has had its chance to overwrite the state once it has exited. The next run must find nothing to do.
	_ = tr.first.cmd.Process.Signal(syscall.SIGTERM)
	wait.Receive(tr.T, "the exit of the first worker", tr.first.exited)
	tr.write(tr.second, "PUT", 2)
	log = tr.await(tr.second)
	if again, _ := tr.cloud.counts(); again["create-first"] != begun["create-first"] || again["create-second"] != begun["create-second"] ||
		again["plan"] == begun["plan"] || strings.Contains(log, "may be in no state") {
		tr.Errorf("after the calls %v, of which %v ended, the next run made them %v, want only a plan\n%s", begun, finished, again, log)
	}
}

// checkCalls compares the calls that the cloud has counted, and the operation's warnings, with the effect of the fault.
func (tr *trial) checkCalls(log string, deletes bool) (begun, finished map[string]int) {
	begun, finished = tr.cloud.counts()
	steps := []string{"create-first", "create-second"}
	if deletes {
		steps = []string{"destroy-first", "destroy-second"}
	}
	effect := tr.effect
	if tr.point.step == "init" { // No program that changes resources has started.
		effect = unnoticed
	}
	for _, step := range steps {
		if finished[step] == 0 || effect == unnoticed && begun[step] > 1 || effect == interrupted && finished[step] > 1 {
			tr.Errorf("%s began %d times and ended %d times\n%s", step, begun[step], finished[step], log)
		}
	}
	warned, shown := strings.Contains(log, "may be in no state"), effect == stateLost
	if !deletes {
		shown = strings.Contains(tr.second.must(200, "GET", stateResource+ucp, "").raw, "may be in no state")
	}
	if lost := effect == stateLost; effect != interrupted && (warned != lost || shown != lost) {
		tr.Errorf("a loss is in the operation's log: %t, and in the resource's status: %t; want %t\n%s", warned, shown, lost, log)
	}
	tr.Logf("calls that began: %v; that ended: %v; loss reported: %t", begun, finished, warned)
	return begun, finished
}

func (tr *trial) signal(s syscall.Signal) {
	if err := tr.first.cmd.Process.Signal(s); err != nil {
		tr.Fatal(err)
	}
}

func freezeFor(d time.Duration) func(*trial, func()) {
	return func(tr *trial, begun func()) {
		tr.signal(syscall.SIGSTOP)
		begun()
		time.Sleep(d)
		tr.signal(syscall.SIGCONT)
	}
}

// freezeUntilTakeover also ends the session of the first worker, which would otherwise be given much longer.
func (tr *trial) freezeUntilTakeover(begun func()) {
	tr.signal(syscall.SIGSTOP)
	tr.addresses[0].Disconnect()
	begun()
	tr.await(tr.second)
	tr.signal(syscall.SIGCONT)
	tr.signal(syscall.SIGTERM)
	wait.Receive(tr.T, "the exit of the first worker", tr.first.exited)
	if log := tr.first.log.String(); tr.point.step != "init" && !strings.Contains(log, "taken over before the results of its program") {
		tr.Errorf("the worker that was frozen does not report its loss:\n%s", log)
	}
}

// cutFor closes and refuses the connections of the first worker alone.
func cutFor(d time.Duration) func(*trial, func()) {
	return func(tr *trial, begun func()) {
		tr.addresses[0].LeadTo(nil)
		tr.addresses[0].Disconnect()
		begun()
		time.Sleep(d)
		tr.addresses[0].LeadTo(tr.database)
	}
}

// restartDatabase lets the second worker reach the restarted database before the first one.
func (tr *trial) restartDatabase(begun func()) {
	tr.addresses[0].LeadTo(nil)
	tr.database.Crash(tr.T)
	begun()
	time.Sleep(longerThanProgramLease)
	tr.database.Restart(tr.T)
	time.Sleep(2 * shortLease)
	tr.addresses[0].LeadTo(tr.database)
}

// switchOver promotes a standby. The old primary becomes read-only and leaves its connections open.
func (tr *trial) switchOver(begun func()) {
	standby := tr.database.Standby(tr.T)
	tr.database.Demote(tr.T)
	begun()
	standby.Promote(tr.T)
	for _, address := range tr.addresses {
		address.LeadTo(standby)
	}
}
