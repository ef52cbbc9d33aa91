package v1

import (
	"encoding/csv"
	"strings"
)

// A StackSelection selects the stacks of an organisation that match all of its fields. The zero value
// selects every stack (docs/reference/selection.md).
type StackSelection struct {
	Project string   `json:"project,omitempty" doc:"id of a project"`
	Tags    []string `json:"tags,omitempty" doc:"KEY or KEY=VALUE, of the stack or its project; at most 25"`
	Pattern string   `json:"pattern,omitempty" doc:"glob for the stack's name or its key in a repository"`

	Environment string `json:"environment,omitempty" doc:"name of the stack's environment"`
}

// IsZero reports whether the selection has no condition.
func (s StackSelection) IsZero() bool {
	return s.Project == "" && len(s.Tags) == 0 && s.Pattern == "" && s.Environment == ""
}

// A StackFilter is a [StackSelection] in the query of a request.
type StackFilter struct {
	Project string `query:"project" json:"-" doc:"id of a project"`
	Tags    string `query:"tags" json:"-" max:"10240" doc:"comma-separated KEY or KEY=VALUE, which must all match; quote a tag as in CSV"`
	Pattern string `query:"pattern" json:"-" doc:"glob for the stack's name or its key in a repository"`

	Environment string `query:"environment" json:"-" doc:"name of the stack's environment"`
}

// Filter returns the selection for a query.
func (s StackSelection) Filter() StackFilter {
	var tags strings.Builder
	_ = csv.NewWriter(&tags).WriteAll([][]string{s.Tags}) // a Builder cannot fail
	return StackFilter{Project: s.Project, Tags: strings.TrimSuffix(tags.String(), "\n"), Pattern: s.Pattern, Environment: s.Environment}
}

// Selection is the inverse of [StackSelection.Filter]. ok is false if the tags are not one line of CSV.
func (f StackFilter) Selection() (s StackSelection, ok bool) {
	s = StackSelection{Project: f.Project, Pattern: f.Pattern, Environment: f.Environment}
	if f.Tags == "" {
		return s, true
	}
	lines, err := csv.NewReader(strings.NewReader(f.Tags)).ReadAll()
	if err != nil || len(lines) != 1 {
		return s, false
	}
	s.Tags = lines[0]
	return s, true
}
