package forge

import "context"

// Access is what a member of a repository may do with its code.
type Access int

// The levels of access. Being able to read a public or internal repository is not membership, so it is NoAccess.
const (
	NoAccess Access = iota
	ReadAccess
	WriteAccess
)

// Members is the part of a [Client] that looks up a repository's members.
type Members interface {
	// MemberAccess returns the access of the account with that ID and login. It is NoAccess if another account now has the login.
	MemberAccess(ctx context.Context, id int64, login string) (Access, error)
}
