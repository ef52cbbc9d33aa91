package servercmd

import "strings"

// isLegacyRunLock reports whether the error of an older server, which does not send the kind of a
// lock's holder, is about a run's lock. The wording is that of those releases, so it never changes.
func isLegacyRunLock(message string) bool {
	return strings.HasPrefix(message, "the stack is locked by Run ")
}
