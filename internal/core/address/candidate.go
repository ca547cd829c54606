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
// a password, so it must not be shown.
type Candidate struct {
	Host string
	Port int
	// Place says where the address is, as in "variable DB_HOST".
	Place string

	need need
	// inbound is the word of the setting's name that makes it an address of the workload or of its clients, such as "allowed".
	inbound string
	// external is true if the host counts although it names no Service, and publicPort if the port may be shown.
	external, publicPort bool
}

// Candidates yields the candidates in all settings of a workload.
func (w Workload) Candidates(read Reader) iter.Seq[Candidate] {
	return Candidates(w.Settings(read), unlimited)
}

// Candidates yields the candidates among the references of [Find], without those that add nothing to an earlier one. They share no
// memory with the values of the settings.
func Candidates(groups [][]Setting, afford Budget) iter.Seq[Candidate] {
	return func(yield func(Candidate) bool) {
		earlier := map[string][]Candidate{}
		for r := range find(groups, nil, afford) {
			c := r.Candidate()
			if c.Host == "" || (c.need == needsImpossible && !c.external) || slices.ContainsFunc(earlier[c.Host], c.repeats) {
				continue
			}

			earlier[c.Host] = append(earlier[c.Host], c)
			if !yield(c) {
				return
			}
		}
	}
}

// repeats reports whether an earlier candidate with the same host leads wherever c does.
func (c Candidate) repeats(earlier Candidate) bool {
	return c.Port == earlier.Port && c.need >= earlier.need && (earlier.inbound == "" || c.inbound == earlier.inbound) &&
		(earlier.external || !c.external)
}

// Candidate returns the part of the reference that [Resolve] needs.
func (r *Reference) Candidate() Candidate {
	c := Candidate{Host: strings.Clone(r.Host), Port: r.Port, Place: r.Setting.Place, need: max(r.mention.need, r.need())}
	if m := inboundName().FindStringSubmatch(r.Setting.Name); m != nil {
		c.inbound = strings.Clone(strings.ToLower(m[1]))
	}

	public := !r.Setting.Secret() && !r.isConfined()
	isAddress := r.Scheme != "" || r.Database != "" || r.isNamed() || mayNameService(r.Setting.Name)
	c.external = public && isAddress && isExternal(r.Host) && r.MayBeServer(true)
	c.publicPort = public && !r.mention.portGuessed
	return c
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
