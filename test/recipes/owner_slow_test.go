//go:build integration && slow

package recipes_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// rights holds for each product a script that succeeds for an owner, and one that succeeds only for an administrator.
var rights = map[string]struct{ owner, administrator string }{
	"postgresql": {
		psql + `-c "ALTER TABLE seeded ADD b int; ALTER TABLE seeded DROP b; CREATE SCHEMA s; DROP SCHEMA s; SELECT FROM pgstattuple('texts');
  CREATE EXTENSION IF NOT EXISTS hstore; ALTER EXTENSION hstore UPDATE; ALTER EXTENSION pgstattuple UPDATE; ALTER EVENT TRIGGER e ENABLE"`,
		psql + `-c "SELECT FROM pg_authid"`,
	},
	"mysql": {
		mysql + `-e "SET time_zone = 'Europe/Berlin'; CREATE TRIGGER IF NOT EXISTS t BEFORE INSERT ON texts FOR EACH ROW SET @a = 1;
  CREATE FUNCTION IF NOT EXISTS f() RETURNS int RETURN 1; ALTER USER CURRENT_USER() DISCARD OLD PASSWORD"`,
		mysql + `-e "SELECT 1 FROM mysql.user"`,
	},
	"mongodb": {
		mongosh + `'texts.createIndex({ text: 1 }); admin.changeUserPassword(env.USERNAME, env.PASSWORD);
  admin.getSiblingDB("shop").getCollection("system.buckets.series").findOne()'`,
		mongosh + `'admin.getSiblingDB("other").texts.findOne()'`,
	},
}

// withSuperuser returns the parameters for a test that administers a server as the resource's user.
func withSuperuser(dir string, parameters values) values {
	if product.Named(dir).UnprivilegedOwner {
		parameters["unprivilegedOwner"] = false
	}
	return parameters
}

// privilegedSQL needs a superuser.
const privilegedSQL = `CREATE EXTENSION pgstattuple; GRANT EXECUTE ON FUNCTION pgstattuple(text) TO PUBLIC; CREATE TABLE seeded (a int);
CREATE FUNCTION noop() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END'; CREATE EVENT TRIGGER e ON sql_drop EXECUTE FUNCTION noop();`

func (r running) wantAdministrator(index int, want bool) {
	r.Helper()
	if _, err := r.pod(index).Exec(rights[r.dir].administrator); (err == nil) != want {
		r.Errorf("an administrator's query on %s gives %v, want success: %t", r.podName(index), err, want)
	}
}

// runScript runs a script of the recipe in a folder of the first pod, which has the variables of a backup's pod.
func (r running) runScript(name string) {
	r.Helper()
	var settings corev1.ConfigMap
	r.c.Get("ConfigMap", r.Recipe.Name+"-backup", &settings)
	r.exec(0, `mkdir -p /tmp/backup && cd /tmp/backup && bash -c "$1"`, settings.Data[name])
}

func TestAnUnprivilegedOwnerHasOnlyItsDatabase(t *testing.T) {
	t.Parallel()
	for dir := range rights {
		t.Run(dir, func(t *testing.T) {
			r := newRunning(t, dir)
			properties := map[string]any{"database": "shop", "initSql": privilegedSQL}
			if dir != "mongodb" {
				properties["database"] = "sh_op"
			}
			parameters := map[string]any{"replicas": serverCases[dir].replicas}
			r.Deploy(properties, parameters)
			r.c.Rollout(r.Recipe.Name)
			r.write("one", 1)
			r.exec(0, rights[dir].owner)

			r.runScript("backup.sh")
			r.write("two")
			r.runScript("restore.sh")
			r.mustRead(0, "one")
			r.exec(0, rights[dir].owner)
			r.wantAdministrator(0, false)

			// The data decides, also for a new user and a rebuilt replica.
			properties["username"], parameters["unprivilegedOwner"] = "next", false
			r.lose(1)
			r.Deploy(properties, parameters)
			r.c.Rollout(r.Recipe.Name)
			wait.For(t, "the replica has the data", func() error { return r.read(1, "one") })
			r.exec(0, rights[dir].owner)
			r.wantAdministrator(0, false)
			r.wantAdministrator(1, false)
		})
	}
}

func TestAnExistingDatabaseKeepsItsAdministrator(t *testing.T) {
	t.Parallel()
	for dir := range rights {
		t.Run(dir, func(t *testing.T) {
			r := newRunning(t, dir)
			current := r.Template
			r.Template = releasedTemplate(t, "0.3.0", dir)
			r.scale(1)

			r.Template = current
			r.Deploy(nil, map[string]any{"unprivilegedOwner": true, "updateScripts": true})
			r.c.Rollout(r.Recipe.Name)
			r.runScript("backup.sh")
			r.runScript("restore.sh")
			r.wantAdministrator(0, true)

			// A returned volume meets a recipe that knows none of the earlier objects.
			r.pod(0).Stop()
			r.Recipe = r.c.Recipe(dir, typeOf(dir), "db")
			r.scale(1)
			r.wantAdministrator(0, true)
		})
	}
}
