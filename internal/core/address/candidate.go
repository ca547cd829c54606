package address

import (
	"iter"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// need is what a Service must offer before a word that names it counts as its address. The values are ordered by strictness.
type need uint8

const (
	needsNothing need = iota
	// needsOpenPort is met by a Service that has the port, and by one that does not restrict the ports.
	needsOpenPort
	needsPort
	// needsImpossible is met by no Service.
	needsImpossible
)

// Candidate is a host that may be an address. Until [Resolve] has confirmed it, the host may be any word of a setting, also of
// a password, so only [Candidate.Typed] may be shown.
type Candidate struct {
	Host string
	Port int
	// Place says where the address is, as in "variable DB_HOST".
	Place string
	// List is the file or the ConfigMap that has the address.
	List List

	need need
	// inbound is the word of the setting's name that makes it an address of the workload or of its clients, such as "allowed".
	inbound string
	// external is true if the host counts although it names no Service, and publicPort if the port may be shown.
	external, publicPort bool
	// public is true if the host is in no secret, and definite if its text alone also shows it to be an address within a cluster.
	public, definite bool
}

// Candidates yields the candidates in all settings of a workload.
func (w Workload) Candidates(read Reader) iter.Seq[Candidate] {
	return Candidates(w.Settings(read), unlimited)
}

// Candidates yields the candidates among the references of [Find], without those that add nothing to an earlier one of their list.
// They share no memory with the values of the settings.
func Candidates(groups [][]Setting, afford Budget) iter.Seq[Candidate] {
	return func(yield func(Candidate) bool) {
		type key struct {
			list List
			host string
		}
		earlier := map[key][]Candidate{}
		for r := range find(groups, nil, afford) {
			c := r.Candidate()
			k := key{c.List, c.Host}
			if c.Host == "" || (c.need == needsImpossible && !c.external) || slices.ContainsFunc(earlier[k], c.repeats) {
				continue
			}

			earlier[k] = append(earlier[k], c)
			if !yield(c) {
				return
			}
		}
	}
}

// HostCandidate returns the candidate of a value that is known to be a host.
func HostCandidate(host string) Candidate {
	r := Reference{Address: Parse(host), Setting: Setting{Name: "host"}}
	return r.Candidate()
}

// repeats reports whether an earlier candidate with the same host leads wherever c does.
func (c Candidate) repeats(earlier Candidate) bool {
	saysNoMore := (earlier.external || !c.external) && (earlier.definite || !c.definite)
	return c.Port == earlier.Port && c.need >= earlier.need && (earlier.inbound == "" || c.inbound == earlier.inbound) && saysNoMore
}

// Candidate returns the part of the reference that [Resolve] needs.
func (r *Reference) Candidate() Candidate {
	c := Candidate{Host: strings.Clone(r.Host), Port: r.Port, Place: r.Setting.Place, List: r.mention.list}
	c.need = max(r.mention.need, r.need())
	if m := inboundName().FindStringSubmatch(r.Setting.Name); m != nil {
		c.inbound = strings.Clone(strings.ToLower(m[1]))
	}

	c.public = !r.Setting.Secret() && !r.isConfined()
	isAddress := r.Scheme != "" || r.Database != "" || r.isNamed() || mayNameService(r.Setting.Name)
	c.external = c.public && isAddress && isExternal(r.Host) && r.suggestsAddress(true)
	c.definite = c.public && c.inbound == "" && c.need < needsPort && !isExternal(r.Host) && r.isDefinite()
	c.publicPort = c.public && !r.mention.portGuessed
	return c
}

// isDefinite reports whether a reference is an address even if no Service has its name. A single word needs more evidence for that
// than for naming a Service, because it may be a mode, a bucket or the name of a driver.
func (r *Reference) isDefinite() bool {
	if r.mention.uncertain || r.isDoubtful() || !wholeHost().MatchString(r.Host) {
		return false
	}

	name := r.Setting.Name
	switch {
	case qualifiedLabels(strings.Split(r.Host, ".")) != nil:
		return true
	case r.Scheme != "":
		return r.Port != 0 || TechnologyNamed(r.Scheme) != nil || slices.Contains(networkSchemes, r.Scheme)
	case r.Database != "", r.mention.portGuessed:
		return true
	case r.Port != 0:
		return r.isNamed() || mayNameService(name) || TechnologyOnPort(r.Port) != nil
	}
	return holdsOnlyHosts(name) && !slices.Contains(keywords, r.Host)
}

// Typed returns the host and the port of an address as the settings have them, or "" if they must not be shown as an address. confirmed
// says whether the reader may know that the host names a Service. Without it, the result depends on nothing but the settings.
func (c Candidate) Typed(confirmed bool) (host string, port int) {
	switch {
	case !c.public, !c.definite && !confirmed:
		return "", 0
	case !c.publicPort:
		return c.Host, 0
	}
	return c.Host, c.Port
}

// need weighs the name and the value of the setting. A value that names a Service needs little further evidence.
func (r *Reference) need() need {
	s := r.Setting
	switch {
	case r.Scheme != "", r.Database != "", r.mention.portGuessed, r.isNamed() && !r.isDoubtful():
		return needsNothing
	case r.Port != 0 && r.isDoubtful():
		return needsPort
	case r.Port != 0:
		return needsOpenPort // A number that is no port of the Service is more likely the tag of an image.
	case r.isNamed(), s.Embedded, strings.ContainsAny(r.Host, ".:"), mayNameService(s.Name):
		return needsNothing
	}
	return needsImpossible
}

// Means reports whether the candidate is an address of the Service that its host names.
func (c Candidate) Means(s *corev1.Service) bool {
	// A word of the Service's own name proves nothing.
	if c.inbound != "" && !slices.Contains(Words(s.Name), c.inbound) {
		return false
	}

	switch c.need {
	case needsOpenPort:
		return hasPort(s, c.Port) || len(s.Spec.Ports) == 0 || isHeadless(s)
	case needsPort:
		return hasPort(s, c.Port)
	}
	return c.need == needsNothing
}

func hasPort(s *corev1.Service, port int) bool {
	return slices.ContainsFunc(s.Spec.Ports, func(p corev1.ServicePort) bool { return int(p.Port) == port })
}
