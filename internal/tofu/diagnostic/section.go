package diagnostic

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

// limitSections keeps the last section of each hook, with at most size bytes of text.
func limitSections(sections []api.HookSection, size int) (out []api.HookSection) {
	for _, s := range sections {
		s.Text = clipForJSON(strings.TrimSpace(replaceControls(s.Text)), size)
		if s.Text != "" && hookName().MatchString(s.Hook) {
			out = append(slices.DeleteFunc(out, func(earlier api.HookSection) bool { return earlier.Hook == s.Hook }), s)
		}
	}
	return out
}
