package page

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

// DescribeCause says in a few plain words what a change inherits. It returns "" for a change that inherits nothing, and for nil.
func DescribeCause(c *api.Cause) string {
	switch {
	case c == nil:
		return ""
	case c.IsInherited():
		return "inherited: " + describeOrigins(c.Edits)
	case len(c.Edits) > 0:
		return "partly inherited: " + describeOrigins(c.Edits)
	case c.Source != "":
		return "perhaps inherited: " + c.Origin.Describe()
	}
	return ""
}

func describeOrigins(edits []api.InheritedEdit) string {
	var texts []string
	for _, e := range edits {
		if text := e.Origin.Describe(); !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, "; ")
}

// DescribeCauseCounts returns the end of a line of totals, such as " (1 own, 2 inherited)". It is "" if nothing is inherited.
func DescribeCauseCounts(c *api.CauseCounts) string {
	if c == nil || c.Inherited == 0 {
		return ""
	}
	var parts []string
	if c.Own > 0 || c.Unknown == 0 {
		parts = append(parts, fmt.Sprintf("%d own", c.Own))
	}
	parts = append(parts, fmt.Sprintf("%d inherited", c.Inherited))
	if c.Unknown > 0 {
		parts = append(parts, fmt.Sprintf("%d other", c.Unknown))
	}
	return " (" + strings.Join(parts, ", ") + ")"
}

// AddCauses counts the causes of the changes of one stack. c may be nil.
func (t *Totals) AddCauses(c *api.CauseCounts) {
	if c != nil {
		t.causes.Own += c.Own
		t.causes.Inherited += c.Inherited
		t.causes.Unknown += c.Unknown
	}
}
