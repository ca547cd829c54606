package adopt

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core/lazyregexp"
)

// This file finds addresses inside a text of any syntax: a command line, a script, a configuration file or a list.

const (
	// maxContext is the number of bytes before an address in which its key is looked for.
	maxContext = 300
	// maxNeighbors is the number of lines before and after an address in which its port and database are looked for.
	maxNeighbors = 8
)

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
	detailInText  = lazyregexp.New(`(?i)([\w.-]*(?:port|(?:database|db)(?:[_.-]?name)?))["']?(\s*[:=]\s*| +)["']?([\w.-]+)`)
)

// mention is an address in a text, with the settings beside it.
type mention struct {
	setting
	beside []setting
}

// mentions returns the possible addresses inside the value of a setting, except for those in comment lines.
func (ns Namespace) mentions(s setting) (all []mention) {
	whole := parseAddress(s.value)
	// The parts of a secret count only if they name a Service. So do those of an address, which may contain a password.
	confined := s.secret() || sensitiveName().MatchString(s.name) || s.name != "" && (whole.scheme != "" || whole.host != "")
	lines, listKey := strings.Split(s.value, "\n"), s.name
	for i, line := range lines {
		if text := strings.TrimSpace(line); strings.HasPrefix(text, "#") || strings.HasPrefix(text, "//") {
			continue
		}
		add := func(key, value string) {
			m := mention{setting: setting{name: key, value: value, place: s.place, embedded: true, confined: confined}}
			if !confined {
				m.beside = details(lines, i)
			}
			all = append(all, m)
		}
		for _, at := range urlInText().FindAllStringIndex(line, -1) {
			key, _ := keyOf(line[:at[0]], listKey)
			add(key, strings.TrimRight(line[at[0]:at[1]], `,;)]}\`))
		}
		for _, at := range hostInText().FindAllStringSubmatchIndex(line, -1) {
			if key, value := ns.hostAt(line, at, listKey); value != "" {
				add(key, value)
			}
		}
		if m := listStart().FindStringSubmatch(line[max(len(line)-maxContext, 0):]); m != nil {
			listKey = m[1]
		}
	}
	return all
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

// details returns the ports and databases in the block of equally indented lines around one. It omits a key that has
// several values, because they belong to several addresses.
func details(lines []string, at int) (all []setting) {
	indent := func(i int) int {
		return len(lines[i]) - len(strings.TrimPrefix(strings.TrimLeft(lines[i], " \t"), "- "))
	}
	continues := func(i int) bool { // The line is not the start of a list item or a section.
		text := strings.TrimSpace(lines[i])
		return text != "" && !strings.HasPrefix(text, "- ") && !strings.HasPrefix(text, "[") && indent(i) == indent(i-1)
	}
	first, last := at, at
	for first > max(at-maxNeighbors, 0) && continues(first) {
		first--
	}
	for last < min(at+maxNeighbors, len(lines)-1) && continues(last+1) {
		last++
	}
	values := map[string]string{}
	for _, line := range lines[first : last+1] {
		if len(line) > maxValue || strings.HasPrefix(strings.TrimSpace(line), "#") {
			continue
		}
		for _, m := range detailInText().FindAllStringSubmatch(line, -1) {
			if strings.TrimSpace(m[2]) != "" || strings.HasPrefix(m[1], "-") {
				all = append(all, setting{name: m[1], value: m[3]})
				values[m[1]] = cmp.Or(values[m[1]], m[3])
			}
		}
	}
	ambiguous := map[string]bool{}
	for _, s := range all {
		ambiguous[s.name] = ambiguous[s.name] || s.value != values[s.name]
	}
	return slices.DeleteFunc(all, func(s setting) bool { return ambiguous[s.name] })
}
