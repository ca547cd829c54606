package pgtest

import (
	"net/url"
	"strings"
)

// URL converts a keyword/value DSN to the URL form that --store accepts.
func URL(dsn string) string {
	q, database := url.Values{}, ""
	for word := range strings.FieldsSeq(dsn) {
		name, value, _ := strings.Cut(word, "=")
		if name == "dbname" {
			database = value
			continue
		}
		q.Set(name, value)
	}
	return "postgres:///" + database + "?" + q.Encode()
}
