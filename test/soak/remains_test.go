//go:build integration && slow

package soak

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/test/replicated"
)

// query returns the first column of a statement's rows.
func (s *system) query(statement string, args ...any) ([]string, error) {
	conn, err := pgx.Connect(s.t.Context(), s.Store)
	if err != nil {
		return nil, err
	}
	defer conn.Close(s.t.Context())
	rows, _ := conn.Query(s.t.Context(), statement, args...)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

func (s *system) checkOperationsEnded(t *testing.T) {
	err := eventually(t.Context(), func() error {
		active, err := s.query("SELECT concat_ws(' ', id, verb, resource_id, state, worker) FROM operations WHERE ended = 0")
		return errors.Join(err, wait.Unless(len(active) == 0, "%q", active))
	})
	if err != nil {
		t.Errorf("operations have not ended: %v", err)
	}
}

func (s *system) checkStore(t *testing.T) {
	check := exec.CommandContext(t.Context(), s.Executable(t, "radial"), "server", "check", "--store", s.Store)
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("radial server check: %v\n%s", err, out)
	}
}

// inventory lists what work could leave behind.
func (s *system) inventory(t *testing.T) facts {
	f, err := s.remains()
	must(t, err)
	return f
}

func (s *system) remains() (facts, error) {
	f := facts{}
	return f, errors.Join(s.listRows(f), s.listObjects(f), s.listFiles(f), s.listProcesses(f))
}

func (s *system) checkNoOrphans(t *testing.T, empty facts) {
	err := eventually(t.Context(), func() error {
		purgeErr := s.PurgeVolumes()
		now, err := s.remains()
		return errors.Join(purgeErr, err, now.equal(empty))
	})
	if err != nil {
		t.Errorf("after everything was deleted: %v", err)
	}
}

// listRows leaves out the history, which is retained on purpose: operations with their logs, deployments, plans and the audit log.
// So are the records of the volumes in the recovery window.
// Terraform's states and Helm's revisions are attachments.
func (s *system) listRows(f facts) error {
	rows, err := s.query(`WITH all_rows (name, key, detail) AS (
		SELECT 'resource', key, '' FROM resources UNION ALL SELECT 'output', resource_key, key FROM outputs UNION ALL
		SELECT 'edge', from_key, to_key FROM edges UNION ALL SELECT 'attachment', resource_key, name FROM attachments UNION ALL
		SELECT 'call', id, '' FROM calls)
		SELECT concat_ws(' ', name, key, detail) FROM all_rows
		WHERE key !~ '/(system.resources/(plans|recoveryrecords)|microsoft.resources/deployments)/'`)
	for _, row := range rows {
		f[row] = "a row"
	}
	return err
}

// listObjects lists the objects of all kinds and namespaces but events, which expire.
func (s *system) listObjects(f facts) error {
	groups, failures := s.Admin.Discovery().ServerPreferredResources()
	for _, group := range groups {
		for _, resource := range group.APIResources {
			if !slices.Contains(resource.Verbs, "watch") || resource.Kind == "Event" {
				continue
			}
			var list metav1.PartialObjectMetadataList
			list.SetGroupVersionKind(schema.FromAPIVersionAndKind(group.GroupVersion, resource.Kind+"List"))
			failures = errors.Join(failures, s.kube.List(s.t.Context(), &list))
			for _, o := range list.Items {
				if o.Namespace == "" || o.Name != "default" && o.Name != "kube-root-ca.crt" { // Kubernetes fills a new namespace by itself.
					f[fmt.Sprint(resource.Kind, " ", o.Namespace, "/", o.Name)] = fmt.Sprint("an object with the finalizers ", o.Finalizers)
				}
			}
		}
	}
	delete(f, "Secret radial-system/radial-controller-hash-key")    // The controller creates it for the first connection.
	delete(f, "ConfigMap radial-system/radial-controller-bookmark") // It exists between a controller's stop and the next start.
	return failures
}

// lastingFiles matches the directories that the servers create once, in their temporary directory.
var lastingFiles = regexp.MustCompile(`^(\.|radial-[a-z]+-\d{1,5}(/plugins-.*)?|radial-sandbox-users.*)$`)

func (s *system) listFiles(f facts) error {
	return fs.WalkDir(os.DirFS(s.temp), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || lastingFiles.MatchString(name) {
			return err
		}
		if f["file "+name] = "in the temporary directory"; entry.IsDir() {
			return fs.SkipDir
		}
		return nil
	})
}

// listProcesses finds the children of the servers, and by their working directories those of killed ones. It needs Linux.
func (s *system) listProcesses(f facts) error {
	processes, err := filepath.Glob("/proc/[0-9]*")
	for _, dir := range processes {
		status, _ := os.ReadFile(dir + "/status") // The process may have ended.
		isParent := func(p *replicated.Program) bool {
			return strings.Contains(string(status), "\nPPid:\t"+strconv.Itoa(p.PID())+"\n")
		}
		if cwd, _ := os.Readlink(dir + "/cwd"); strings.HasPrefix(cwd, s.temp+"/") || slices.ContainsFunc(s.Replicas(), isParent) {
			f["process "+filepath.Base(dir)], _, _ = strings.Cut(string(status), "\n")
		}
	}
	return err
}

// report logs what the run has covered.
func (s *system) report(t *testing.T) {
	s.LogCounts(t)
	for _, name := range slices.Sorted(maps.Keys(s.faults)) {
		t.Logf("%5d %s", s.faults[name], name)
	}
	totals, err := s.query(`SELECT format('%5s operations, of which %s were resumed', count(*), count(*) FILTER (WHERE attempts > 1))
		FROM operations`)
	must(t, err)
	t.Log(totals[0])
	failed, err := s.query(`SELECT concat_ws(' ', verb, resource_id, error) FROM operations WHERE state = 'Failed' ORDER BY seq`)
	must(t, err)
	for _, line := range failed {
		t.Errorf("an operation has failed: %s", line)
	}
}
