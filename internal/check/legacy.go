package check

import "strings"

// hasUnknownFile reports whether the result's file is unknown. Older runners do not set UnknownFile, and say so only in
// the message.
func (r Result) hasUnknownFile() bool {
	return !r.Located && (r.UnknownFile || strings.Contains(r.Message, " (the report's path fits several files)") ||
		strings.Contains(r.Message, " (the command changes its directory, so the report's path may start elsewhere)"))
}
