package specdir

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file gives a specification's @tag attributes their values (docs/reference/spec.md#tags).

// RestoreTags makes later compilations use the tags of a saved plan, unless the command line sets them. stored holds
// the plan's variables; if it is nil, as for an encrypted plan, the last compilation's tags are used.
func (s *Source) RestoreTags(stored rootmodule.Values) {
	if !s.work.Specified() {
		return
	}
	if stored == nil {
		s.ReuseTags()
		return
	}
	s.earlierTags = map[string]string{}
	for variable, value := range stored {
		if name, isTag := strings.CutPrefix(variable, spec.TagVariablePrefix); isTag {
			s.earlierTags[name], _ = new(rootmodule.Module).Text(variable, value)
		}
	}
}

// ReuseTags makes later compilations use the tags of the last one, unless the command line sets them. It is for
// commands that work on the state which the last plan used.
func (s *Source) ReuseTags() {
	if !s.work.Specified() || s.earlierTags != nil {
		return
	}
	// Without a readable configuration there are no earlier tags, and the compilation reports any that it needs.
	f, err := disk.OpenRegular(filepath.Join(s.work.ToolDir(), workdir.ConfigName))
	if err != nil {
		return
	}
	defer f.Close()
	var config struct {
		Variable map[string]struct{ Default string }
	}
	if json.NewDecoder(io.LimitReader(f, spec.ConfigMax)).Decode(&config) != nil {
		return
	}

	s.earlierTags = map[string]string{}
	for variable, declared := range config.Variable {
		s.earlierTags[strings.TrimPrefix(variable, spec.TagVariablePrefix)] = declared.Default
	}
}

// resolveTags returns the values of the tags that the specification declares.
func (s *Source) resolveTags() map[string]string {
	tags := map[string]string{}
	maps.Copy(tags, s.earlierTags)
	for _, assignment := range s.options().Values("-var") {
		if name, value, isValid := strings.Cut(assignment, "="); isValid {
			tags[name] = value
		}
	}
	if len(tags) == 0 {
		return nil
	}
	declared := spec.DeclaredTags(s.work.Own())
	maps.DeleteFunc(tags, func(name, _ string) bool { return !slices.Contains(declared, name) })
	return tags
}

// checkTags refuses a --var of a new plan that sets no tag, for which the tool would ask for a variable block.
func (s *Source) checkTags() error {
	assignments := s.options().Values("-var")
	if len(assignments) == 0 || s.earlierTags != nil {
		return nil
	}
	declared := slices.Compact(slices.Sorted(slices.Values(spec.DeclaredTags(s.work.Own()))))
	for _, assignment := range assignments {
		name, _, _ := strings.Cut(assignment, "=")
		if !slices.Contains(declared, name) {
			return problem.New(api.Invalid, "--var sets %.100q, but no field of the specification has that @tag", name).
				WithHint("check its spelling; the tags are: %s", cmp.Or(strings.Join(declared, ", "), "none"))
		}
	}
	return nil
}
