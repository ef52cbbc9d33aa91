package check

import "strings"

// hasUnknownFile is UnknownFile, also for the results of older runners, which have only these words.
func (r Result) hasUnknownFile() bool {
	return !r.Located && (r.UnknownFile || strings.Contains(r.Message, " (the report's path fits several files)") ||
		strings.Contains(r.Message, " (the command changes its directory, so the report's path may start elsewhere)"))
}
