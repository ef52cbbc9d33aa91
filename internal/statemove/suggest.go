package statemove

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/plan"
)

// suggestedMax is the number of entries in one suggestion.
const suggestedMax = 10

// Turnover lists the addresses that a stack's plan creates and destroys, without replacements.
type Turnover struct {
	Stack              string
	Created, Destroyed []string
	Remaining          []string          // the resources of Destroyed that keep other instances
	Providers          map[string]string // by resource type, if known
	Encrypted          bool              // its state is, so no entry can name it
}

// TurnoverOf returns the turnover of a plan, with masked addresses.
func TurnoverOf(key string, p *plan.Plan) Turnover {
	t := Turnover{Stack: key, Providers: map[string]string{}}
	changes := currentChanges(p)
	kept := map[Address]bool{}
	for _, c := range changes {
		if c.Action != plan.Delete {
			kept[addressOf(c).resource()] = true
		}
	}

	for _, address := range slices.Sorted(maps.Keys(changes)) {
		c := changes[address]
		t.Providers[c.Type] = c.Provider
		switch resource := addressOf(c).resource(); c.Action {
		case plan.Create:
			t.Created = append(t.Created, p.RedactAddress(address))
		case plan.Delete:
			t.Destroyed = append(t.Destroyed, p.RedactAddress(address))
			if kept[resource] {
				t.Remaining = append(t.Remaining, p.RedactAddress(resource.String()))
			}
		}
	}
	t.Remaining = slices.Compact(t.Remaining)
	return t
}

// A batch is the instances of one resource that a stack creates or destroys.
type batch struct {
	*Turnover
	resource Address
	keys     []any
}

func (t *Turnover) groupByResource(addresses []string) (batches []*batch) {
	byResource := map[Address]*batch{}
	for _, text := range addresses {
		a, valid := ParseAddress(text)
		if !valid {
			continue
		}
		b := byResource[a.resource()]
		if b == nil {
			b = &batch{Turnover: t, resource: a.resource()}
			byResource[b.resource], batches = b, append(batches, b)
		}
		b.keys = append(b.keys, a.Key)
	}
	return batches
}

// name is equal for the batches that may be one resource.
func (b *batch) name() string {
	return instanceOf(b.Stack) + " " + b.resource.Type + "." + b.resource.Name
}

func (b *batch) placeOf(key any) place {
	a := b.resource
	a.Key = key
	return place{Side{Key: b.Stack}, a.String()}
}

// A Suggestion tells a stack how to take resources from other stacks, instead of creating them again.
type Suggestion struct {
	Message string
	Sources []string // the stacks that destroy them, sorted
}

// Suggest returns advice, by key, for each stack that creates resources of the same type and name as
// one other stack destroys. The instances of a stack are only matched with those of the same name.
func Suggest(stacks []Turnover) map[string]Suggestion {
	destroyed := map[string][]*batch{}
	for _, s := range stacks {
		for _, b := range s.groupByResource(s.Destroyed) {
			destroyed[b.name()] = append(destroyed[b.name()], b)
		}
	}

	advice := map[string]Suggestion{}
	for _, s := range stacks {
		if step, sources := suggestStep(s, destroyed); step != "" {
			slices.Sort(sources)
			advice[s.Stack] = Suggestion{
				Message: s.Stack + " creates resources that another stack destroys; to move them instead, " + step,
				Sources: slices.Compact(sources),
			}
		}
	}
	return advice
}

func suggestStep(s Turnover, destroyed map[string][]*batch) (step string, sources []string) {
	var entries []string
	needsImport := false
	for _, to := range s.groupByResource(s.Created) {
		candidates := destroyed[to.name()]
		found := slices.DeleteFunc(slices.Clone(candidates), func(from *batch) bool {
			sameFolder := path.Dir(from.Stack) == path.Dir(s.Stack) // as in dev/app and dev/data
			return from.Stack == s.Stack || len(candidates) > 1 && (from.resource != to.resource || !sameFolder)
		})
		if len(found) != 1 {
			continue
		}
		from, kind := found[0], to.resource.Type
		matching := listEntries(from, to)
		if len(matching) == 0 {
			continue
		}
		if from.Encrypted || to.Encrypted || from.Providers[kind] != to.Providers[kind] {
			needsImport = true
		}
		entries = append(entries, matching...)
		sources = append(sources, from.Stack)
	}

	switch more := len(entries) - suggestedMax; {
	case len(entries) == 0:
		return "", nil
	case needsImport:
		return "use import and removed blocks, because a moved entry needs unencrypted states and the same provider source", sources
	case more > 0:
		return describeEntries(s.Stack, entries[:suggestedMax]) + fmt.Sprintf(", and %d more; one entry can name a whole module", more), sources
	}
	return describeEntries(s.Stack, entries), sources
}

// listEntries names a whole resource only if all its instances leave one stack and arrive in the other.
func listEntries(from, to *batch) (entries []string) {
	for _, key := range from.keys {
		if slices.Contains(to.keys, key) {
			entries = append(entries, formatEntry(from.placeOf(key), to.placeOf(key)))
		}
	}
	switch {
	case len(entries) == len(from.keys) && !slices.Contains(from.Remaining, from.resource.String()):
		return []string{formatEntry(from.placeOf(nil), to.placeOf(nil))}
	case len(from.keys) == 1 && len(to.keys) == 1:
		return []string{formatEntry(from.placeOf(from.keys[0]), to.placeOf(to.keys[0]))}
	}
	return entries
}

// SuggestRename returns the step that gives a stack the former state of a key, which may be its own.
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
