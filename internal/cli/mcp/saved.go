package mcp

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file finds the saved plan that a call means, and records which plans the assistant was shown
// (docs/reference/mcp.md#which-plan-is-applied).

// A Saved names a saved plan of the assistant or of a person.
type Saved struct {
	Plan
	Owner string `json:"owner,omitempty" jsonschema:"assistant for your own plan, or person for the plan that a person has saved with assize plan. Omit it unless both exist"`
}

// The values of [Saved.Owner].
const (
	assistantName = "assistant"
	personName    = "person"
)

func (in Saved) validate() error {
	if in.Owner != "" && in.Owner != assistantName && in.Owner != personName {
		return problem.New(api.Invalid, "invalid owner %.40q: must be assistant or person", in.Owner).WithHint("omit it for the default")
	}
	if in.Owner == personName && in.Name != "" {
		return problem.New(api.Invalid, "a person's plan has no name").WithHint("omit name or owner")
	}
	return in.Plan.validate()
}

// A location is the place of a saved plan.
type location struct {
	key     string // the stack's key
	dir     string // the stack's directory
	file    string // relative to dir, unless the private directory was relocated
	warrant string
	owner   stack.PlanOwner

	findDigest func(file string) string
}

func (at location) ownerName() string {
	if at.owner == stack.Person {
		return personName
	}
	return assistantName
}

// checkExists returns an error if the plan was not saved.
func (at location) checkExists() error {
	if _, err := os.Lstat(at.warrant); err != nil {
		return problem.New(api.NotFound, "saved plan not found").
			WithHint("call the plan tool first; the preview of a dependent stack is in the result of plan_rollout, and apply_status has the result of an earlier apply")
	}
	return nil
}

// locatePlan returns a saved plan's location, which is always in its stack's private directory.
func (s *server) locatePlan(in Plan, owner stack.PlanOwner) (location, error) {
	found, err := s.options.FindStack(in.Stack, owner)
	if err != nil {
		return location{}, err
	}
	at := location{key: found.Key, dir: found.Dir, file: found.PlanFile, warrant: found.WarrantFile, owner: owner, findDigest: found.FindDigest}
	if in.Name != "" {
		at.file = filepath.Join(found.PrivateDir, in.Name+".saved")
		at.warrant = at.file + ".warrant.json"
	}
	at.file = strings.TrimPrefix(at.file, found.Dir+string(filepath.Separator))
	return at, nil
}

// A preference chooses between the assistant's and the person's plan of one stack, either of which may be missing.
type preference func(own, persons location) location

// choosePlan returns the location of the plan that a call names. If the call names no owner, prefer decides.
func (s *server) choosePlan(in Saved, prefer preference) (location, error) {
	own, err := s.locatePlan(in.Plan, stack.Assistant)
	if err != nil {
		return own, err
	}
	if in.Name != "" || in.Owner == assistantName {
		return own, nil
	}
	persons, err := s.locatePlan(in.Plan, stack.Person)
	if err != nil {
		return persons, err
	}
	if in.Owner == personName {
		return persons, nil
	}
	return prefer(own, persons), nil
}

// preferNewer is the [preference] for the plan that was saved last.
func preferNewer(own, persons location) location {
	theirs, err := os.Lstat(persons.warrant)
	if err != nil {
		return own
	}
	if mine, err := os.Lstat(own.warrant); err == nil && !theirs.ModTime().After(mine.ModTime()) {
		return own
	}
	return persons
}

// preferReviewed returns the [preference] for the plan with the given digest or, if that is "", for the plan that the
// assistant has last made or seen. Without such a plan, it prefers the assistant's own, if that exists.
func (s *server) preferReviewed(digest string) preference {
	return func(own, persons location) location {
		switch {
		case digest != "" && persons.findDigest("") == digest:
			return persons
		case digest == "" && s.hasReviewed(persons):
			return persons
		case own.checkExists() != nil:
			return persons
		}
		return own
	}
}

// hasReviewed reports whether the plan that the assistant has last made or seen of a stack has this location.
func (s *server) hasReviewed(at location) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	owner, reviewed := s.reviewed[at.key]
	return reviewed && owner == at.owner
}

// noteReviewed records whose default plan of a stack the assistant has last made or seen.
func (s *server) noteReviewed(in Plan, at location) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if in.Name == "" {
		s.reviewed[at.key] = at.owner
	}
}

// noteShown records that the assistant gets the output of these plans, and so may apply them.
func (s *server) noteShown(plans []shownPlan) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range plans {
		s.shown[p.Digest] = true
	}
}

func (s *server) listShown() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.shown))
}
