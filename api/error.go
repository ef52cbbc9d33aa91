// Package api defines the public data formats: the plan document, findings, verdicts,
// warrants and error codes. It contains only types and their validation, and imports
// only the standard library.
package api

// A Code classifies an error. There are twelve; every table that translates them (exit codes, HTTP
// statuses) has a row for each.
type Code string

const (
	Invalid         Code = "invalid"         // the input is malformed; sending it again will not help
	Unauthenticated Code = "unauthenticated" // the caller is not identified
	Forbidden       Code = "forbidden"       // the principal lacks permission
	NotFound        Code = "not_found"
	Conflict        Code = "conflict" // the resource's state does not allow this
	Refused         Code = "refused"  // the gate refused
	Locked          Code = "locked"   // another holder has the lock
	Stale           Code = "stale"    // an input changed after it was evaluated
	TooLarge        Code = "too_large"
	Limited         Code = "limited" // too many at once, or too long
	Unavailable     Code = "unavailable"
	Internal        Code = "internal" // unknown; closes the gate
)

// Codes lists every code, in the order of the documentation.
func Codes() []Code {
	return []Code{Invalid, Unauthenticated, Forbidden, NotFound, Conflict, Refused,
		Locked, Stale, TooLarge, Limited, Unavailable, Internal}
}

// Status returns the HTTP status for the code, in every HTTP-based protocol. Clients retry only 429
// and 5xx. Unknown codes map to 500.
func (c Code) Status() int {
	switch c {
	case Invalid:
		return 422
	case Unauthenticated:
		return 401
	case Forbidden:
		return 403
	case NotFound:
		return 404
	case Conflict, Refused, Locked, Stale:
		return 409
	case TooLarge:
		return 413
	case Limited:
		return 429
	case Unavailable:
		return 503
	}
	return 500
}
