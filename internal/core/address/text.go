package address

import (
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file finds addresses inside a text of any syntax: a command line, a script, a configuration file or a list.

// maxContext is the number of bytes before an address in which its key is looked for.
const maxContext = 300

// passKey replaces the name of a directive such as proxy_pass, which would otherwise be taken for that of a password.
const passKey = "upstream"

// hostCommands are the programs whose first operand is a host.
const hostCommands = `nslookup|dig|ping|curl|wget|nc|telnet`

var (
	urlInText = lazyregexp.New(`\b[a-z][a-z0-9+]*://[^\s"'<>]+`)
	// hostInText matches a word with an optional port. The prefix is that of a DNS record of type SRV.
	hostInText = lazyregexp.New(`(?:_[\w-]+\._(?:tcp|udp)\.)?([\w.-]+)(?::(\d{1,5})\b)?`)
	// schemeBefore matches the part of a URL before its host, and userAfter the rest of what only looks like a host.
	schemeBefore = lazyregexp.New(`([a-z][a-z0-9]*)(?:\+\w+)?:///?(?:[^\s/]*@)?$`)
	userAfter    = lazyregexp.New(`^(:[^\s/"',]*)?@`)
	// atSignAfter matches the rest of a URL whose password may have an unescaped delimiter, and wordAfter the rest of a sentence.
	atSignAfter = lazyregexp.New(`^\S*@`)
	wordAfter   = lazyregexp.New(`^ +[a-zA-Z]+(?:\s|$)`)
	portAfter   = lazyregexp.New(`^\s+(\d{2,5})\b`)
	// passwordAfter matches the rest of a password whose commas make it look like a list.
	passwordAfter = lazyregexp.New(`^,[^\s"'=]*@`)
	// keyBefore matches a key, its separator and the earlier items of a list, and itemsBefore such items alone.
	keyBefore   = lazyregexp.New(`([\w.-]+)["']?(\s*[:=]\s*|\s+)[\s"'\[]*(?:[\w.:/-]+["']?\s*,[\s"']*)*$`)
	itemsBefore = lazyregexp.New(`^\s*(?:- )?[\s"'\[]*(?:[\w.:/-]+["']?\s*,[\s"']*)*$`)
	listStart   = lazyregexp.New(`([\w.-]+)["']?\s*[:=][\s\[]*$`)
	// commandBefore matches a command whose first operand is a host.
	commandBefore = lazyregexp.New(`(?:^|[\s;(|&])(?:getent hosts|` + hostCommands + `)(?: +-[\w-]+(?: \d+)?)* +["']?$`)
	hostCommand   = lazyregexp.New(`^(?:` + hostCommands + `)$`)
	serviceWord   = lazyregexp.New(`^[a-z0-9-]*[a-z][a-z0-9-]*$`)
	// singleAddress matches a word, a host with a port, and a URL with no more than those and a plain path.
	singleAddress = lazyregexp.New(`^\s*(?:[a-z]+://[a-z0-9.-]+(?::\d+)?(?:/[\w/-]*)?|[a-zA-Z0-9.-]+(?::\d+)?)\s*$`)
	// upstreamBlock matches the start of a group of servers of NGINX, whose name is no host.
	upstreamBlock = lazyregexp.New(`\bupstream\s+([\w.-]+)\s*\{`)
	// passDirective matches a directive of NGINX that has a URL or a port. The groups are the text before and after its name.
	passDirective = lazyregexp.New(
		`(?m)((?:^|[{};])[ \t]*)(?:proxy|grpc|fastcgi|uwsgi|scgi|memcached)_pass([ \t]+["']?(?:[a-z]+://[^\s;]+|[\w.-]+:\d+["']?)\s*;)`)
	xmlComment  = lazyregexp.New(`(?s)<!--.*?-->`)
	xmlElement  = lazyregexp.New(`<([\w.:-]+)([^<>]*)>\s*([^<>\s]+)\s*</[\w.:-]+>`)
	xmlProperty = lazyregexp.New(`\b(?:name|key)="([\w.:-]+)"\s+value=`)
	unescaper   = strings.NewReplacer(`\:`, ":", `\=`, "=", `\/`, "/")
)

// mention is a possible address in a setting or a text.
type mention struct {
	Setting
	// beside returns the settings beside it. Few mentions need them, and they are costly to find in a text.
	beside func() []Setting
	// serviceOnly means that it is an address only if it names a Service, which must then also meet need.
	serviceOnly bool
	need        need
	// portGuessed means that the port is only a number that follows the host.
	portGuessed bool
	// uncertain means that its place in the text does not show it to be a whole host, whatever its key is.
	uncertain bool
	// isItem means that it is one of the results of [listItems].
	isItem bool
	list   List
}

// mentions returns the possible addresses inside the value of a setting, except for those in comment lines. upstreams is the
// result of [upstreamsIn] for all settings of the workload.
func mentions(s Setting, upstreams map[string]bool, afford Budget) (all []mention) {
	if s.Value == "" || (s.Name != "" && singleAddress().MatchString(s.Value)) {
		return nil // It has no parts.
	}
	whole := Parse(s.Value)

	// The parts of a secret count only if they name a Service. So do those of an address, which may contain a password, unless they
	// are the items of a list.
	isSecret := s.Secret() || sensitiveName().MatchString(s.Name)
	isAddress := s.Name != "" && (whole.Scheme != "" || whole.Host != "")

	t := &textScan{lines: strings.Split(plainText(s.Value), "\n"), listKey: s.Name, hints: map[string]bool{}, afford: afford}
	t.inCode = isCode(s.Key)
	for i, line := range t.lines {
		if !isComment(line) {
			t.scanLine(i)
		}
	}

	if isAddress {
		t.items = nil // A URL inside an address may be its password.
	}
	if s.Name != "" {
		t.items = append(t.items, listItems(s)...)
	}

	all = slices.Concat(clientCalls(s.Value), t.found, t.items)
	ownUpstreams := upstreamsIn(s)
	for i := range all {
		m := &all[i]
		m.Place, m.list = s.Place, s.list()
		m.Embedded, m.Confined = true, isSecret || (isAddress && !m.isItem)
		if len(upstreams) > 0 && m.Name != "server" { // A server may have the name of its group.
			host := Parse(m.Value).Host
			m.uncertain = m.uncertain || ownUpstreams[host]
			m.Confined = m.Confined || (m.Name == passKey && upstreams[host])
		}
	}
	return all
}

// upstreamsIn returns the names of the groups of servers that some settings declare.
func upstreamsIn(settings ...Setting) map[string]bool {
	names := map[string]bool{}
	for _, s := range settings {
		if !strings.Contains(s.Value, "upstream") {
			continue
		}
		for _, m := range upstreamBlock().FindAllStringSubmatch(s.Value, -1) {
			names[strings.ToLower(m[1])] = true
		}
	}
	return names
}

// textScan is the search of one text.
type textScan struct {
	lines  []string
	afford Budget
	inCode bool
	// listKey is the key of the list that the current line may be an item of.
	listKey string
	// hints caches the results of isHint.
	hints map[string]bool
	found []mention
	// items are those of the lists that begin with a URL.
	items []mention
	// hosts are the mentions with a key such as REDIS_HOST, which means the same anywhere in the text.
	hosts []Setting
}

func (t *textScan) scanLine(i int) {
	line := t.lines[i]
	for _, at := range urlInText().FindAllStringIndex(line, -1) {
		if !t.afford(maxContext) {
			return
		}
		key, _ := keyOf(line[:at[0]], t.listKey)
		url := Setting{Name: key, Value: strings.TrimRight(line[at[0]:at[1]], `,;)]}\`)}
		t.add(mention{Setting: url}, i, at[0])
		if items := listItems(url); items != nil && !atSignAfter().MatchString(line[at[1]:min(at[1]+maxValue, len(line))]) {
			t.items = append(t.items, items...)
		}
	}

	hintedUntil := -1
	for _, at := range hostInText().FindAllStringSubmatchIndex(line, -1) {
		if mayBeHost(line, at, at[0] <= hintedUntil || t.isHint(t.listKey)) && t.afford(maxContext) {
			if m := t.hostAt(line, at); m.Value != "" {
				t.add(m, i, at[0])
			}
		}
		if t.isHint(line[at[2]:at[3]]) {
			hintedUntil = at[1] + maxContext
		}
	}

	if m := listStart().FindStringSubmatch(line[max(len(line)-maxContext, 0):]); m != nil {
		t.listKey = m[1]
	}
}

func (t *textScan) add(m mention, line, column int) {
	s := m.Setting
	m.beside = sync.OnceValue(func() []Setting {
		beside := details(t.lines, line, column, s)
		if driverName().MatchString(s.Name) {
			beside = append(beside, t.hosts...)
		}
		return beside
	})
	t.found = append(t.found, m)

	if host := hostName().FindStringSubmatch(s.Name); host != nil && subject(host[1]) != "" {
		t.hosts = append(t.hosts, s)
	}
}

// isHint reports whether a word is a key or a command that can make a later word a host.
func (t *textScan) isHint(word string) bool {
	hint, known := t.hints[word]
	if !known {
		hint = namesHost(word) || hostCommand().MatchString(word)
		t.hints[word] = hint
	}
	return hint
}

// mayBeHost spares most words of a text the costly patterns of [textScan.hostAt]. hinted says whether a hint precedes the word.
func mayBeHost(line string, at []int, hinted bool) bool {
	host := line[at[2]:at[3]]
	if !strings.Contains(host, ".") && !serviceWord().MatchString(host) {
		return false
	}

	inURL := at[0] > 0 && (line[at[0]-1] == '/' || line[at[0]-1] == '@')
	return hinted || inURL || at[4] >= 0 || strings.Contains(host, ".svc") || portAfter().MatchString(line[at[1]:])
}

// plainText removes the escapes of Java's properties and of JSON, rewrites the elements of XML as key="value", and applies passKey.
func plainText(text string) string {
	if strings.Contains(text, "_pass") {
		text = passDirective().ReplaceAllString(text, "${1}"+passKey+"${2}")
	}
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

// hostAt returns a match of hostInText as a mention. It has no value if its surroundings do not make it an address.
func (t *textScan) hostAt(line string, at []int) mention {
	before, after := line[max(at[0]-maxContext, 0):at[0]], line[at[1]:min(at[1]+maxValue, len(line))]
	host, value := line[at[2]:at[3]], line[at[2]:at[1]]
	isSocket := value == "unix" && strings.HasPrefix(after, ":")
	if userAfter().MatchString(after) || strings.HasPrefix(after, "://") || isSocket {
		return mention{}
	}

	hasPort := at[4] >= 0
	isPart := strings.HasSuffix(before, "$") || strings.HasSuffix(before, "%") || strings.HasSuffix(before, "}") ||
		(!hasPort && strings.IndexAny(after, "${%") == 0)
	if m := schemeBefore().FindStringSubmatch(before); m != nil { // A variable may make the whole URL invalid.
		key, _ := keyOf(strings.TrimSuffix(before, m[0]), t.listKey)
		uncertain := isPart || atSignAfter().MatchString(after)
		return mention{Setting: Setting{Name: key, Value: m[1] + "://" + value}, serviceOnly: true, uncertain: uncertain}
	}

	// A word in a path or an image is no host, and one in a URL may be a part of its password.
	word := before[strings.LastIndexAny(before, " \t")+1:]
	if strings.HasSuffix(word, "/") || (!hasPort && isExpression(before, host, after, t.inCode)) {
		return mention{}
	}

	key, assigned := keyOf(before, t.listKey)
	named := namesHost(key)
	inURL := strings.Contains(word, "://") || (!strings.Contains(word, "@") && passwordAfter().MatchString(after))
	m := mention{Setting: Setting{Name: key, Value: value}, serviceOnly: true, uncertain: isPart || inURL}
	if hasPort || (assigned && named && !strings.HasPrefix(after, ":")) {
		m.serviceOnly = !strings.Contains(host, ".") || inURL
		m.uncertain = m.uncertain || (!hasPort && wordAfter().MatchString(after))
		return m
	}

	directive := strings.TrimSpace(before) == key && strings.HasSuffix(strings.TrimSpace(after), ";")
	isHost := strings.Contains(host, ".svc") || commandBefore().MatchString(before) || (named && (strings.HasPrefix(key, "-") || directive))
	switch port := portAfter().FindStringSubmatch(after); {
	case port != nil && isHost:
		m.Value, m.portGuessed = value+":"+port[1], true
	case port != nil:
		m.Value, m.need = value+":"+port[1], needsPort
	case !isHost:
		return mention{}
	}
	return m
}
