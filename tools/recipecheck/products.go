package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/recipes"
)

// server says how to request a product, and how to be its client.
type server struct {
	name, resourceType string
	// write stores $MARKER, and read prints it. They run in the image of the product's backups, with the variables of its server in
	// upper case, and the connection data of its Recipe in lower case. Either may be repeated.
	write, read string
	// fill stores values that a copy may change, and checksum prints "checksums:" and then those of the server $host. They are
	// set for the products with a fixed primary, whose replicas can be added one at a time.
	fill, checksum string
	rotates        bool
	// needsLogin means that the user supplies a Secret with the login.
	needsLogin bool
	settings
}

// settings are what the user may choose for a product.
type settings struct {
	Template   string         `json:"template"`
	Parameters map[string]any `json:"parameters"`
}

const (
	psql    = `psql "$url" -XqAt -v ON_ERROR_STOP=1 -c `
	mysql   = `MYSQL_PWD=$password mysql -h "$host" -u "$username" -D "$database" -Nse `
	mongosh = `mongosh "$connectionString" --quiet --eval `
	cypher  = `NEO4J_USERNAME=$USERNAME NEO4J_PASSWORD=$PASSWORD cypher-shell -a "bolt://$host:$port" -d "$database" --format plain `
	rclone  = `RCLONE_S3_ACCESS_KEY_ID=$accountName RCLONE_S3_SECRET_ACCESS_KEY=$accountKey ` +
		`rclone --config "" --s3-provider Other --s3-region "$region" --s3-endpoint "$endpoint" `
	rabbitmqctl = `ctl() { rabbitmqctl --longnames --node "rabbit@$NAME-0.$DOMAIN" "$@"; }
		(umask 077 && printf %s "$INTERNAL_KEY" >"$HOME/.erlang.cookie") && ctl authenticate_user -- "$username" "$password" && ctl `

	insert = `"CREATE TABLE IF NOT EXISTS markers (marker text); INSERT INTO markers VALUES ('$MARKER')"`
	query  = `'SELECT marker FROM markers'`

	numbers = `CREATE TABLE IF NOT EXISTS numbers (n float4); INSERT INTO numbers VALUES (1234567), (99999.99), (-122.419418)`
	// Only InnoDB's tables are cloned.
	otherEngine = `CREATE TABLE IF NOT EXISTS plain (n float) ENGINE=MyISAM; INSERT INTO plain VALUES (7654321)`
	dumpKeys    = `EVAL_RO "return redis.sha1hex(redis.call('DUMP', 'numbers') .. redis.call('GET', 'marker'))" 0)`
	sums        = ` && echo "checksums: $sums"`
)

var servers = []server{
	{
		name: "postgresql", resourceType: "Radius.Data/postgreSqlDatabases", rotates: true, write: psql + insert, read: psql + query,
		fill: psql + `"` + numbers + `"`,
		checksum: `sums=$(PGPASSWORD=$password psql -h "$host" -U "$username" "$database" -XqAtc ` +
			`"SELECT md5(string_agg(n::text, ',' ORDER BY n)), (SELECT max(marker) FROM markers) FROM numbers")` + sums,
	},
	{
		name: "mysql", resourceType: "Radius.Data/mySqlDatabases", rotates: true, write: mysql + insert, read: mysql + query,
		fill:     mysql + `"` + numbers + `; ` + otherEngine + `"`,
		checksum: `sums=$(` + mysql + `'CHECKSUM TABLE markers, numbers, plain')` + sums,
	},
	{
		name: "mongodb", resourceType: "Radius.Data/mongoDatabases", rotates: true,
		write: mongosh + `'db.markers.insertOne({marker: process.env.MARKER})'`, read: mongosh + `'db.markers.findOne()'`,
	},
	{
		name: "redis", resourceType: "Radius.Data/redisCaches", rotates: true,
		write: `redis-cli -e --no-auth-warning -u "$url" SET marker "$MARKER"`, read: `redis-cli -e --no-auth-warning -u "$url" GET marker`,
		fill:     `redis-cli -e --no-auth-warning -u "$url" ZADD numbers 99999.99 a`,
		checksum: `sums=$(REDISCLI_AUTH=$password redis-cli -e -h "$host" ` + dumpKeys + sums,
	},
	{
		name: "valkey", resourceType: "Radius.Data/redisCaches", rotates: true,
		write: `valkey-cli -e --no-auth-warning -u "$url" SET marker "$MARKER"`, read: `valkey-cli -e --no-auth-warning -u "$url" GET marker`,
		fill:     `valkey-cli -e --no-auth-warning -u "$url" ZADD numbers 99999.99 a`,
		checksum: `sums=$(REDISCLI_AUTH=$password valkey-cli -e -h "$host" ` + dumpKeys + sums,
	},
	// A backup of RabbitMQ has only definitions, and its image has no client for messages.
	{
		name: "rabbitmq", resourceType: "Radius.Messaging/rabbitMQ", rotates: true,
		write: rabbitmqctl + `add_vhost "$MARKER"`, read: rabbitmqctl + `list_vhosts`,
	},
	{
		name: "neo4j", resourceType: "Radius.Data/neo4jDatabases", needsLogin: true,
		write: cypher + `"MERGE (:Marker {marker: '$MARKER'})"`, read: cypher + `'MATCH (m:Marker) RETURN m.marker'`,
	},
	{
		name: "objectstorage", resourceType: "Radius.Storage/objectStorage",
		write: `echo "$MARKER" | ` + rclone + `rcat ":s3:$containerName/marker"`, read: rclone + `cat ":s3:$containerName/marker"`,
	},
}

// selectProducts returns the products with the names, or all, with the settings of a file that may be "".
func selectProducts(names, settingsFile string) (selected []server, err error) {
	var chosen map[string]settings
	if settingsFile != "" {
		text, err := os.ReadFile(settingsFile)
		if err != nil {
			return nil, err
		}
		if err := yaml.UnmarshalStrict(text, &chosen); err != nil {
			return nil, fmt.Errorf("%s must map products to a template and parameters: %w", settingsFile, err)
		}
	}

	var known []string
	for _, s := range servers {
		known = append(known, s.name)
	}
	wanted := strings.Fields(strings.ReplaceAll(strings.ToLower(names), ",", " "))
	for _, name := range slices.AppendSeq(slices.Clone(wanted), maps.Keys(chosen)) {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("there is no product %q: use one of %s", name, strings.Join(known, ", "))
		}
	}

	for _, s := range servers {
		if len(wanted) == 0 || slices.Contains(wanted, s.name) {
			s.settings = chosen[s.name].withDefaults(s.name)
			selected = append(selected, s)
		}
	}
	return selected, nil
}

// withDefaults adds the bundled template, and a schedule, with which the recipe creates a PVC for backups.
func (s settings) withDefaults(product string) settings {
	parameters := map[string]any{"backupSchedule": "@yearly"}
	maps.Copy(parameters, s.Parameters)

	s.Parameters = parameters
	if s.Template == "" {
		s.Template = recipes.BuiltinPrefix + product
	}
	return s
}
