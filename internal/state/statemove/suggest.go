package statemove

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// suggestedMax is the maximum number of moved entries in one suggestion.
const suggestedMax = 10

// A Suggestion tells a stack how to take resources from other stacks, instead of creating them again.
type Suggestion struct {
	Message string
	Sources []string // the sorted keys of the stacks that destroy the resources
}

// Suggest returns advice, by stack key, for each stack that seems to create the same objects that another stack of its
// environment destroys (docs/reference/moves.md#undeclared-moves).
func Suggest(stacks []Turnover) map[string]Suggestion {
	matches := findMatches(stacks)
	advice := map[string]Suggestion{}
	for _, s := range stacks {
		var arrivals []match
		var sources, rivals []string
		for _, o := range s.created {
			for i, m := range matches[o] {
				sources = append(sources, m.from.in.Stack)
				if i == 0 {
					arrivals = append(arrivals, m)
				} else {
					rivals = append(rivals, m.from.in.Stack)
				}
			}
		}
		if len(arrivals) == 0 {
			continue
		}

		message := s.Stack + " creates resources that another stack destroys; to move them instead, " + suggestStep(s.Stack, arrivals)
		if len(rivals) > 0 {
			message += "; check the source first, because they could also come from " + strings.Join(listDistinct(rivals), " or ")
		}
		advice[s.Stack] = Suggestion{Message: message, Sources: listDistinct(sources)}
	}
	return advice
}

func listDistinct(keys []string) []string { return slices.Compact(slices.Sorted(slices.Values(keys))) }

func suggestStep(key string, arrivals []match) string {
	if slices.ContainsFunc(arrivals, match.needsImport) {
		return "use import and removed blocks, because a moved entry needs unencrypted states and the same provider source"
	}

	entries := listEntries(arrivals)
	step := describeEntries(key, entries[:min(len(entries), suggestedMax)])
	if more := len(entries) - suggestedMax; more > 0 {
		step += fmt.Sprintf(", and %d more; one entry can name a whole module", more)
	}
	for _, m := range arrivals {
		// [Resolution.CheckPlan] would refuse to move an object without an ID whose values also change.
		if !m.from.hasID && m.from.isEditedBy(m.to.profile) {
			return step + "; objects without an ID, such as " + m.to.shown + ", must move unchanged, so edit them in a later change"
		}
	}
	return step
}

func (m match) needsImport() bool {
	hasProviders := m.from.provider != "" && m.to.provider != ""
	return m.from.in.Encrypted || m.to.in.Encrypted || hasProviders && m.from.provider != m.to.provider
}

// listEntries returns the text of the moved entries for the matches. An entry names a whole resource only if all its instances
// leave one stack and arrive in one resource, with the same keys.
func listEntries(arrivals []match) (entries []string) {
	type route struct {
		source   string
		from, to Address
	}
	routeOf := func(m match) route { return route{m.from.in.Stack, m.from.resource(), m.to.resource()} }
	keepingKeys := map[route]int{}
	for _, m := range arrivals {
		if m.from.Key == m.to.Key {
			keepingKeys[routeOf(m)]++
		}
	}

	for _, m := range arrivals {
		from, to := m.from.shown, m.to.shown
		if keepingKeys[routeOf(m)] == m.from.instances && !m.from.leavesOthers {
			from, to = m.from.showResource(), m.to.showResource()
		}
		entries = append(entries, formatEntry(place{Side{Key: m.from.in.Stack}, from}, place{Side{Key: m.to.in.Stack}, to}))
	}

	listed := map[string]bool{}
	return slices.DeleteFunc(entries, func(entry string) bool {
		isRepeated := listed[entry]
		listed[entry] = true
		return isRepeated
	})
}

// SuggestRename returns the instruction for moving a whole former state to another stack. former is the key of the state's
// old stack, and key is the key of its new stack. The two keys are equal if only the state's address has changed.
func SuggestRename(former, key string) string {
	step := describeEntries(key, []string{formatEntry(place{Side: Side{Key: former}}, place{Side: Side{Key: key}})})
	if instance := instanceOf(key); instance != "" && instance != instanceOf(former) {
		step += ", under the instance " + instance + " if there are several"
	}
	return step
}

func describeEntries(key string, entries []string) string {
	dir, _, _ := strings.Cut(key, ":")
	return "add to " + path.Join(dir, ".assize.yaml") + ": moved: [" + strings.Join(entries, ", ") + "]"
}

var plainScalar = lazy.Regexp(`^[a-zA-Z_][\w./-]*$`)

func formatEntry(from, to place) string {
	quote := func(text string) string {
		if plainScalar().MatchString(text) {
			return text
		}
		return "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
	text := "{stack: " + quote(strings.TrimSuffix(from.Key, ":"+instanceOf(to.Key)))
	if from.address != "" {
		text += ", from: " + quote(from.address)
	}
	if to.address != from.address {
		text += ", to: " + quote(to.address)
	}
	return text + "}"
}
