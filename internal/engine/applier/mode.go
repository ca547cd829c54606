package applier

// Mode says what a run does in place of each write and each deletion. The zero value changes nothing.
type Mode int

const (
	// WhatIf dry-runs each resource, and treats what only a real write returns as unknown. The changes have redacted values.
	WhatIf Mode = iota
	// Survey finds out which resources are declared, and who has them now. It is a what-if that reads each resource in place of a
	// dry run, so it succeeds although they have other owners.
	Survey
	// Estimate takes each dry run for the result of the real write, as the previews of recipes do. The changes have paths in place
	// of values. With [Settings].Applied, the dry runs override the changes of other clients.
	Estimate
	// Validate only binds the items, with the dry runs that precede the first write.
	Validate
	// Write writes and deletes.
	Write
)

// Partial reports whether what only a real write returns is unknown in the mode.
func (m Mode) Partial() bool { return m == WhatIf || m == Survey }

// in returns the settings as they apply in a mode. A preview neither resumes nor stores nor reports anything.
func (s Settings) in(mode Mode) Settings {
	if mode == Write {
		return s
	}

	s.Preflight = mode == WhatIf || mode == Validate
	s.Park = false
	s.Run = ""
	s.Record = nil
	s.Progress = nil
	return s
}
