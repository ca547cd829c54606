package address

import (
	"path"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file reads the command lines of database clients, whose short flags mean nothing without the program's name.

// client describes the command line of a program.
type client struct {
	// driver is a name of the technology. host, port and database are short flags.
	driver, host, port, database string
	// operand is set if the first operand is the database.
	operand bool
}

var clients = map[string]client{
	"psql":          {"postgres", "-h", "-p", "-d", true},
	"pg_dump":       {"postgres", "-h", "-p", "-d", true},
	"pg_restore":    {"postgres", "-h", "-p", "-d", false},
	"pg_isready":    {"postgres", "-h", "-p", "-d", false},
	"mysql":         {"mysql", "-h", "-P", "-D", true},
	"mariadb":       {"mysql", "-h", "-P", "-D", true},
	"mysqldump":     {"mysql", "-h", "-P", "", true},
	"mariadb-dump":  {"mysql", "-h", "-P", "", true},
	"mysqladmin":    {"mysql", "-h", "-P", "", false},
	"mariadb-admin": {"mysql", "-h", "-P", "", false},
	"mongodump":     {"mongodb", "-h", "", "-d", false},
	"mongorestore":  {"mongodb", "-h", "", "-d", false},
	"sqlcmd":        {"sqlserver", "-S", "", "-d", false},
}

var (
	// shellWord matches a word with its quoted parts and variables, or a character that ends a command.
	shellWord    = lazyregexp.New(`(?:\$\([\w.-]+\)|"[^"]*"|'[^']*'|[^\s;|&<>()"'])+|[;|&<>()]`)
	databaseWord = lazyregexp.New(`^[a-zA-Z_][\w.-]{0,127}$`)
)

func isClient(program string) bool { return clients[path.Base(program)].driver != "" }

// clientCalls returns the host of each call of a client in a script, with the other settings of that call.
func clientCalls(script string) (all []mention) {
	for line := range strings.Lines(strings.ReplaceAll(script, "\\\n", " ")) {
		if isComment(line) || len(line) > maxValue {
			continue
		}
		for args := shellWord().FindAllString(line, -1); len(args) > 0; args = args[1:] {
			if quote := args[0][:1]; quote == `"` || quote == "'" { // It may be the script of another shell.
				all = append(all, clientCalls(strings.ReplaceAll(args[0], quote, ""))...)
			}
			if !isClient(args[0]) {
				continue
			}
			end := slices.IndexFunc(append(args, ";"), func(arg string) bool { return strings.Contains(";|&<>()", arg) })
			if m := clients[path.Base(args[0])].read(args[1:end]); m.Value != "" {
				all = append(all, m)
			}
			args = args[end-1:]
		}
	}
	return all
}

// read takes the word after any flag for its value, so that a password is never mistaken for the database.
func (c client) read(args []string) mention {
	values := map[string]string{}
	for i := 0; i < len(args); i++ {
		flag, value, attached := strings.Cut(args[i], "=")
		switch {
		case !strings.HasPrefix(args[i], "-"):
			if _, known := values["database"]; c.operand && !known && !isClient(args[i]) {
				values["database"] = strings.Trim(args[i], `"'`)
			}
			continue
		case !strings.HasPrefix(args[i], "--") && len(args[i]) > 2:
			flag, value = args[i][:2], args[i][2:]
		case !attached && i+1 < len(args) && !strings.HasPrefix(args[i+1], "-"):
			i++
			value = args[i]
		}
		switch value = strings.Trim(value, `"'`); flag {
		case c.host, "--host":
			values["host"] = value
		case c.port, "--port":
			values["port"] = value
		case c.database, "--dbname", "--database", "--db":
			values["database"] = value
		}
	}
	beside := []Setting{{Name: "driver", Value: c.driver}}
	if ParsePort(values["port"]) != 0 {
		beside = append(beside, Setting{Name: "port", Value: values["port"]})
	}
	if databaseWord().MatchString(values["database"]) {
		beside = append(beside, Setting{Name: "database", Value: values["database"]})
	}
	return mention{Setting: Setting{Name: "host", Value: values["host"]}, beside: func() []Setting { return beside }}
}
