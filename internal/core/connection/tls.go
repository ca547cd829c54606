package connection

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// This file derives whether a server requires TLS from its connection data. Recipes return no such values, because a new value would roll
// out every connected workload.

// tlsModes maps the words of drivers, without their punctuation, to those of PostgreSQL.
var tlsModes = map[string]string{
	"disable": "disable", "disabled": "disable", "none": "disable",
	"": "prefer", "false": "prefer", "0": "prefer", "allow": "prefer", "prefer": "prefer", "preferred": "prefer", "optional": "prefer",
	"require": "require", "required": "require", "skipverify": "require", "noverify": "require",
	"verifyca": "verify-ca", "verifyfull": "verify-full", "verifyidentity": "verify-full", "true": "verify-full", "1": "verify-full",
}

// tlsSchemes has the schemes of URLs that mean TLS.
var tlsSchemes = map[string]string{
	"rediss": "verify-full", "amqps": "verify-full", "https": "verify-full", "bolt+s": "verify-full", "neo4j+s": "verify-full",
	"bolt+ssc": "require", "neo4j+ssc": "require",
}

// TLSMode returns one of PostgreSQL's values for sslmode, or "" for a setting that it does not know.
func (s Settings) TLSMode() string {
	word := strings.ToLower(punctuation.Replace(strings.TrimSpace(cmp.Or(s["sslmode"], s["tls"]))))
	switch {
	case s["tlsinsecure"] == "true", s["tlsallowinvalidcertificates"] == "true":
		return "require"
	case s["sslmode"] == "" && tlsSchemes[s["scheme"]] != "":
		return tlsSchemes[s["scheme"]]
	case s["ca"] != "" && word == "":
		return "verify-ca"
	default:
		return tlsModes[word]
	}
}

// Derived returns the values sslmode and tls that follow from the [Values] of a connection. It returns none if their setting for TLS is
// unknown. The caller gives precedence to the resource's own values of those names.
func Derived(values map[string]any) map[string]any {
	s := Settings{}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name] != nil {
			s.Set(name, Text(values[name]))
		}
	}
	maps.Copy(s, ParseAddress(strings.TrimSpace(cmp.Or(s["url"], s["uri"], s["connectionstring"], s["endpoint"]))))
	if s["scheme"] == "mongodb+srv" { // Its drivers turn TLS on by default.
		s["tls"] = cmp.Or(s["tls"], "true")
	}

	mode := s.TLSMode()
	if mode == "" {
		return nil
	}
	return map[string]any{"sslmode": mode, "tls": mode != "disable" && mode != "prefer"}
}

// WithDerived returns the values of connections, by their names, together with the [Derived] values whose variables are wanted. The
// argument is not modified.
func WithDerived(connections map[string]map[string]any, wanted func(variable string) bool) map[string]map[string]any {
	all := maps.Clone(connections)
	for connection, values := range connections {
		for _, name := range []string{"sslmode", "tls"} {
			variable := VariableName(connection, name)
			if len(values) == 0 || !wanted(variable) {
				continue
			}

			own, _ := Merge(map[string]map[string]any{connection: values})
			if _, isOwn := own[variable]; !isOwn {
				all[connection] = maps.Clone(all[connection])
				all[connection][name] = Derived(values)[name]
			}
		}
	}
	return all
}

// Refers reports whether Kubernetes would expand a variable in any of the texts.
func Refers(variable string, texts ...string) bool {
	return slices.ContainsFunc(texts, func(text string) bool {
		return strings.Contains(strings.ReplaceAll(text, "$$", " "), "$("+variable+")") // $$ is an escaped dollar sign.
	})
}
