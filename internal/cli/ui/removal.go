package ui

import "fmt"

// maxUsers limits the users that [Terminal.ConfirmRemoval] names.
const maxUsers = 20

// InUse describes something that a command is about to remove, and what still uses it.
type InUse struct {
	// What names it, as in "recipe default of Radius.Data/redisCaches".
	What string
	// Users has a line for each user.
	Users []string
	// Consequence is a sentence that says what will happen to the users.
	Consequence string
}

// WarnOfUsers names the users of something that is about to be removed. It is for a command that asks its own question.
func (term *Terminal) WarnOfUsers(u InUse) {
	if len(u.Users) == 0 {
		return
	}

	term.PrintLine("Warning: " + u.What + " is used by:")
	for _, user := range u.Users[:min(len(u.Users), maxUsers)] {
		term.PrintLine("  " + OneLine(user))
	}
	if more := len(u.Users) - maxUsers; more > 0 {
		term.PrintLine(fmt.Sprintf("  and %d more", more))
	}
	term.PrintLine(u.Consequence)
}

// ConfirmRemoval names the users of something that is about to be removed. If there are any, it asks at a terminal, unless yes is set.
// A script only gets the warning.
func (term *Terminal) ConfirmRemoval(yes bool, u InUse) error {
	term.WarnOfUsers(u)
	return term.Confirm(yes || len(u.Users) == 0 || !term.Interactive, "Remove "+u.What+"?")
}
