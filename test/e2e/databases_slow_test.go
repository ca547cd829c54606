//go:build integration && slow

package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/testenv/podtest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// amqp runs the Erlang in $CODE with the channel C of a connection to the URL $1.
const amqp = `URL=$1 ERL_LIBS=$(dirname "$(readlink -f "$(command -v rabbitmqctl)")")/../plugins \
erl -noinput -kernel logger_level none -eval '
{ok, Parameters} = amqp_uri:parse(os:getenv("URL")), {ok, Connection} = amqp_connection:start(Parameters),
{ok, C} = amqp_connection:open_channel(Connection), Method = fun(Name) -> list_to_atom(Name) end,
'"$CODE"', amqp_connection:close(Connection), halt().'`

// mysqlURL runs the statements in $SQL at the URL $1, which the client cannot read itself.
const mysqlURL = `[[ $1 =~ ://([^:]*):([^@]*)@([^:]*):([0-9]*)/(.*) ]]; part=("${BASH_REMATCH[@]}")
MYSQL_PWD=${part[2]} mysql -N --user="${part[1]}" -h "${part[3]}" -P "${part[4]}" --database="${part[5]}" -e "$SQL"`

// databases has the scripts of clients that know only the URL $1. write stores a text, and read prints it.
var databases = map[string]struct{ kind, image, key, write, read string }{
	"redis": {caches, "redis:7.4", "url", `redis-cli -u "$1" -e set text kept`, `redis-cli -u "$1" --no-auth-warning -e get text`},
	"postgresql": {"Radius.Data/postgreSqlDatabases", "postgres:18", "url",
		`psql "$1" -c "CREATE TABLE texts AS SELECT 'kept' AS text"`, `psql "$1" -X -A -t -c "SELECT text FROM texts"`},
	"mysql": {"Radius.Data/mySqlDatabases", "mysql:8.4", "url",
		`SQL="CREATE TABLE texts (text char(4) PRIMARY KEY); INSERT INTO texts VALUES ('kept')"; ` + mysqlURL,
		`SQL="SELECT text FROM texts"; ` + mysqlURL},
	"mongodb": {"Radius.Data/mongoDatabases", "mongo:7.0", "connectionString",
		`mongosh --quiet "$1" --eval 'db.texts.insertOne({text: "kept"}, {writeConcern: {j: true}})'`,
		`mongosh --quiet "$1" --eval 'print(db.texts.findOne().text)' | tail -1`},
	"rabbitmq": {"Radius.Messaging/rabbitMQ", "rabbitmq:4.2", "uri",
		`CODE='amqp_channel:call(C, {Method("queue.declare"), 0, <<"texts">>, false, true, false, false, false, []}),
		amqp_channel:call(C, {Method("confirm.select"), false}), Persistent = setelement(5, rabbit_basic:properties([]), 2),
		amqp_channel:call(C, {Method("basic.publish"), 0, <<>>, <<"texts">>, false, false}, {amqp_msg, Persistent, <<"kept">>}),
		true = amqp_channel:wait_for_confirms(C)'; ` + amqp,
		`CODE='{_, {amqp_msg, _, Text}} = amqp_channel:call(C, {Method("basic.get"), 0, <<"texts">>, false}), io:put_chars(Text)'; ` + amqp},
}

// The cluster has the objects and the volumes, and package podtest runs their pods with the real servers.
func TestRealDatabasesComeBackWithTheirData(t *testing.T) {
	i := newInstallation(t)
	for name, db := range databases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pods, s := podtest.New(t), i.newSite(t, name)
			pods.Namespace = name
			parameters := `{}`
			if name == "mysql" { // Its type requires them.
				parameters = `{"username": "shop", "password": "correct-horse-battery", "database": "shop"}`
			}
			declare := func() {
				s.i.Kubectl(t, `{"apiVersion": "radapp.io/v1alpha3", "kind": "Recipe", "metadata": {"name": "db"},
					"spec": {"type": "`+db.kind+`", "environment": "`+name+`", "secretName": "connection", "parameters": `+parameters+`}}`,
					"-n", name, "apply", "-f", "-")
				s.kubectl("wait", "--for=condition=Ready", "recipe/db", "--timeout=2m")
			}
			declare()
			server := s.startServer(pods)
			if _, err := pods.Run(db.image, db.write, s.handedOut(db.key)); err != nil {
				t.Fatal(err)
			}
			expectData := func(route string) {
				server = s.startServer(pods)
				wait.For(t, "the data that was lost by "+route+" can be read through the URL in the Recipe's Secret", func() error {
					got, err := pods.Run(db.image, db.read, s.handedOut(db.key))
					return wait.Unless(got == "kept", "got %q, %v", got, err)
				})
			}
			recreate := func() { s.kubectl("delete", "recipe", "db"); s.entries(1); declare() }

			server.Stop()
			recreate()
			expectData("an undone commit")

			s.i.MustRun(t, "env", "update", name, noReturns)
			for route, lose := range map[string]func(){
				"a commit": recreate,
				"kubectl":  func() { s.kubectl("delete", "namespace", name); s.kubectl("create", "namespace", name); declare() },
			} {
				server.Stop()
				lose() // It leaves an empty database, with another password if that is generated.
				s.undelete()
				s.i.MustRun(t, "recovery", "purge", s.entries(1)[0].Name, "--yes")
				expectData(route)
			}
		})
	}
}

func (s site) handedOut(key string) string {
	s.Helper()
	secret, err := s.kube.CoreV1().Secrets(s.name).Get(s.Context(), "connection", metav1.GetOptions{})
	s.check(err)
	if len(secret.Data[key]) == 0 {
		s.Fatalf("the Secret has no key %s: %s", key, s.kubectl("describe", "secret", "connection"))
	}
	return string(secret.Data[key])
}

// startServer runs the only pod of the namespace's StatefulSet, on the volume that its claim has now.
func (s site) startServer(pods *podtest.Cluster) *podtest.Pod {
	s.Helper()
	for claim, v := range s.volumes(1) {
		pods.DeleteClaim(claim) // This removes only the link.
		s.check(os.MkdirAll(filepath.Dir(pods.Claim(claim)), 0o755))
		s.check(os.Symlink(v.Spec.Local.Path, pods.Claim(claim)))
		s.check(os.Chmod(v.Spec.Local.Path, 0o777))
	}
	var objects struct{ Items []map[string]any }
	s.check(json.Unmarshal([]byte(s.kubectl("get", "secrets,configmaps,services,statefulsets", "-o", "json")), &objects))
	pods.Apply(objects.Items...)
	return pods.Rollout(s.kubectl("get", "statefulsets", "-o", "jsonpath={.items[0].metadata.name}"))[0]
}
