package adopt

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file says what the name of a variable, a flag or a key in a file means.

const driverWords = `driver|dialect|adapter|type|engine|vendor|provider|scheme|protocol`

var (
	// addressName matches the name of a setting that has an address. Related settings start with the same prefix.
	addressName = lazyregexp.New(
		`(?i)^(.*?)(host(?:name)?|server|service|addr(?:ess)?(?:es)?|ur[li]|endpoint|dsn|broker|connection(?:_?string)?)s?$`)
	// serviceName matches further names under which the name of a Service is an address, but no other word is.
	serviceName = lazyregexp.New(`(?i)^-h$|(^|[_.-])((host(name)?|addr(ess)?|ur[li]|endpoint|upstream|seed|peer)s?($|[_.-])|` +
		`(svc|backend|target|master|primary|nodes|contact[_.-]?point)s?$)`)
	// detailName matches the names of other details of an address, as in DB_HOST_USER.
	detailName = lazyregexp.New(`(?i)[_.-](user(name)?|db|database|label|header|prefix|path|` + driverWords + `)$`)
	// driverName matches the name of a setting that may choose a kind of server. Its groups are the prefix and the last word.
	driverName = lazyregexp.New(`(?i)^(.*?)(` + driverWords + `|connection|backend|broker)$`)
	// hostName matches the name of a setting that has nothing but an address. Its group is the prefix.
	hostName = lazyregexp.New(`(?i)^(.*?)(?:host(?:name)?|server|addr(?:ess)?|ur[li]|endpoint|dsn)s?$`)
	// inboundName matches the word of a name that makes its addresses those of the workload or of its clients.
	inboundName = lazyregexp.New(
		`(?i)(?:^|[_.-])(no_proxy|nonproxyhosts|dd_service|allow(?:ed)?|cors|trusted|whitelist|origins|advertised?)(?:$|[_.-])`)
	// doubtfulName matches names whose values are addresses of a server only if they name its Service.
	doubtfulName  = lazyregexp.New(`(?i)(^|[_.-])((listen|bind)($|[_.-])|(image|origin)$)`)
	sensitiveName = lazyregexp.New(`(?i)(pass(word|wd|phrase)?|pwd?|secret|token|key|auth|credentials?)[_\d]*$`)
	// databaseDetail matches a name such as STORE_DB_NAME. Its groups are the prefix and the detail.
	databaseDetail = lazyregexp.New(`(?i)^(.*?)(?:db|database)[_.-]?(|name|user(?:name)?|pass(?:word)?|pwd)$`)
	// relatedProperties maps the end of a related setting's name to the property that it provides.
	relatedProperties = map[string]string{
		"port": "port", "port-number": "port", "user": "username", "username": "username", "password": "password", "pass": "password",
		"pwd": "password", "database": "database", "db": "database", "dbname": "database", "name": "database",
	}
)

// mayNameService reports whether a name suggests that its value is a host, if a Service has that name.
func mayNameService(name string) bool {
	all := words(name)
	return len(all) > 0 && !sensitiveName().MatchString(name) && !detailName().MatchString(name) &&
		(serviceName().MatchString(name) || technologyNamed(all[len(all)-1]) != nil)
}

// isInbound reports whether the workload does not connect to the address. A word of the Service's own name proves nothing.
func (d dependency) isInbound() bool {
	m := inboundName().FindStringSubmatch(d.setting.name)
	return m != nil && (d.service == nil || !slices.Contains(words(d.service.Name), strings.ToLower(m[1])))
}

// namesDriver reports whether the value is a word that only chooses a kind of server, because another setting has the host.
// DB_CONNECTION=mysql is no address if DB_HOST is set, and neither is QUEUE_CONNECTION=redis if REDIS_HOST is.
func (d dependency) namesDriver(group []setting) bool {
	m := driverName().FindStringSubmatch(d.setting.name)
	if m == nil || !d.bare || strings.Contains(d.host, ".") {
		return false
	}
	// APP_BACKEND=api is an address even beside APP_URL.
	if technologyNamed(d.host) == nil && (subject(m[1]) == "" || !strings.EqualFold(m[2], "connection")) {
		return false
	}
	return slices.ContainsFunc(group, func(s setting) bool {
		other := hostName().FindStringSubmatch(s.name)
		return other != nil && (s.value != "" || s.unread) && s.value != "0.0.0.0" && !strings.HasPrefix(s.value, "http") &&
			slices.Contains([]string{subject(m[1]), subject(d.setting.name), subject(d.host)}, subject(other[1]))
	})
}

// driver returns the technology that a setting such as DB_DRIVER chooses for the address, or nil.
func (d dependency) driver(group []setting) *technology {
	host := hostName().FindStringSubmatch(d.setting.name)
	for _, s := range group {
		m := driverName().FindStringSubmatch(s.name)
		if m == nil || host == nil || subject(m[1]) != subject(host[1]) || subject(m[1]) == "" && !d.setting.embedded {
			continue
		}
		if t := technologyNamed(strings.ToLower(s.value)); t != nil {
			return t
		}
	}
	return nil
}

// subject returns a prefix in a form that is the same for DB_ and database.
func subject(prefix string) string {
	return strings.ReplaceAll(strings.Join(words(prefix), ""), "database", "db")
}

// addRelated finds the settings whose names have the same prefix as that of the address.
func (d *dependency) addRelated(prefix string, group []setting) {
	for _, other := range group {
		rest, ok := strings.CutPrefix(other.name, prefix)
		property := relatedProperties[toName(rest)]
		if _, known := d.related[property]; known && d.setting.embedded && toName(rest) == "name" {
			continue // A key such as database says more.
		}
		if ok && property != "" && (prefix != "" || d.setting.embedded) {
			d.related[property] = other
		}
	}
}

// addDatabaseDetails completes the address of a database by settings whose prefixes differ from its own only in a word
// such as DB or POSTGRES, unless they are closer to another address.
func (d *dependency) addDatabaseDetails(group []setting) {
	if !d.technology.hasDatabases() || d.database != "" {
		return
	}
	prefix := d.setting.name
	if named := addressName().FindStringSubmatch(prefix); named != nil {
		prefix = named[1]
	}
	for _, other := range group {
		m := databaseDetail().FindStringSubmatch(other.name)
		if m == nil || other.name == d.setting.name || technologyNamed(toName(other.name)) != nil || d.stem(m[1]) != d.stem(prefix) {
			continue
		}
		closer := slices.ContainsFunc(group, func(s setting) bool {
			return addressName().MatchString(s.name) && commonPrefix(s.name, other.name) > commonPrefix(d.setting.name, other.name)
		})
		property := relatedProperties[strings.ToLower(m[2])]
		if m[2] == "" {
			property = "database"
		}
		if _, known := d.related[property]; !known && !closer {
			d.related[property] = other
		}
	}
	if _, known := d.related["database"]; d.setting.embedded && !known {
		d.addSharedDatabase(group)
	}
}

// databasePrefix returns the prefix of a key in a text that names a database. In a section about a database, that includes name.
func databasePrefix(key string) (prefix string, ok bool) {
	if m := databaseDetail().FindStringSubmatch(key); m != nil {
		return m[1], (m[2] == "" || strings.EqualFold(m[2], "name")) && technologyNamed(toName(key)) == nil
	}
	return "", strings.EqualFold(key, "name")
}

func isDatabaseKey(key string) bool {
	_, ok := databasePrefix(key)
	return ok
}

// addSharedDatabase completes an address in a text by a database whose prefix is shorter than its own, as databaseName completes
// connectAddr. The longest prefix wins, unless another address has exactly that one. A number is the database of a cache.
func (d *dependency) addSharedDatabase(group []setting) {
	longest := -1
	for _, other := range group {
		prefix, ok := databasePrefix(other.name)
		if !ok || other.name == d.setting.name || !strings.HasPrefix(d.setting.name, prefix) ||
			other.value != "" && !databaseWord().MatchString(other.value) {
			continue
		}
		taken := slices.ContainsFunc(group, func(s setting) bool {
			m := hostName().FindStringSubmatch(s.name)
			return m != nil && s.name != d.setting.name && d.stem(m[1]) == d.stem(prefix) && !strings.HasPrefix(s.value, "http")
		})
		if !taken && (len(prefix) > longest || len(prefix) == longest && !strings.EqualFold(other.name, "name")) {
			d.related["database"], longest = other, len(prefix)
		}
	}
}

// stem returns the letters and digits of a prefix, without the words at its end that only say that it is about a database.
func (d dependency) stem(prefix string) string {
	stem := strings.Join(words(prefix), "")
	for _, word := range slices.Concat([]string{"database", "db"}, d.technology.names, []string{"maria"}) {
		stem = strings.TrimSuffix(stem, word)
	}
	return stem
}

func commonPrefix(a, b string) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}
