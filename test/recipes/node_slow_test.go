//go:build integration && slow

package recipes_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/testenv/doctest"
	"github.com/radial-project/radial/internal/testenv/podtest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// These tests put the servers under what a real node does to them: its limits, its timeouts and its power cuts.

func TestMongoDBHasMoreFilesThanAContainerBeginsWith(t *testing.T) {
	db := startBackedUp(t, podtest.New(t), "mongodb", "db", nil, map[string]any{"backupClaim": "backups"})
	db.client(`mongosh --quiet --nodb --eval 'void disableTelemetry()' --eval "const own = connect('$1')" --eval '
		const indexes = Array.from({ length: 40 }, (_, i) => ({ key: { ["k" + i]: 1 }, name: "k" + i }));
		for (let i = 0; i < 27; i++) own.runCommand({ createIndexes: "c" + i, indexes });'`)

	b := db.backUp("a")
	if _, err := db.verify(b); err != nil {
		t.Error(err)
	}
	db.run("restore", db.RestorePod(db.Location(backups.Location{}), b))
	if restarts := db.c.Pod(db.Name() + "-0").Restarts(); restarts > 0 {
		t.Errorf("the server has restarted %d times", restarts)
	}
}

func TestRabbitMQRaisesItsLimitAndIsProbedWithEitherTool(t *testing.T) {
	r := newRunning(t, "rabbitmq")
	r.scale(1)
	r.exec(0, `grep -E '^Max open files +([0-9]{5,}|([0-9]+) +\2) ' /proc/1/limits`)

	const scrape = `exec 3<>"/dev/tcp/$HOSTNAME.$DOMAIN/15692"
		printf 'GET /metrics/per-object HTTP/1.0\r\n%b\r\n' "$header" >&3; head -n 1 <&3 | cut -d ' ' -f 2`
	r.mustPrint("header=; "+scrape, "401")
	r.mustPrint(`header="Authorization: Basic $(printf %s "$USERNAME:$PASSWORD" | base64 -w 0)\r\n"; `+scrape, "200")

	const (
		missing    = "exit 127"
		starved    = "exec sleep 20"
		inMinority = "echo '{ok, lacks_majority}'"
	)
	for _, c := range []rabbitProbe{
		{name: "only rabbitmqctl", erlCall: missing, last: "has", want: "ready"},
		{name: "only erl_call", rabbitmqctl: missing, last: "has", want: "ready"},
		{name: "no tool", erlCall: missing, rabbitmqctl: missing, last: "has", want: "does not say"},
		{name: "a starved erl_call", erlCall: starved, rabbitmqctl: missing, last: "has", want: "ready"},
		{name: "a starved rabbitmqctl", erlCall: missing, rabbitmqctl: starved, last: "has", want: "ready"},
		{name: "a starved tool and no earlier answer", erlCall: starved, want: "does not say"},
		{name: "a lost majority", erlCall: inMinority, last: "has", want: "not connected"},
		{name: "a starved tool in a minority", erlCall: starved, last: "lacks", want: "not connected"},
	} {
		c.check(r)
	}

	r.exec(0, `rabbitmqctl eval '[sys:suspend(P) || P <- processes(), {ranch_conns_sup, _, _} <- [proc_lib:translate_initial_call(P)]].'`)
	rabbitProbe{name: "a starved tool and a broker that hangs", erlCall: starved, last: "has", want: "does not answer its clients"}.check(r)
}

// rabbitProbe is one run of RabbitMQ's readiness probe.
type rabbitProbe struct {
	name string
	// erlCall and rabbitmqctl are scripts that take the place of these tools, unless they are empty.
	erlCall, rabbitmqctl string
	// last is the answer that an earlier run has stored.
	last string
	// want is a part of the probe's message, or "ready".
	want string
}

// check gives the probe a file of its own for the last answer, because the pod's probe runs meanwhile.
func (p rabbitProbe) check(r running) {
	r.Helper()
	got, err := r.pod(0).Exec(`own=$(mktemp -d)
		mock() { [[ -z $2 ]] || { printf '#!/bin/sh\n%s\n' "$2" >"$own/$1"; chmod +x "$own/$1"; }; }
		mock erl_call "$1"; mock rabbitmqctl "$2"; printf %s "$3" >"$own/majority"
		! PATH=$own:$PATH bash -c "${READY_SCRIPT//\/tmp\/majority/$own/majority}" || echo ready`, p.erlCall, p.rabbitmqctl, p.last)
	if err != nil {
		r.Fatal(err)
	}
	if !strings.Contains(got, p.want) {
		r.Errorf("with %s, the probe says %q, want %q", p.name, got, p.want)
	}
}

func TestPostgreSQLOutlastsAFailingOrphanAndStillStopsCleanly(t *testing.T) {
	r := newRunning(t, "postgresql")
	r.scale(1)
	server := r.pod(0)

	// The orphan has ended once the first process has collected its status. The server handles that before it accepts the next client.
	r.exec(0, `orphan=$(bash -c '(while kill -0 $$; do sleep 0.1; done; exit 2) &>/dev/null & echo $!')
		while [[ -e /proc/$orphan ]]; do sleep 0.1; done`)
	wait.For(t, "the server answers", server.Probe)
	if strings.Contains(server.Log(), "terminating any other") {
		t.Error("the server has ended all sessions")
	}

	before := len(server.Log())
	server.Terminate()
	wait.Until(t, "the container has ended", func() bool { return server.Restarts() > 0 })
	if log := server.Log()[before:]; !strings.Contains(log, "fast shutdown request") || !strings.Contains(log, "system is shut down") {
		t.Errorf("got the log %q, want a complete fast shutdown", log)
	}
}

// damageLog kills the server, and appends to its log. It returns the file and its new content.
func (r running) damageLog(tail string) (name string, content []byte) {
	r.Helper()
	r.pod(0).Kill()
	logs, _ := filepath.Glob(r.c.Claim("data-"+r.podName(0)) + "/appendonlydir/*.incr.aof") // The pattern is valid.
	if len(logs) != 1 {
		r.Fatalf("got the logs %v, want one", logs)
	}
	content, err := os.ReadFile(logs[0])
	if err != nil {
		r.Fatal(err)
	}
	content = append(content, tail...)
	if err := os.WriteFile(logs[0], content, 0o644); err != nil {
		r.Fatal(err)
	}
	return logs[0], content
}

func TestOnlyZerosAtTheEndOfALogAreCutOff(t *testing.T) {
	const begun = "*3\r\n$3\r\nset\r\n$4\r\ntext\r\n$4\r\n"
	zeros := strings.Repeat("\x00", 70000)
	for _, dir := range []string{"redis", "valkey"} {
		t.Run(dir, func(t *testing.T) {
			r := newRunning(t, dir)
			r.scale(1)
			r.write("kept")

			for _, tail := range []string{zeros, begun + "lo\x00"} {
				name, damaged := r.damageLog(tail)
				r.c.Start(r.podName(0)).WaitReady()
				r.mustRead(0, "kept")

				copies, _ := filepath.Glob(filepath.Join(name, "../../*.damaged-*")) // The pattern is valid.
				if len(copies) != 1 || !strings.Contains(r.pod(0).Log(), filepath.Base(copies[0])) {
					t.Fatalf("got the copies %v, want one that the log names", copies)
				}
				if kept, _ := os.ReadFile(copies[0]); !bytes.Equal(kept, damaged) { // An unreadable copy differs too.
					t.Error("the copy differs from the damaged log")
				}
				r.exec(0, "rm ./*.damaged-*")
			}

			name, damaged := r.damageLog(zeros + begun + "late\r\n")
			server := r.c.Start(r.podName(0))
			server.WaitLog("Bad file format")
			if now, _ := os.ReadFile(name); server.Ready() || !bytes.Equal(now, damaged) { // An unreadable log differs too.
				t.Fatal("the server has started without a later command, or its log was changed")
			}
			r.repairAsTheManualSays()
			server.Kill()
			r.c.Start(r.podName(0)).WaitReady()
			r.mustRead(0, "kept")
		})
	}
}

// repairAsTheManualSays runs the manual's commands in a copy of the first pod, as kubectl debug does.
func (r running) repairAsTheManualSays() {
	r.Helper()
	section := doctest.Section(r.T, "docs/reference/data-services.md", "Repair the log of Redis")
	_, commands, _ := strings.Cut(section, "-- bash\n")
	commands, _, _ = strings.Cut(commands, "exit\n")

	copied := r.c.TemplateOf(r.podName(0))
	copied.Labels = nil
	original := copied.Spec.Containers[0]
	copied.Spec.Containers = []corev1.Container{{
		Name: original.Name, Image: original.Image, WorkingDir: original.WorkingDir, VolumeMounts: original.VolumeMounts,
		Command: []string{"bash", "-ec", "echo y | {\n" + strings.ReplaceAll(commands, "redis", r.dir) + "}"},
	}}
	if _, err := r.c.RunPod("repair", copied); err != nil {
		r.Fatal(err)
	}
}
