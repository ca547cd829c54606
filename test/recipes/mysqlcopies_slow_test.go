//go:build integration && slow

package recipes_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/testenv/podtest"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/recipes"
)

// In the statements of this file, ´ stands for a backtick.
const (
	// awkwardData has what mysqldump or a clone would change, lose or fail at.
	awkwardData = `SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO';
CREATE TABLE a (id serial, f float, g double AS (f * 2) STORED, t text, l char(2) CHARSET latin1, b blob, j json, e enum('2', '1'),
	x bit(9), p point, d double, at timestamp(6) NULL);
CREATE TABLE ´it's "\
´´´ LIKE a; ALTER TABLE ´it's "\
´´´ ENGINE MyISAM;
INSERT INTO a VALUES (0, 1234567, DEFAULT, 'a\n\t''😀\\N', 'é', x'00ff', '{"a": "\\n😀"}', '1', 257, POINT(1, 2), 1e0 / 3, NOW(6));
INSERT INTO a (f) VALUES (NULL), (0.1);
INSERT INTO ´it's "\
´´´ (id, f, t, l, b, j, e, x, p, d, at) SELECT id, f, t, l, b, j, e, x, p, d, at FROM a;
CREATE TABLE child (id bigint unsigned, FOREIGN KEY (id) REFERENCES a (id) ON DELETE CASCADE); INSERT INTO child VALUES (0);
CREATE TABLE keyless (f float); INSERT INTO keyless VALUES (-122.419418);
CREATE TABLE isam (n int, old int) ENGINE MyISAM; INSERT INTO isam VALUES (1, 1);
CREATE TABLE merged (n int) ENGINE MERGE UNION (isam);
CREATE TABLE archived (id int AUTO_INCREMENT KEY, f float) ENGINE ARCHIVE; INSERT INTO archived (f) VALUES (1234567);
CREATE TRIGGER doubling BEFORE INSERT ON isam FOR EACH ROW SET NEW.n = NEW.n * 2;
CREATE TRIGGER stale BEFORE DELETE ON isam FOR EACH ROW SET @a = OLD.old;
CREATE FUNCTION ´f'´() RETURNS text DETERMINISTIC RETURN 'é\\n\'
';
CREATE PROCEDURE stale() SELECT old FROM isam;
CREATE VIEW ´re'port´ AS SELECT old FROM isam; CREATE VIEW good AS SELECT ´f'´() v;
ALTER TABLE isam DROP old;
CREATE EVENT early ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM keyless;`

	awkwardContent = `CHECKSUM TABLE a, ´it's "\
´´´, child, keyless, isam; SELECT SUM(n) FROM merged; SELECT id, f + 0e0 FROM archived; SELECT HEX(v) FROM good;
SELECT routine_name, sql_mode FROM information_schema.routines WHERE routine_schema = DATABASE() ORDER BY 1;
SELECT trigger_name FROM information_schema.triggers WHERE trigger_schema = DATABASE() AND trigger_name <> 'stale'`

	eventStates = "SELECT event_name, status, definer, sql_mode FROM information_schema.events ORDER BY 1"
)

var presentMySQL = recipes.Recipe{Dir: "mysql"}.Template()

func startShop(t *testing.T, template []byte, properties, parameters values) shop {
	t.Helper()
	t.Parallel()
	return shop{backedUp: startTemplate(t, podtest.New(t), template, "mysql", "db", properties, parameters)}
}

func (s shop) ask(index int, statements string) (string, error) {
	const command = `mysql "${options[@]}" --binary-mode -N --database="$DATABASE" <<<"$1"`
	return s.on(index, "administrator", command, strings.ReplaceAll(statements, "´", "`"))
}

func (s shop) mustAnswer(index int, statements, want string) {
	s.t.Helper()
	wait.For(s.t, "the server has the data", func() error {
		got, err := s.ask(index, statements)
		return wait.Unless(got == want, "it differs (%v, -want +got):\n%s", err, cmp.Diff(want, got))
	})
}

// deploy applies the present recipe, and restarts no pod.
func (s shop) deploy(properties, parameters values) {
	s.recipe.Template = presentMySQL
	s.recipe.Deploy(properties, parameters)
}

// rebuildPrimary gives the first pod an empty volume, and returns its log. It may replace a text in the start script.
func (s shop) rebuildPrimary(edits ...string) string {
	s.t.Helper()
	s.mustAnswer(1, "SELECT GTID_SUBSET('"+s.sql("administrator", "SELECT @@gtid_executed")+"', @@gtid_executed)", "1")
	name := s.Name() + "-0"
	s.c.Pod(name).Kill()
	s.c.DeleteClaim("data-" + name)

	template := s.c.TemplateOf(name)
	var scripts corev1.ConfigMap
	s.c.Get("ConfigMap", s.Name()+"-scripts", &scripts)
	template.Spec.Containers[0].Command[2] = strings.NewReplacer(edits...).Replace(scripts.Data["start.sh"])
	pod := s.c.StartPod(name, template)
	pod.WaitReady()
	if pod.Restarts() > 0 {
		s.t.Errorf("the primary has restarted:\n%s", pod.Log())
	}
	return pod.Log()
}

func mustMention(t testing.TB, log string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(log, strings.ReplaceAll(text, "´", "`")) {
			t.Errorf("the log lacks %s:\n%s", text, log)
		}
	}
}

func TestCopiesOfMySQLEqualTheirSource(t *testing.T) {
	// The key is longer than the password that a replica can store.
	properties, parameters := values{"database": `o'shop "1"`}, values{"generatedKey": strings.Repeat("k", 40)}
	s := startShop(t, presentMySQL, properties, parameters)
	s.sql("owner", awkwardData+"CREATE TABLE cache (n int) ENGINE MEMORY; INSERT INTO cache VALUES (1)")

	parameters["replicas"] = 2
	s.deploy(properties, parameters)
	replica := s.c.Start(s.Name() + "-1")
	replica.WaitLog("`cache` loses its rows")
	replica.Kill()
	s.sql("owner", "DELETE FROM cache")

	const writer = `while [[ ! -e /tmp/stop ]]; do echo "$1"; sleep 0.5; done | mysql "${options[@]}" --database="$DATABASE"`
	const writes = "UPDATE isam SET n = n + 1; UPDATE keyless SET f = f + 1; INSERT INTO archived (f) VALUES (0.1);"
	if _, err := s.on(0, "owner", "{ "+writer+" && touch /tmp/stopped; } &>/dev/null &", writes); err != nil {
		t.Fatal(err)
	}
	replica = s.c.Start(s.Name() + "-1")
	replica.WaitReady()
	if replica.Restarts() > 0 {
		t.Errorf("the replica has restarted:\n%s", replica.Log())
	}
	s.onServer("touch /tmp/stop; timeout 60 sh -c 'until test -e /tmp/stopped; do sleep 0.1; done'")
	content := s.sql("administrator", awkwardContent+"; SHOW TABLES")
	s.mustAnswer(1, awkwardContent+"; SHOW TABLES", content)
	s.mustAnswer(1, "SELECT CONVERT_TZ('2026-01-01', 'UTC', 'Asia/Tokyo')", "2026-01-01 09:00:00")

	s.sql("owner", `CREATE EVENT ´on'´ ON SCHEDULE EVERY 1 DAY DO DO 1; CREATE EVENT off ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1;
		CREATE EVENT once ON SCHEDULE AT NOW() + INTERVAL 2 SECOND ON COMPLETION PRESERVE DO DO 1`)
	s.mustAnswer(1, "SELECT COUNT(*), SUM(enabled) FROM mysql.radial_events", "4\t2")
	s.sql("owner", "ALTER EVENT early DISABLE") // The record still says that it is enabled.
	events := s.sql("administrator", eventStates)

	s.rebuildPrimary()
	if diff := cmp.Diff(content+"\n"+events, s.sql("administrator", awkwardContent+"; SHOW TABLES; "+eventStates)); diff != "" {
		t.Errorf("the rebuilt primary differs (-want +got):\n%s", diff)
	}
	s.sql("owner", writes+`DROP VIEW ´re'port´; DROP TRIGGER stale`)
	s.mustAnswer(1, awkwardContent, s.sql("administrator", awkwardContent))
	s.mustHaveNoCopy()
}

func TestMySQLIsRebuiltFromAReplicaOfTheLastRelease(t *testing.T) {
	parameters := values{"replicas": 2, "unprivilegedOwner": true}
	s := startShop(t, releasedTemplate(t, "0.8.0", "mysql"), nil, parameters)
	// A dump cannot create a view that calls a stored function, because its definer exists only after a restart.
	s.sql("owner", awkwardData+"ALTER VIEW good AS SELECT 'plain' v")
	content := s.sql("administrator", awkwardContent)
	parameters["updateScripts"] = true
	s.deploy(nil, parameters)

	const unrecorded = "ALTER DEFINER = ´admin´@´%´ EVENT ´mysql_db´.´early´ ENABLE;"
	mustMention(t, s.rebuildPrimary("mysql_clone.so", "missing.so"), unrecorded,
		"The view ´mysql_db´.´re'port´ is missing", "The trigger ´mysql_db´.´stale´ is missing")
	s.mustAnswer(0, awkwardContent+"; SELECT status FROM information_schema.events", content+"\nDISABLED")

	s.rebuildPrimary()
	s.mustAnswer(0, awkwardContent+`; SHOW TABLES LIKE 're%'; SELECT status FROM information_schema.events`, content+"\nre'port\nDISABLED")
	s.mustAnswer(1, "SELECT @@super_read_only", "1")
	s.c.Pod(s.Name() + "-1").WaitReady()
}

func TestMySQLBacksUpOddAndStaleObjects(t *testing.T) {
	s := startShop(t, presentMySQL, values{"database": `o'shop "1"`}, values{"backupClaim": "backups"})
	s.sql("owner", awkwardData)
	const read = awkwardContent + "; " + eventStates
	want := s.sql("administrator", read)
	restore := func(b backups.Backup) string {
		s.sql("owner", "DELETE FROM a; DROP EVENT early; DROP PROCEDURE stale")
		return s.mustRestore(s.RestorePod(s.Location(backups.Location{}), b), "")
	}

	log, err := s.c.RunPod("backup-a", s.BackupPod(s.Location(backups.Location{})))
	if err != nil {
		t.Fatal(err)
	}
	mustMention(t, log, "re'port no longer works")
	exact := backups.Parse(log)[0]
	definition, err := os.ReadFile(filepath.Join(s.c.Claim("backups"), exact.Path(), "stale-views.sql"))
	if err != nil {
		t.Fatal(err)
	}
	mustMention(t, string(definition), "VIEW ´re'port´ AS select ´isam´.´old´")
	mustMention(t, restore(exact), "The view ´re'port´ is left out", "The trigger ´stale´ is left out")
	s.mustAnswer(0, read, want)

	// Without the odd tables, a restore can exchange the tables. The large row cannot be read as text.
	s.sql("owner", "DROP TABLE merged, ´it's \"\\\n´´´; UPDATE a SET b = REPEAT('b', 60000) WHERE id = 0")
	s.sql("administrator", "SET GLOBAL max_allowed_packet = 100000")
	log, err = s.c.RunPod("backup-b", s.BackupPod(s.Location(backups.Location{})))
	if err == nil {
		t.Errorf("the pod of a rounded backup has succeeded:\n%s", log)
	}
	rounded := backups.Parse(log)
	if len(rounded) != 1 || !strings.Contains(rounded[0].Name, "rounded") {
		t.Fatalf("want a stored and marked backup:\n%s", log)
	}
	s.sql("administrator", "SET GLOBAL max_allowed_packet = DEFAULT")
	mustMention(t, restore(rounded[0]), "This backup is not exact", exchanged)
	s.mustAnswer(0, "SELECT f + 0e0, LENGTH(b) FROM a WHERE id = 0; SELECT status FROM information_schema.events", "1234570\t60000\nENABLED")
}
