package forge

import "slices"

// PushPagesMax limits the pages of a forge's activity that are searched for the pushes to one branch.
const PushPagesMax = 20

// A Push is one update of a branch, as the forge has recorded it. Unlike a commit's author, its login is authenticated.
type Push struct {
	Login         string
	Before, After string // the branch's commit before and after the push
	Created       bool   // the push created the branch
}

// HasCreation reports whether a branch's pushes reach back to its creation.
func HasCreation(pushes []Push) bool {
	return slices.ContainsFunc(pushes, func(p Push) bool { return p.Created })
}

// TracePushes returns the users who have pushed to a branch since its creation, given its pushes, newest first. complete means that
// the pushes lead to head without a gap. A forge records a push with some delay, and may hide or combine others.
func TracePushes(pushes []Push, head string) (logins []string, complete bool) {
	for _, p := range pushes {
		if p.After != head {
			return logins, false
		}
		if !slices.Contains(logins, p.Login) {
			logins = append(logins, p.Login)
		}
		if p.Created {
			return logins, true
		}
		head = p.Before
	}
	return logins, false
}
