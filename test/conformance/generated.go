package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep"
	"github.com/radial-project/radial/internal/testenv/bicepgen"
	"github.com/radial-project/radial/internal/testenv/realbicep"
)

// generatedPrograms compares random programs. One agrees if both compilers write the same JSON or report the same
// error codes. A program that -name selects is reduced and printed if it differs.
func generatedPrograms(s *session, t *tally) error {
	if _, err := s.compiler(); err != nil {
		return err
	}
	for i := range uint64(s.programs) {
		name := fmt.Sprintf("#%d", s.seed+i)
		if !s.name.MatchString(name) {
			continue
		}
		program := bicepgen.Generate(s.seed + i)
		v, err := s.compareProgram(program)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		for _, note := range v.notes {
			t.notes[note]++
		}
		if v.difference != "" && s.name.String() != "" {
			v.difference += "\n" + program.Reduce(func(smaller bicepgen.Program) bool {
				w, err := s.compareProgram(smaller)
				return err == nil && w.difference != "" && w.codes == v.codes
			}).Text()
		}
		if !v.leftOut {
			t.record(name, v.difference)
		}
	}
	return nil
}

// verdict is the outcome of comparing one program.
type verdict struct {
	difference string
	// codes holds the error codes of both compilers.
	codes   [2]string
	notes   []string
	leftOut bool
}

func (s *session) compareProgram(program bicepgen.Program) (v verdict, err error) {
	want, err := s.real.BuildFiles(program.Files())
	if err != nil {
		return v, err
	}
	host := &bicep.MemoryHost{Files: program.Files()}
	host.Settings.Analyzers.Core.Enabled = new(false)
	got := compile(host, "main.bicep")
	v.codes = [2]string{errorCodes(got.findings), errorCodes(want.Diagnostics)}
	switch {
	case got.panicked:
		return v, fmt.Errorf("the compiler panicked: %s", got.failure)
	case want.Crash != "":
		v.leftOut, v.notes = true, []string{"left out, the real compiler crashes"}
	case v.codes[0] != v.codes[1]:
		v.difference = fmt.Sprintf("got errors [%s], want [%s]", v.codes[0], v.codes[1])
		all := s.match(got.findings, want.Diagnostics)
		if i := slices.IndexFunc(all, func(m matched) bool {
			return isError(m.finding) && strings.Contains(v.codes[0], m.Code) != strings.Contains(v.codes[1], m.Code)
		}); i >= 0 {
			v.difference = all[i].describe(strings.Split(program.Text(), "\n"))
		}
	case want.Template == nil:
		v.notes = []string{"refused with the same error codes"}
	default:
		var changes []string
		if v.difference, changes = realbicep.DifferenceFromOlder(got.output, want.Template); v.difference != "" {
			break
		}
		for _, change := range changes {
			v.notes = append(v.notes, "equal but for a later change in Bicep: "+change)
		}
		if changes == nil {
			v.notes = []string{"equal as they are"}
		}
	}
	return v, nil
}

// errorCodes returns the distinct codes of the errors, sorted and separated by spaces.
func errorCodes(findings []finding) string {
	var codes []string
	for _, f := range findings {
		if isError(f) {
			codes = append(codes, f.Code)
		}
	}
	slices.Sort(codes)
	return strings.Join(slices.Compact(codes), " ")
}
