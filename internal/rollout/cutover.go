package rollout

import (
	"fmt"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/stack"
)

// CutoverFacts describe the dependencies that a change removes. Such a dependency must not lose anything
// while its former reader still uses it (docs/reference/rollouts.md#removed-dependencies).
type CutoverFacts struct {
	FormerDependencies map[string][]string // the removed dependencies, by the key of the stack that used to read them

	HasLeft   func(reader string) bool // the change that removes the dependency has been applied to the stack that used to read it
	HasLosses func(key string) bool    // the stack's pending plan destroys an object or removes an output
	// Predecessors returns the stacks that must be applied directly before a stack, for reasons other than a removed
	// dependency.
	Predecessors func(key string) []string
}

// AwaitedReaders maps each stack whose plan destroys objects or removes outputs to the sorted stacks that used to read
// it and must be applied before it. A reader that itself waits for the stack is left out, so the result never closes a
// cycle.
func (f CutoverFacts) AwaitedReaders() map[string][]string {
	awaited := map[string][]string{}
	for _, reader := range slices.Sorted(maps.Keys(f.FormerDependencies)) {
		if f.HasLeft(reader) {
			continue
		}
		for _, key := range sortedSet(f.FormerDependencies[reader]) {
			if f.HasLosses(key) && !f.waitsFor(reader, key, awaited) {
				awaited[key] = append(awaited[key], reader)
			}
		}
	}
	return awaited
}

func (f CutoverFacts) waitsFor(later, earlier string, awaited map[string][]string) bool {
	seen := map[string]bool{}
	for queue := []string{later}; len(queue) > 0; queue = queue[1:] {
		if key := queue[0]; !seen[key] {
			seen[key] = true
			queue = append(append(queue, f.Predecessors(key)...), awaited[key]...)
		}
	}
	return seen[earlier]
}

// DescribeCutover explains why a stack that destroys objects or removes outputs is applied only after the stacks that
// used to read it. subject is the text that names the stack.
func DescribeCutover(subject string, readers []string) string {
	return fmt.Sprintf("%s destroys objects or removes outputs, so it is applied only after %s, which depended on it", subject, stack.Abbreviate(readers, NamesMax))
}

// CountRemovedOutputs counts the outputs that a plan removes.
func CountRemovedOutputs(p *plan.Plan) (n int) {
	for _, o := range p.Outputs {
		if o.Action == plan.Delete {
			n++
		}
	}
	return n
}

// checkFormerReaders refuses to apply a stack if a stack that used to read its outputs must be applied first, but is
// not part of the apply.
func (c checker) checkFormerReaders() (violations []Violation) {
	for _, s := range c.stacks {
		absent := slices.DeleteFunc(slices.Clone(s.AwaitedReaders), func(key string) bool { return c.find(key).Included })
		if s.Applies && len(absent) > 0 {
			violations = append(violations, Violation{Code: FormerReader, Stack: s.Key, Others: absent})
		}
	}
	return violations
}
