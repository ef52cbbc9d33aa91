package postgres

import (
	"encoding/json"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The limits of a selection's texts, in characters. A tag's key and value together have up to 385.
const (
	selectedTagMax     = 400
	selectedPatternMax = 255
)

// A storedSelection is the argument of the database's function selected_stacks, and the selection of a stored pause.
type storedSelection struct {
	v1.PauseSelection
	Regexp string `json:"regexp,omitempty"` // of the pattern
}

// compileSelection validates a selection of an organisation's stacks.
func compileSelection(organisation string, s v1.StackSelection) (c storedSelection, err error) {
	s.Tags = slices.Compact(slices.Sorted(slices.Values(s.Tags)))
	c.Organisation, c.StackSelection = organisation, s
	if len(s.Tags) > tagsMax {
		return c, problem.New(api.Invalid, "invalid selection: it has %d tags, and the limit is %d", len(s.Tags), tagsMax).WithHint("remove some")
	}
	for _, tag := range s.Tags {
		if tag == "" || !isPrintable(tag, selectedTagMax) {
			return c, problem.New(api.Invalid, "invalid tag %.40q: must be 1 to %d printable characters", tag, selectedTagMax).WithHint("write KEY or KEY=VALUE")
		}
	}
	if !isPrintable(s.Environment, selectedPatternMax) {
		return c, problem.New(api.Invalid, "invalid environment %.40q: must be at most %d printable characters", s.Environment, selectedPatternMax).WithHint("shorten it")
	}
	if s.Pattern == "" {
		return c, nil
	}
	if !isPrintable(s.Pattern, selectedPatternMax) {
		return c, problem.New(api.Invalid, "invalid stack pattern %.40q: must be at most %d printable characters", s.Pattern, selectedPatternMax).WithHint("shorten it")
	}
	c.Regexp, err = stack.PatternRegexp(s.Pattern)
	return c, err
}

func isPrintable(text string, most int) bool {
	return utf8.ValidString(text) && utf8.RuneCountInString(text) <= most && !strings.ContainsFunc(text, unicode.IsControl)
}

// encodeSelection returns the argument @selection of a list. It is nil for a selection of all stacks, which disables the filter.
func encodeSelection(organisation string, s v1.StackSelection) ([]byte, error) {
	c, err := compileSelection(organisation, s)
	if err != nil || s.IsZero() {
		return nil, err
	}
	return json.Marshal(c)
}
