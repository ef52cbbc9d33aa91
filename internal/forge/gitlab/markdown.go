package gitlab

import (
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// WithoutQuickActions indents the lines that GitLab would execute, such as /merge. It removes carriage returns first.
func WithoutQuickActions(text string) string {
	return strings.ReplaceAll("\n"+strings.ReplaceAll(text, "\r", ""), "\n/", "\n /")[1:]
}

var referenceOrBackticks = lazy.Regexp("`+|[\\s(]#\\d+\\b")

// convertText adapts Markdown for GitLab. It disables quick actions, and rewrites a pull request reference such as #4
// to !4, since #4 is an issue in GitLab. It leaves references in code spans and blocks alone, because all user-supplied
// text is in those.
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
