package podtest

import (
	"cmp"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// These list the tools in /usr/bin, by the distribution of the official image. NAME=PROGRAM is a tool that has another name on the machine.
const (
	alpine = `awk base64 basename cat chmod chown cp cut date dd df dirname du env expr false find grep gzip head id ln ls md5sum mkdir
		mkfifo mktemp mv nproc od paste readlink rm rmdir sed seq sh sha256sum sleep sort stat sync tail tee timeout touch tr true
		truncate uname uniq wc xargs`
	gnu         = alpine + " bash comm getconf getent join ldd locale stdbuf"
	oracleLinux = gnu + " sh=bash awk=gawk"
	debian      = gnu + " sh=dash awk=mawk cmp diff hostname setpriv setsid tar"
)

// defaultPath is the PATH of the distributions' own images.
const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// image holds what takes the place of a container image. It has only programs that the official image has too, in the same folders.
type image struct {
	// installed lists conda prefixes and single programs, relative to the directory of the built programs.
	installed []string
	// programs has, for each folder of the image, patterns of files in the prefixes. Spaces separate them.
	programs map[string]string
	// prelude holds shell commands that precede each of these programs. They make up for what conda-forge builds differently.
	prelude string
	tools   string
	// busyBox means that all tools are links to BusyBox.
	busyBox bool
	// links has the targets of symbolic links. A relative target is in the first prefix.
	links map[string]string
	files map[string]string
	// writable lists the folders in which every user may write, besides the volumes.
	writable []string

	// A Dockerfile declares the following. The variables leave out those that only record a version or its download.
	user       account
	env        map[string]string
	volumes    []string
	stopSignal syscall.Signal
}

// account is the entry that an image adds to /etc/passwd.
type account struct {
	name string
	id   int64
	home string
}

func postgres(major, data, volume string) image {
	programs := "/usr/lib/postgresql/" + major + "/bin"
	return image{
		installed: []string{"databases/postgresql-" + major}, tools: debian,
		programs: map[string]string{
			programs:   "bin/pg_* bin/pgbench bin/postgres bin/psql bin/initdb bin/createdb bin/dropdb bin/vacuumdb",
			"/usr/bin": "bin/openssl",
		},
		writable: []string{"/var/lib/postgresql", "/var/run/postgresql"},
		user:     account{"postgres", 999, "/var/lib/postgresql"},
		env:      map[string]string{"PATH": defaultPath + ":" + programs, "LANG": englishLocale, "PG_MAJOR": major, "PGDATA": data},
		volumes:  []string{volume}, stopSignal: syscall.SIGINT,
	}
}

// mysqlOptions has the options of the image. The character set is built into its server, but not into that of conda-forge.
const mysqlOptions = `[mysqld]
character-set-server=utf8mb4
collation-server=utf8mb4_0900_ai_ci
host-cache-size=0
skip-name-resolve
datadir=/var/lib/mysql
socket=/var/run/mysqld/mysqld.sock
secure-file-priv=/var/lib/mysql-files
user=mysql
pid-file=/var/run/mysqld/mysqld.pid
[client]
socket=/var/run/mysqld/mysqld.sock
!includedir /etc/mysql/conf.d/
`

// rabbitPrelude leads RabbitMQ from its prefix to the image's folders. Schedulers that spin or wait for each other would make a start take
// minutes on a busy machine.
const rabbitPrelude = `export RABBITMQ_CONFIG_FILES=/etc/rabbitmq/conf.d RABBITMQ_ENABLED_PLUGINS_FILE=/etc/rabbitmq/enabled_plugins
export RABBITMQ_LOG_BASE=/var/log/rabbitmq ERL_AFLAGS='+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none'`

// images lists the supported images by the last part of their names. The Makefile's target databases installs them.
var images = map[string]image{
	"postgres:17": postgres("17", "/var/lib/postgresql/data", "/var/lib/postgresql/data"),
	"postgres:18": postgres("18", "/var/lib/postgresql/18/docker", "/var/lib/postgresql"),
	"mysql:8.4": {
		installed: []string{"databases/mysql-8.4"}, tools: oracleLinux,
		programs: map[string]string{
			"/usr/bin": "bin/mysql bin/mysqladmin bin/mysqldump bin/mysql_tzinfo_to_sql bin/openssl", "/usr/sbin": "bin/mysqld",
		},
		files:    map[string]string{"/etc/my.cnf": mysqlOptions},
		writable: []string{"/etc/mysql/conf.d", "/var/lib/mysql-files", "/var/run/mysqld"},
		user:     account{"mysql", 999, "/var/lib/mysql"}, volumes: []string{"/var/lib/mysql"},
		env: map[string]string{"MYSQL_MAJOR": "8.4"},
	},
	"redis:7.4": {
		installed: []string{"databases/redis-7.4"}, programs: map[string]string{"/usr/local/bin": "bin/redis-*"}, tools: debian,
		user: account{"redis", 999, "/home/redis"}, volumes: []string{"/data"},
	},
	"valkey:9.1": {
		installed: []string{"databases/valkey-9.1"}, programs: map[string]string{"/usr/local/bin": "bin/valkey-*"}, tools: debian,
		user: account{"valkey", 999, "/home/valkey"}, volumes: []string{"/data"},
	},
	"mongo:7.0": {
		installed: []string{"databases/mongodb-7.0", "databases/mongo-tools", "databases/mongosh"}, tools: debian,
		programs: map[string]string{"/usr/bin": "bin/mongo?* bin/bsondump bin/openssl"},
		user:     account{"mongodb", 999, "/data/db"}, volumes: []string{"/data/db", "/data/configdb"},
		env: map[string]string{"HOME": "/data/db", "MONGO_MAJOR": "7.0"},
	},
	"rabbitmq:4.2": {
		installed: []string{"databases/rabbitmq-4.2"}, tools: debian + " ps", prelude: rabbitPrelude,
		// The scripts in bin would change to a directory of the prefix.
		programs: map[string]string{"/opt/rabbitmq/sbin": "lib/rabbitmq/sbin/*", "/opt/erlang/lib/erlang/bin": "lib/erlang/bin/*"},
		links: map[string]string{
			"/opt/rabbitmq/plugins": "lib/rabbitmq/plugins", "/plugins": "/opt/rabbitmq/plugins",
			// Erlang's installation links only some of its programs into the PATH, and erl_call is not among them.
			"/opt/erlang/bin/erl":     "/opt/erlang/lib/erlang/bin/erl",
			"/opt/erlang/bin/epmd":    "/opt/erlang/lib/erlang/bin/epmd",
			"/opt/erlang/bin/escript": "/opt/erlang/lib/erlang/bin/escript",
		},
		files: map[string]string{
			"/etc/rabbitmq/enabled_plugins":         "[rabbitmq_prometheus].\n",
			"/etc/rabbitmq/conf.d/10-defaults.conf": "loopback_users.guest = false\nlog.console = true\n",

			"/etc/rabbitmq/conf.d/20-management_agent.disable_metrics_collector.conf": "management_agent.disable_metrics_collector = true\n",
		},
		writable: []string{"/var/log/rabbitmq"},
		user:     account{"rabbitmq", 999, "/var/lib/rabbitmq"}, volumes: []string{"/var/lib/rabbitmq"},
		env: map[string]string{
			"PATH": "/opt/rabbitmq/sbin:/opt/erlang/bin:/opt/openssl/bin:" + defaultPath, "HOME": "/var/lib/rabbitmq",
			"LANG": "C.UTF-8", "LANGUAGE": "C.UTF-8", "LC_ALL": "C.UTF-8", "RUNNING_UNDER_SYSTEMD": "true",
			"RABBITMQ_HOME": "/opt/rabbitmq", "RABBITMQ_DATA_DIR": "/var/lib/rabbitmq",
			"ERLANG_INSTALL_PATH_PREFIX": "/opt/erlang", "OPENSSL_INSTALL_PATH_PREFIX": "/opt/openssl",
		},
	},
	"rclone:1.73": {
		installed: []string{"databases/rclone"}, programs: map[string]string{"/usr/local/bin": "bin/rclone"}, tools: alpine, busyBox: true,
		user: account{"rclone", 1009, "/home/rclone"}, env: map[string]string{"XDG_CONFIG_HOME": "/config"},
	},
	"versitygw:v1.8.0": {installed: []string{"versitygw"}, programs: map[string]string{"/usr/local/bin": "."}, tools: alpine, busyBox: true},
}

// standIns names the image that takes the place of one whose programs no package has.
var standIns = map[string]string{"rabbitmq:4.4": "rabbitmq:4.2"}

// findImage returns an image with absolute paths, and skips the test if it is not installed.
func findImage(t testing.TB, name string) image {
	t.Helper()
	withoutDistribution, _, _ := strings.Cut(path.Base(name), "-")
	found, ok := images[cmp.Or(standIns[withoutDistribution], withoutDistribution)]
	if !ok {
		t.Fatalf("podtest has no programs for the image %s", name)
	}
	relative := found.installed
	found.installed = nil
	for _, name := range relative {
		dir, err := proctest.FindProgram(name)
		if err != nil {
			t.Skipf("%s is not installed: run `make slow-programs`, which needs micromamba", name)
		}
		// A conda prefix has its own absolute path in its files, so the container needs it at that path.
		if dir, err = filepath.EvalSymlinks(dir); err != nil {
			t.Fatal(err)
		}
		found.installed = append(found.installed, dir)
	}
	return found
}

// signal returns the stop signal of the official image.
func (i image) signal() syscall.Signal { return cmp.Or(i.stopSignal, syscall.SIGTERM) }

// environment returns the variables of the official image, in the order of their names.
func (i image) environment() (entries []string) {
	env := map[string]string{"PATH": defaultPath}
	maps.Copy(env, i.env)
	for _, name := range slices.Sorted(maps.Keys(env)) {
		entries = append(entries, name+"="+env[name])
	}
	return entries
}
