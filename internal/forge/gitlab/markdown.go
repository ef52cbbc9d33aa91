package gitlab

import (
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// WithoutQuickActions indents the lines that GitLab would execute, such as /merge. It ignores carriage returns.
func WithoutQuickActions(text string) string {
	return strings.ReplaceAll("\n"+strings.ReplaceAll(text, "\r", ""), "\n/", "\n /")[1:]
}

var referenceOrBackticks = lazy.Regexp("`+|[\\s(]#\\d+\\b")

// convertText also writes the pull request #4 as !4, since #4 is an issue. It spares code, which holds all of users' text.
func convertText(text string) string {
	var opened string // the backticks of the current span or block
	return referenceOrBackticks().ReplaceAllStringFunc(WithoutQuickActions(text), func(match string) string {
		switch {
		case match == opened:
			opened = ""
		case opened != "":
		case match[0] == '`':
			opened = match
		default:
			return strings.Replace(match, "#", "!", 1)
		}
		return match
	})
}
