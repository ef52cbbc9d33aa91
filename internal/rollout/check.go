package rollout

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/stack"
)

// StackFacts describe one stack to [Check], whether or not it belongs to the rollout.
type StackFacts struct {
	Key       string
	DependsOn []string // the keys of the direct dependencies

	// Applies is true if the apply being checked would run the stack's plan, or make one.
	Applies bool
	Named   bool        // the request names the stack by its key, and not by a pattern or by default
	Changes api.Summary // the changes of the stack's plan

	StateSharers []string // the other stacks that use the same state
	SharesWith   []string // the setting shares_with
	LostState    string   // the ID of a former state whose objects the stack would leave behind; see [StateChange.LostState]

	// The following fields name each cloud object by a key that is the same in every stack.
	Destroys  map[string]string // the objects that its plan destroys or replaces, with their addresses
	Keeps     []string          // the objects that the stack's plan imports or keeps; if it has no plan, the objects in its state
	MayImport []Import          // the import blocks of a stack that belongs to the rollout and has no plan
	Names     []inventory.Name  // the objects, identified only by a plain name, that the stack's plan in this rollout imports or destroys

	// FailedPreview lists the upstream stacks against whose planned outputs this stack has no acceptable preview.
	FailedPreview []string

	// MayMoveTo lists the stacks that seem to recreate objects which this stack destroys. It is empty if a pull
	// request's review has already shown the suspected move.
	MayMoveTo []string

	AwaitedReaders []string // the stacks that used to read this stack, and must be applied first; see [CutoverFacts.AwaitedReaders]
	Included       bool     // the apply selects the stack, whether or not it has a plan

	DestroysAll      bool
	IgnoreDependents bool
	Empty            bool // the stack's state is known to hold nothing
	// The stack's plan is outdated. In a destroy, Unready is also set if the plan is missing or the gate would refuse
	// it.
	Unready bool

	UnreadableSettings []string // the repository's invalid settings files

	MoveFacts
}

// An Import is an import block that no plan has resolved.
type Import struct {
	Type   string `json:"type"`
	Object string `json:"object,omitempty"` // the object's key; "" if the import's ID identifies no single object, so that any object of the type counts
}

// Check returns the reasons against starting or continuing an apply, by stack
// (docs/reference/rollouts.md#the-rollout-check). It must be called after planning, and again before the first change.
// If the facts mention a stack that has no entry in stacks, that stack counts as in use and unchanged.
func Check(stacks []StackFacts) []Violation {
	c := checker{stacks: stacks, byKey: make(map[string]int, len(stacks))}
	for i := range stacks {
		c.byKey[stacks[i].Key] = i
	}

	violations := slices.Concat(c.checkStates(), c.checkLostStates(), c.checkObjects(), c.checkReaders(), c.checkDependents(), c.checkReadiness(),
		c.checkFormerReaders(), c.checkMoves(), c.checkSuspectedMoves(), c.checkSettings())
	for i, v := range violations {
		violations[i].Others = sortedSet(v.Others)
		violations[i].Addresses = sortedSet(v.Addresses)
	}
	slices.SortStableFunc(violations, func(a, b Violation) int { return cmp.Compare(a.Stack, b.Stack) })
	return violations
}

type checker struct {
	stacks []StackFacts
	byKey  map[string]int
}

// find returns the facts about the stack with the given key, or the zero value if the stack is unknown.
func (c checker) find(key string) StackFacts {
	if i, known := c.byKey[key]; known {
		return c.stacks[i]
	}
	return StackFacts{}
}

func sortedSet(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// AltersObjects reports whether a plan updates, replaces, destroys, moves or forgets an existing object.
func AltersObjects(s api.Summary) bool { return s.Update+s.Replace+s.Destroy+s.Move+s.Forget > 0 }

func (s StackFacts) writesState() bool {
	return s.Applies && (AltersObjects(s.Changes) || s.Changes.Create+s.Changes.Import > 0)
}

func (s StackFacts) sharesWith(other string) bool {
	return slices.ContainsFunc(s.SharesWith, func(entry string) bool { return stack.Selects(entry, other) })
}

// checkStates refuses a plan that alters objects in a shared state. It also refuses two plans that
// only add to one state: the first apply makes the second stale.
func (c checker) checkStates() (violations []Violation) {
	for _, s := range c.stacks {
		if !s.writesState() {
			continue
		}

		var others []string
		for _, other := range s.StateSharers {
			if (AltersObjects(s.Changes) || c.find(other).writesState()) && !s.sharesWith(other) {
				others = append(others, other)
			}
		}
		if len(others) > 0 {
			violations = append(violations, Violation{Code: SharedState, Stack: s.Key, Others: others})
		}
	}
	return violations
}

// findKeepers returns, by destroyed object, the stacks that keep or import that object. It also returns, by resource
// type, the stacks that may import any object of that type.
func (c checker) findKeepers() (byObject, byType map[string][]string) {
	byObject = map[string][]string{}
	byType = map[string][]string{}
	for _, s := range c.stacks {
		for object := range s.Destroys {
			byObject[object] = nil
		}
	}

	for _, s := range c.stacks {
		for _, object := range s.Keeps {
			if known, destroyed := byObject[object]; destroyed {
				byObject[object] = append(known, s.Key)
			}
		}
		for _, i := range s.MayImport {
			if i.Object == "" {
				byType[i.Type] = append(byType[i.Type], s.Key)
			} else {
				byObject[i.Object] = append(byObject[i.Object], s.Key)
			}
		}
	}
	return byObject, byType
}

func (c checker) checkObjects() (violations []Violation) {
	byObject, byType := c.findKeepers()
	for _, s := range c.stacks {
		if !s.Applies {
			continue
		}

		v := Violation{Code: SharedObject, Stack: s.Key}
		for object, address := range s.Destroys {
			keepers := byObject[object]
			if len(byType) > 0 {
				_, kind := parseAddress(address)
				keepers = slices.Concat(keepers, byType[kind])
			}

			for _, other := range keepers {
				if s.mustSpare(other) {
					v.Others = append(v.Others, other)
					v.Addresses = append(v.Addresses, address)
				}
			}
		}
		c.addNameImporters(s, &v)
		if len(v.Others) > 0 {
			violations = append(violations, v)
		}
	}
	return violations
}

// addNameImporters adds to v the stacks that import an object with the same type and ID as an object that s destroys.
func (c checker) addNameImporters(s StackFacts, v *Violation) {
	for _, destroyed := range s.Names {
		for i := range c.stacks {
			other := &c.stacks[i]
			if slices.ContainsFunc(other.Names, destroyed.MayDestroy) && s.mustSpare(other.Key) {
				v.Others = append(v.Others, other.Key)
				v.Addresses = append(v.Addresses, destroyed.Address)
			}
		}
	}
}

// mustSpare reports whether destroying an object of the other stack is a [SharedObject] violation for s. It is not if
// shares_with allows the sharing, or if the stacks share a state, which is reported as a violation of its own.
func (s StackFacts) mustSpare(other string) bool {
	return other != s.Key && !s.sharesWith(other) && !slices.Contains(s.StateSharers, other)
}

func (c checker) checkReaders() (violations []Violation) {
	readers := map[string][]string{}
	for _, s := range c.stacks {
		for _, upstream := range s.FailedPreview {
			readers[upstream] = append(readers[upstream], s.Key)
		}
	}

	for _, s := range c.stacks {
		if s.Applies && !s.Named && len(readers[s.Key]) > 0 {
			violations = append(violations, Violation{Code: BrokenReader, Stack: s.Key, Others: readers[s.Key]})
		}
	}
	return violations
}

// checkSuspectedMoves refuses a plan that destroys resources which may be moving to another stack, unless the apply
// names the plan's stack. A warning alone would not stop a script that plans and applies.
func (c checker) checkSuspectedMoves() (violations []Violation) {
	for _, s := range c.stacks {
		destroysUnasked := s.Applies && !s.Named && s.Changes.Destroy > 0
		if destroysUnasked && len(s.MayMoveTo) > 0 {
			violations = append(violations, Violation{Code: UndeclaredMove, Stack: s.Key, Others: s.MayMoveTo})
		}
	}
	return violations
}

// checkDependents refuses to destroy a stack that still has dependents. Checking the direct dependents is enough: each
// of them either causes a refusal, is destroyed and so checked in turn, or is empty and so of no use to its own
// dependents.
func (c checker) checkDependents() (violations []Violation) {
	remaining := map[string][]string{}
	for _, s := range c.stacks {
		if s.Empty || (s.Applies && s.DestroysAll) {
			continue
		}
		for _, dependency := range s.DependsOn {
			remaining[dependency] = append(remaining[dependency], s.Key)
		}
	}

	for _, s := range c.stacks {
		destroyed := s.Applies && s.DestroysAll
		if destroyed && !s.IgnoreDependents && len(remaining[s.Key]) > 0 {
			violations = append(violations, Violation{Code: RemainingDependent, Stack: s.Key, Others: remaining[s.Key]})
		}
	}
	return violations
}

func (c checker) checkReadiness() (violations []Violation) {
	code := OutdatedPlan
	if slices.ContainsFunc(c.stacks, func(s StackFacts) bool { return s.Applies && s.DestroysAll }) {
		code = UnreadyDestroy
	}
	for _, s := range c.stacks {
		if s.Applies && s.Unready {
			violations = append(violations, Violation{Code: code, Stack: s.Key})
		}
	}
	return violations
}
