package servercmd

import "strings"

// isLegacyRunLock reports whether an error message from an older server is about a lock that a run holds. Older servers do not
// send the kind of a lock's holder. Their wording is released, so this text must never change.
func isLegacyRunLock(message string) bool {
	return strings.HasPrefix(message, "the stack is locked by Run ")
}
