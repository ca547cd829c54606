//go:build integration && slow

package armtest

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
)

// comparison gathers, for each type and situation, what Azure answered and what the fake answers.
type comparison struct {
	s            *Server
	azure, fake  map[string]map[string]int
	equal, total int
	// published and added hold the members that Azure returned, and those that the fake adds to a request, by type.
	published, added map[string]bool
}

func count(m map[string]map[string]int, key, value string) {
	if m[key] == nil {
		m[key] = map[string]int{}
	}
	m[key][value]++
}

// TestAnswersAgreeWithAzure replays Microsoft's recordings and API examples. Azure itself answers one situation in several
// ways, depending on the API version and on timing, so the fake must give one of the answers that Azure gave.
func TestAnswersAgreeWithAzure(t *testing.T) {
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	documented := func(name string) bool { return strings.Contains(string(page), "`"+name+"`") }
	c := &comparison{
		s: Start(t), azure: map[string]map[string]int{}, fake: map[string]map[string]int{},
		published: map[string]bool{}, added: map[string]bool{},
	}
	c.s.SetTiming(Timing{})
	partial := webTypes() // The fake imitates single quirks of these types, and not their operations.
	maps.Copy(partial, settingTypes())
	maps.Copy(partial, serviceTypes())
	known := func(p path) bool {
		name := c.s.typeOf(p).name
		_, isPartial := partial[name]
		return name != "" && !isPartial && !p.is(typeSubscription)
	}
	operator, sdk, examples := operatorRecordings(t), sdkRecordings(t), examples(t, known)
	for _, session := range operator {
		c.replaySession(session, known)
	}
	for _, session := range sdk {
		c.replaySession(session, func(p path) bool { return p.is(typeLock) })
	}
	t.Logf("%d types; %d of %d recorded exchanges are equal, in %d situations", len(c.s.types), c.equal, c.total, len(c.azure))
	recorded := maps.Clone(c.azure)
	c.replayExamples(examples, recorded)
	t.Logf("examples: %d responses, in %d more situations", len(examples), len(c.azure)-len(recorded))
	for _, situation := range slices.Sorted(maps.Keys(c.fake)) {
		if !slices.ContainsFunc(slices.Collect(maps.Keys(c.fake[situation])), func(a string) bool { return c.azure[situation][a] > 0 }) {
			t.Errorf("%s: the fake answers %v, and Azure %v", situation, c.fake[situation], c.azure[situation])
		}
	}
	for _, member := range slices.Sorted(maps.Keys(c.added)) {
		if _, name, _ := strings.Cut(member, " "); !c.published[strings.ToLower(member)] && !documented(name) {
			t.Errorf("the fake returns %s, which Azure never did, and README.md does not say so", member)
		}
	}
	checkErrors(t, slices.Concat(slices.Concat(operator...), slices.Concat(sdk...)), documented)
}

// checkErrors compares the status of each refusal with the recorded ones of its code.
func checkErrors(t *testing.T, recorded []exchange, documented func(string) bool) {
	statuses := map[string]map[string]int{}
	for _, x := range recorded {
		count(statuses, errorCode(x.body), fmt.Sprint(x.status))
	}
	for code, r := range refusals() {
		s := Start(t)
		r.arrange(s)
		switch status := fmt.Sprint(s.exchange(r.method, r.id, r.body).Code); {
		case statuses[code] == nil && !documented(code):
			t.Errorf("no recording has the code %s, and README.md does not say so", code)
		case statuses[code] != nil && statuses[code][status] == 0:
			t.Errorf("%s has the status %s, and in Azure %v", code, status, statuses[code])
		}
	}
}

// replaySession finds the situation of each exchange from the session's history, and replays it.
func (c *comparison) replaySession(session []exchange, known func(path) bool) {
	written := map[string]string{}
	for _, x := range session {
		p := x.path()
		if !known(p) || p.rest != "" && x.method != http.MethodPost {
			continue
		}
		last, exists := written[p.key()]
		if x.method == http.MethodPut && x.status < http.StatusMultipleChoices {
			written[p.key()] = x.sent
		}
		situation := c.situation(x, exists)
		if situation == "" {
			continue
		}
		want := signature(x)
		got := signature(c.replay(x, situation, last))
		key := c.s.typeOf(p).name + " " + x.method + " " + strings.ToLower(p.rest) + ", " + situation
		count(c.azure, key, want)
		count(c.fake, key, got)
		if c.total++; got == want {
			c.equal++
		}
	}
}

// situation names the state in which an exchange found its resource. It is empty for the refusals that the fake does not
// imitate, such as that of an invalid property, and for the reads of a resource that is changing.
func (c *comparison) situation(x exchange, exists bool) string {
	p, code := x.path(), errorCode(x.body)
	var body object
	_ = json.Unmarshal([]byte(x.body), &body)
	state := textAt(body, "properties.provisioningState")
	kubeconfig := p.rest == "listClusterAdminCredential" || p.rest == "listClusterUserCredential"
	switch t := c.s.typeOf(p); {
	case x.method == http.MethodPost && t.Actions[p.rest] == "" && !kubeconfig:
	case code == "ResourceGroupNotFound":
		return "no group"
	case code == "PrincipalNotFound":
		return "no principal"
	case x.status == http.StatusNotFound && x.method == http.MethodDelete:
		return "no parent"
	case x.status == http.StatusNotFound, x.status == http.StatusNoContent && x.method == http.MethodDelete && t.Deleted == 0:
		return "absent"
	case x.status >= http.StatusBadRequest:
	case x.method == http.MethodPut && !exists:
		return "absent"
	case exists && (x.method != http.MethodGet || state == "" || strings.EqualFold(state, "Succeeded")):
		return "present"
	}
	return ""
}

// replayExamples compares the members of every example, and the statuses where no recording tells them.
func (c *comparison) replayExamples(examples []exchange, recorded map[string]map[string]int) {
	for _, x := range examples {
		p, situation := x.path(), "present"
		if x.method == http.MethodPut {
			situation = "absent"
		}
		if x.status >= http.StatusBadRequest || (p.rest != "") != (x.method == http.MethodPost) || p.rest != "" && c.situation(x, true) == "" {
			continue
		}
		got := c.replay(x, situation, x.sent)
		key := c.s.typeOf(p).name + " " + x.method + " " + strings.ToLower(p.rest) + ", " + situation
		if recorded[key] == nil && x.method != http.MethodPatch && x.method != http.MethodHead {
			count(c.azure, key, fmt.Sprint(x.status))
			count(c.fake, key, fmt.Sprint(got.status))
		}
	}
}

// replay arranges a situation in the emptied fake and sends the request of an exchange.
func (c *comparison) replay(x exchange, situation, last string) exchange {
	s, p := c.s, x.path()
	s.Remove("/subscriptions")
	s.Remove("/providers")
	s.ForgetCalls()
	var sent, before object
	_ = json.Unmarshal([]byte(x.sent), &sent)
	_ = json.Unmarshal([]byte(last), &before)
	if before = clone(before); before["location"] == nil {
		before["location"] = Location
	}
	s.Put(p.id, before)
	if p.is(typeRoleAssignment) {
		role := p.subscription + "/providers/" + typeRoleDefinition + "/" + lastSegment(textAt(sent, "properties.roleDefinitionId"))
		s.Put(role, nil)
		if principal := textAt(sent, "properties.principalId"); situation == "no principal" {
			delete(s.principals, principal)
		} else {
			s.principals[principal] = s.principals[Principal]
		}
	}
	switch situation {
	case "no group":
		s.Remove(p.group)
	case "no parent":
		if s.Remove(p.parent); s.Resource(p.parent) != nil { // An implicit parent goes only with its own.
			s.Remove(parsePath(p.parent).parent)
		}
	case "absent", "no principal":
		s.Remove(p.id)
	}
	w := s.exchange(x.method, strings.TrimSuffix(p.id+"/"+p.rest, "/"), x.sent)
	got := exchange{x.method, x.url, x.sent, w.Code, w.Header(), w.Body.String()}
	if x.status < http.StatusMultipleChoices {
		prefix := s.typeOf(p).name + "/" + strings.ToLower(p.rest) + " "
		for member := range members(x.body) {
			c.published[strings.ToLower(prefix+member)] = true
		}
		given := members(last)
		for member := range members(got.body) {
			if !given[member] && x.method != http.MethodPut && x.method != http.MethodPatch && got.status == http.StatusOK {
				c.added[prefix+member] = true
			}
		}
	}
	return got
}

// members returns the dotted paths of the members of a JSON value. The items of an array count as the array itself.
func members(text string) map[string]bool {
	all := map[string]bool{}
	var walk func(prefix string, v any)
	walk = func(prefix string, v any) {
		items, _ := v.([]any)
		for _, item := range items {
			walk(prefix, item)
		}
		o, _ := v.(object)
		for name, inner := range o {
			if all[prefix+name] = true; name != "systemData" {
				walk(prefix+name+".", inner)
			}
		}
	}
	var v any
	_ = json.Unmarshal([]byte(text), &v)
	walk("", v)
	return all
}

// signature describes what a client can tell from a response, apart from the values of properties.
func signature(x exchange) string {
	var body object
	_ = json.Unmarshal([]byte(x.body), &body)
	// ARM has used both codes for a missing parent.
	parts := []string{fmt.Sprint(x.status), strings.TrimPrefix(errorCode(x.body), "Parent")}
	add := func(name string, present bool) {
		if present {
			parts = append(parts, name)
		}
	}
	add("Azure-AsyncOperation", x.header.Get("Azure-AsyncOperation") != "")
	add("Location", x.header.Get("Location") != "")
	add("without a host", strings.HasPrefix(x.header.Get("Location"), "/"))
	if x.status == http.StatusOK || x.status == http.StatusCreated {
		add(textAt(body, "properties.provisioningState"), x.method != http.MethodDelete)
		add("resource", body["id"] != nil)
	}
	if x.status == http.StatusOK && x.method == http.MethodGet {
		for _, name := range []string{"systemData", "etag", "location"} {
			add(name, body[name] != nil)
		}
		add("display name", strings.Contains(textAt(body, "location"), " "))
	}
	return strings.Join(strings.Fields(strings.Join(parts, " ")), " ")
}
