//go:build integration && slow

package recipes_test

import (
	"flag"
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/util/rand"

	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/testenv/podtest"
)

// The parts postgresql-recipe, mysql-recipe and mongodb-recipe of test/bench run these benchmarks once, and read their metrics.

var benchMegabytes = flag.Int("megabytes", 100, "size of the data in the benchmarks")

var benchParameters = values{
	"backupClaim": "backups", "backupKeep": 1, "resources": values{"requests": values{"memory": "2Gi"}}, "unprivilegedOwner": false,
}

// contender is one of the things that a benchmark compares.
type contender struct {
	name string
	run  func() outcome
}

// inTurns runs the contenders in order and then in reverse, which cancels a drift of the machine. It reports their means as the metrics
// NAME-s and NAME-MB.
func inTurns(b *testing.B, contenders ...contender) {
	var first []outcome
	for _, c := range contenders {
		first = append(first, c.run())
	}
	for i, c := range slices.Backward(contenders) {
		second := c.run()
		b.ReportMetric((first[i].seconds+second.seconds)/2, c.name+"-s")
		b.ReportMetric((first[i].peakMiB+second.peakMiB)/2, c.name+"-MB")
	}
}

func (l loaded) measureBackup() outcome {
	return l.measure("backup-"+rand.String(5), l.BackupPod(l.Location(backups.Location{})))
}

// backingUpTo returns a function that measures a backup, and stores its description.
func (l loaded) backingUpTo(newest *backups.Backup) func() outcome {
	return func() outcome {
		o := l.measureBackup()
		*newest = backups.Parse(o.log)[0]
		return o
	}
}

// restoreTightly restores into a volume with so few MiB free that the command first loads the backup into a throwaway server.
func (l loaded) restoreTightly(b backups.Backup, free int) outcome {
	o := l.measure("restore", l.restoreWithFree(b, free))
	if o.steps["loading a throwaway server"] == 0 {
		l.t.Fatalf("the restore has used no throwaway server:\n%s", o.log)
	}
	return o
}

func BenchmarkPostgreSQL(b *testing.B) {
	db := loaded{startBackedUp(b, podtest.New(b), "postgresql", "db", nil, benchParameters), loadScripts["postgresql"]}
	var newest backups.Backup
	backUp := db.backingUpTo(&newest)
	dump := func() outcome {
		defer db.do("rm plain.dump")
		return db.do("pg_dump --format=custom --compress=0 --file=plain.dump")
	}

	// Each restore begins with an empty database, so that it does not share the machine with the autovacuum of the last one.
	const empty = `dropdb --force "$DATABASE"; createdb "$DATABASE"`
	restore := func() outcome {
		db.do(empty)
		return db.restore(newest)
	}
	bareRestore := func() outcome {
		db.do(empty)
		return db.do(`pg_restore --jobs="$(nproc)" -d "$DATABASE" %s/database.dump; sql -c ANALYZE`, newest.Name)
	}

	db.do("fill %d", *benchMegabytes/10)
	inTurns(b, contender{"tenth-backup", backUp})
	inTurns(b, contender{"tenth-restore", restore})

	db.do("fill %d", *benchMegabytes)
	inTurns(b, contender{"backup", backUp}, contender{"bare-backup", dump})
	tightRestore := func() outcome {
		db.do(empty)
		return db.restoreTightly(newest, *benchMegabytes*2)
	}
	inTurns(b, contender{"restore", restore}, contender{"bare-restore", bareRestore}, contender{"tight-restore", tightRestore})
}

func BenchmarkMySQL(b *testing.B) {
	c, template := podtest.New(b), releasedTemplate(b, "0.5.0", "mysql")
	current := loaded{startBackedUp(b, c, "mysql", "current", nil, benchParameters), loadScripts["mysql"]}
	released := loaded{startTemplate(b, c, template, "mysql", "released", nil, benchParameters), loadScripts["mysql"]}

	current.do("fill %d", *benchMegabytes/10)
	inTurns(b, contender{"tenth-backup", current.measureBackup})

	current.do("fill %d", *benchMegabytes)
	released.do("fill %d", *benchMegabytes)
	current.do(`sql -e 'CREATE TABLE notes (id int, FOREIGN KEY (id) REFERENCES orders1 (id)); CREATE VIEW recent AS SELECT id FROM notes;
		CREATE TRIGGER noted BEFORE INSERT ON notes FOR EACH ROW SET @id = NEW.id'`)
	var newest backups.Backup
	dump := func() outcome {
		defer current.do("rm plain.sql.gz")
		return current.do(`MYSQL_PWD=$PASSWORD mysqldump -h "$HOST" --user="$USERNAME" --single-transaction --routines --events \
			--set-gtid-purged=OFF "$DATABASE" | gzip -1 >plain.sql.gz`)
	}
	inTurns(b,
		contender{"backup", current.backingUpTo(&newest)}, contender{"bare-backup", dump}, contender{"released-backup", released.measureBackup})

	// The backups have warmed both caches.
	const clients = 4
	count := *benchMegabytes
	b.ReportMetric(float64(clients*count), "transactions")
	inTurns(b,
		contender{"transactions", func() outcome { return current.do("transact %d %d", clients, count) }},
		contender{"released-transactions", func() outcome { return released.do("transact %d %d", clients, count) }})

	c.Pod(released.Name() + "-0").Kill()
	compareMySQLRestores(b, current, newest)
}

// compareMySQLRestores lets the recipe replace a full database, and the plain load begin with an empty one.
func compareMySQLRestores(b *testing.B, db loaded, backup backups.Backup) {
	var incomplete float64
	restore := func() outcome {
		o := db.restore(backup)
		end := o.steps["removing the earlier tables"]
		if end == 0 {
			b.Fatalf("the restore has not exchanged the tables:\n%s", o.log)
		}
		incomplete = max(incomplete, end-o.steps["exchanging the tables"])
		return o
	}
	load := func() outcome {
		db.do(`sql -e "DROP DATABASE $DATABASE; CREATE DATABASE $DATABASE"`)
		return db.do("gzip -dc %s/database.sql.gz | sql", backup.Name)
	}
	tightRestore := func() outcome { return db.restoreTightly(backup, *benchMegabytes*3/2) }

	inTurns(b, contender{"restore", restore}, contender{"bare-restore", load}, contender{"tight-restore", tightRestore})
	b.ReportMetric(incomplete, "incomplete-s")
}

func BenchmarkMongoDB(b *testing.B) {
	db := loaded{startBackedUp(b, podtest.New(b), "mongodb", "db", nil, benchParameters), loadScripts["mongodb"]}
	const login = `--host="$NAME/$HOST" --username="$USERNAME" --authenticationDatabase=admin <<<"$PASSWORD"`
	var newest backups.Backup

	db.do("fill %d", *benchMegabytes)
	inTurns(b,
		contender{"backup", db.backingUpTo(&newest)},
		contender{"gzip-backup", func() outcome { return db.do("mongodump --oplog --archive %s | gzip -1 >plain.archive.gz", login) }},
		contender{"bare-backup", func() outcome { return db.do("mongodump --oplog --archive=plain.archive %s", login) }})

	bareRestore := func() outcome {
		db.do(`run 'db.dropDatabase()'`)
		return db.do(`mongorestore --archive=plain.archive --nsInclude="$DATABASE.*" --numInsertionWorkersPerCollection="$(nproc)" %s`, login)
	}
	var incomplete float64
	restore := func() outcome {
		o := db.restore(newest)
		start := o.steps["loading the databases"]
		if start == 0 {
			b.Fatalf("the restore has not announced its last load:\n%s", o.log)
		}
		incomplete = max(incomplete, o.seconds-start)
		return o
	}
	inTurns(b, contender{"restore", restore}, contender{"bare-restore", bareRestore})
	b.ReportMetric(incomplete, "incomplete-s")
}
