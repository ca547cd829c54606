package record

// Matcher finds the newest record that lists a claim, and the records whose StatefulSets are in a namespace.
type Matcher struct {
	ByClaim     map[string]*Record
	byNamespace map[NamespaceID][]*Record
}

// NewMatcher indexes some records.
func NewMatcher(records map[string]*Record) Matcher {
	m := Matcher{make(map[string]*Record, len(records)), map[NamespaceID][]*Record{}}
	for _, r := range records {
		for _, c := range r.Claims {
			if other := m.ByClaim[c.UID]; other == nil || r.Written.After(other.Written) {
				m.ByClaim[c.UID] = r
			}
		}
		for _, s := range r.Sets {
			m.byNamespace[s.NamespaceID] = append(m.byNamespace[s.NamespaceID], r)
		}
	}
	return m
}

// Candidate returns the record that may cover the claim with a UID, or nil.
func (m Matcher) Candidate(uid string, at Ref) (newest *Record) {
	if r := m.ByClaim[uid]; r != nil {
		return r
	}
	for _, r := range m.byNamespace[at.NamespaceID] {
		if (newest == nil || r.Written.After(newest.Written)) && r.SetOf(at) != nil {
			newest = r
		}
	}
	return newest
}
