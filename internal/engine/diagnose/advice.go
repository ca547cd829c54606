package diagnose

import "github.com/radial-project/radial/api/arm"

// advice is a next step, with those of its commands that can be run as they are.
type advice struct {
	text     string
	commands []string
}

// suggest returns advice that ends with a command.
func suggest(introduction, command string) advice {
	return advice{text: introduction + command, commands: []string{command}}
}

// followedBy returns the advice with more text at its end.
func (a advice) followedBy(text string) advice { return advice{a.text + text, a.commands} }

// after returns the advice with more text at its beginning.
func (a advice) after(text string) advice { return advice{text + a.text, a.commands} }

// adviceOf returns the next step of a finding.
func adviceOf(f arm.Finding) advice {
	if f.Command == "" {
		return advice{text: f.NextStep}
	}
	return advice{f.NextStep, []string{f.Command}}
}
