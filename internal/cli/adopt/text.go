package adopt

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file finds addresses inside a text of any syntax: a command line, a script, a configuration file or a list.

// maxContext is the number of bytes before an address in which its key is looked for.
const maxContext = 300

var (
	urlInText = lazyregexp.New(`\b[a-z][a-z0-9+]*://[^\s"'<>]+`)
	// hostInText matches a word with an optional port. The prefix is that of a DNS record of type SRV.
	hostInText = lazyregexp.New(`(?:_[\w-]+\._(?:tcp|udp)\.)?([\w.-]+)(?::(\d{1,5})\b)?`)
	// schemeBefore matches the part of a URL before its host, and userAfter the rest of what only looks like a host.
	schemeBefore = lazyregexp.New(`([a-z][a-z0-9]*)(?:\+\w+)?:///?(?:[^\s/]*@)?$`)
	userAfter    = lazyregexp.New(`^(:[^\s/"',]*)?@`)
	portAfter    = lazyregexp.New(`^\s+(\d{2,5})\b`)
	// keyBefore matches a key, its separator and the earlier items of a list, and itemsBefore such items alone.
	keyBefore   = lazyregexp.New(`([\w.-]+)["']?(\s*[:=]\s*|\s+)[\s"'\[]*(?:[\w.:/-]+["']?\s*,[\s"']*)*$`)
	itemsBefore = lazyregexp.New(`^\s*(?:- )?[\s"'\[]*(?:[\w.:/-]+["']?\s*,[\s"']*)*$`)
	listStart   = lazyregexp.New(`([\w.-]+)["']?\s*[:=][\s\[]*$`)
	// commandBefore matches a command whose first operand is a host.
	commandBefore = lazyregexp.New(`(?:^|[\s;(|&])(?:nslookup|dig|ping|getent hosts|curl|wget|nc|telnet)(?: +-[\w-]+(?: \d+)?)* +["']?$`)
	xmlComment    = lazyregexp.New(`(?s)<!--.*?-->`)
	xmlElement    = lazyregexp.New(`<([\w.:-]+)([^<>]*)>\s*([^<>\s]+)\s*</[\w.:-]+>`)
	xmlProperty   = lazyregexp.New(`\b(?:name|key)="([\w.:-]+)"\s+value=`)
	unescaper     = strings.NewReplacer(`\:`, ":", `\=`, "=", `\/`, "/")
)

// mention is an address in a text, with the settings beside it.
type mention struct {
	setting
	beside []setting
}

// mentions returns the possible addresses inside the value of a setting, except for those in comment lines.
func (ns Namespace) mentions(s setting) (all []mention) {
	whole := parseAddress(s.value)
	if s.name != "" && whole.bare && !strings.Contains(whole.host, ".") {
		return nil // A single word has no parts.
	}
	// The parts of a secret count only if they name a Service. So do those of an address, which may contain a password.
	confined := s.secret() || sensitiveName().MatchString(s.name) || s.name != "" && (whole.scheme != "" || whole.host != "")
	for _, m := range clientCalls(s.value) {
		m.place, m.embedded, m.confined = s.place, true, confined
		all = append(all, m)
	}
	var hosts []setting
	lines, listKey := strings.Split(plainText(s.value), "\n"), s.name
	for i, line := range lines {
		if isComment(line) {
			continue
		}
		add := func(key, value string, column int) {
			m := mention{setting: setting{name: key, value: value, place: s.place, embedded: true, confined: confined}}
			m.beside = details(lines, i, column, m.setting)
			if host := hostName().FindStringSubmatch(key); host != nil && subject(host[1]) != "" {
				hosts = append(hosts, m.setting)
			}
			all = append(all, m)
		}
		for _, at := range urlInText().FindAllStringIndex(line, -1) {
			key, _ := keyOf(line[:at[0]], listKey)
			add(key, strings.TrimRight(line[at[0]:at[1]], `,;)]}\`), at[0])
		}
		for _, at := range hostInText().FindAllStringSubmatchIndex(line, -1) {
			if key, value := ns.hostAt(line, at, listKey); value != "" {
				add(key, value, at[0])
			}
		}
		if m := listStart().FindStringSubmatch(line[max(len(line)-maxContext, 0):]); m != nil {
			listKey = m[1]
		}
	}
	for i, m := range all {
		if driverName().MatchString(m.name) { // A key such as REDIS_HOST means the same anywhere in the text.
			all[i].beside = append(m.beside, hosts...)
		}
	}
	return all
}

// plainText removes the escapes of Java's properties and of JSON, and rewrites the elements of XML as key="value".
func plainText(text string) string {
	if strings.Contains(text, "</") || strings.Contains(text, "/>") {
		text = xmlElement().ReplaceAllString(xmlComment().ReplaceAllString(text, ""), `${1}="${3}"${2} `)
		text = xmlProperty().ReplaceAllString(text, "${1}=")
	}
	return unescaper.Replace(text)
}

func isComment(line string) bool {
	line = strings.TrimSpace(line)
	return strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//") || strings.HasPrefix(line, ";")
}

// keyOf returns the key of the value that follows a text, and whether an equals sign or a colon assigns the value to it.
func keyOf(before, listKey string) (key string, assigned bool) {
	before = strings.TrimSuffix(before[max(len(before)-maxContext, 0):], "jdbc:")
	if itemsBefore().MatchString(before) {
		return listKey, true
	}
	if m := keyBefore().FindStringSubmatch(before); m != nil {
		return m[1], strings.TrimSpace(m[2]) != ""
	}
	return "", false
}

// hostAt returns a match of hostInText as an address with its key, or no value if its surroundings do not make it one.
func (ns Namespace) hostAt(line string, at []int, listKey string) (key, value string) {
	before, host, after := line[max(at[0]-maxContext, 0):at[0]], line[at[2]:at[3]], line[at[1]:]
	value, hasPort := line[at[2]:at[1]], at[4] >= 0
	service := ns.service(strings.TrimSuffix(host, "."))
	if service == nil && !strings.Contains(host, ".") || userAfter().MatchString(after) || strings.HasPrefix(after, "://") {
		return "", ""
	}
	if m := schemeBefore().FindStringSubmatch(before); m != nil && service != nil { // A variable may make the whole URL invalid.
		key, _ = keyOf(strings.TrimSuffix(before, m[0]), listKey)
		return key, m[1] + "://" + value
	}
	// A word in a path or an image is no host, and one in a URL may be a part of its password.
	word := before[strings.LastIndexAny(before, " \t")+1:]
	if strings.HasSuffix(word, "/") || service == nil && strings.Contains(word, "://") {
		return "", ""
	}
	key, assigned := keyOf(before, listKey)
	named := addressName().MatchString(key) && !strings.HasSuffix(strings.ToLower(key), "service") || mayNameService(key)
	switch port := portAfter().FindStringSubmatch(after); {
	case hasPort, assigned && named && !strings.HasPrefix(after, ":"):
	case service == nil:
		return "", ""
	case port != nil && hasServicePort(service, parsePort(port[1])):
		value += ":" + port[1]
	case strings.Contains(host, ".svc"), commandBefore().MatchString(before):
	case named && (strings.HasPrefix(key, "-") || strings.TrimSpace(before) == key && strings.HasSuffix(strings.TrimSpace(after), ";")):
	default:
		return "", ""
	}
	return key, value
}

func hasServicePort(s *corev1.Service, port int) bool {
	return slices.ContainsFunc(s.Spec.Ports, func(p corev1.ServicePort) bool { return int(p.Port) == port })
}
