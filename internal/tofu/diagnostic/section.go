package diagnostic

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

// limitSections keeps only the last section that each hook has written for the report, and shortens its text to about size
// bytes.
func limitSections(sections []api.HookSection, size int) (out []api.HookSection) {
	for _, s := range sections {
		s.Text = clipForJSON(strings.TrimSpace(replaceControls(s.Text)), size)
		if s.Text != "" && hookName().MatchString(s.Hook) {
			out = append(slices.DeleteFunc(out, func(earlier api.HookSection) bool { return earlier.Hook == s.Hook }), s)
		}
	}
	return out
}
