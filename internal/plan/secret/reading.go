package secret

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/planjson"
)

// A Reading is a value that a stack has read from elsewhere: an output of another state, or a sensitive attribute of a
// data source. A plan has only the new readings, but the objects that it changes can hold the former ones.
type Reading struct {
	Name      string `json:"name"`
	Value     any    `json:"value"`
	Output    bool   `json:"output,omitempty"`    // the value is an output of another state
	Sensitive bool   `json:"sensitive,omitempty"` // false for an output whose declaration has to be looked up
	Passed    bool   `json:"passed,omitempty"`    // see [Declarations]
	Presumed  bool   `json:"presumed,omitempty"`  // see [Declarations]
	Received  bool   `json:"received,omitempty"`  // a variable gets the output, so no state records its earlier value
}

// Declarations has the names of the outputs that a stack's present and former dependencies declare as sensitive or not.
// OpenTofu and Terraform drop that fact when terraform_remote_state reads an output.
type Declarations struct {
	Sensitive []string `json:"sensitive,omitempty"`
	Public    []string `json:"public,omitempty"` // declared with sensitive = false
	// Passed are undeclared, but computed from a sensitive output of a further state, or of unknown sensitivity.
	Passed []string `json:"passed,omitempty"`
	// Presumed are those among Passed that may hold a sensitive output verbatim, so that even a plain name can be secret.
	Presumed []string `json:"presumed,omitempty"`
}

// Presume adds outputs that may hold a sensitive output verbatim.
func (d *Declarations) Presume(names ...string) {
	d.Passed = append(d.Passed, names...)
	d.Presumed = append(d.Presumed, names...)
}

// DeclarationsMax is the [Declarations.Limit] of the declarations that are stored with a plan or a rollout.
const DeclarationsMax = 200

// AnyOutput stands for outputs whose names are not known. In [Declarations], it covers all but the public ones.
const AnyOutput = "*"

// Limit returns declarations with at most n names in each list. The names that it drops are not forgotten: [AnyOutput]
// takes their place.
func (d Declarations) Limit(n int) Declarations {
	public, _ := limitNames(without(d.Public, d.Sensitive), n) // another dependency may have a secret under the same name
	return Declarations{
		Sensitive: limitSecrets(d.Sensitive, n),
		Public:    public,
		Passed:    limitSecrets(d.Passed, n),
		Presumed:  limitSecrets(d.Presumed, n),
	}
}

func limitSecrets(names []string, n int) []string {
	kept, lostAny := limitNames(names, n)
	if lostAny {
		kept[n-1] = AnyOutput
	}
	return kept
}

func limitNames(names []string, n int) (kept []string, lostAny bool) {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	return names[:min(len(names), n)], len(names) > n
}

func (d Declarations) covers(names []string, name string) bool {
	return slices.Contains(names, name) || slices.Contains(names, AnyOutput) && !slices.Contains(d.Public, name)
}

// With adds the declarations of other states. A name stays public only if they pass on no secret under it.
func (d Declarations) With(other Declarations) Declarations {
	return Declarations{
		Sensitive: slices.Concat(d.Sensitive, other.Sensitive),
		Public:    slices.Concat(without(d.Public, other.Passed), without(other.Public, d.Passed)),
		Passed:    slices.Concat(d.Passed, other.Passed),
		Presumed:  slices.Concat(d.Presumed, other.Presumed),
	}
}

func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}

// WithFormer adds the secrets of the declarations before a change. The change alone decides which outputs are public.
func (d Declarations) WithFormer(former Declarations) Declarations {
	both := d.With(former)
	both.Public = d.Public
	return both
}

// HasPublicNamesake reports whether [AnyOutput] fails to cover an undeclared output, only because another state has a
// public output of that name.
func (d Declarations) HasPublicNamesake(name string) bool {
	return slices.Contains(d.Passed, AnyOutput) && slices.Contains(d.Public, name)
}

// HasSecrets reports whether an output is sensitive, or may pass on a secret.
func (d Declarations) HasSecrets() bool { return len(d.Sensitive)+len(d.Passed) > 0 }

// Classify returns the reading with what the declarations say about it.
func (d Declarations) Classify(r Reading) Reading {
	if r.Output {
		r.Sensitive = r.Sensitive || d.covers(d.Sensitive, r.Name)
		r.Passed = r.Passed || d.covers(d.Passed, r.Name)
		r.Presumed = r.Presumed || d.covers(d.Presumed, r.Name)
	}
	return r
}

// HasOutput reports whether one of the readings is an output.
func HasOutput(readings []Reading) bool {
	return slices.ContainsFunc(readings, func(r Reading) bool { return r.Output })
}

// OutputNames returns the names of the outputs among readings. It never returns nil.
func OutputNames(readings []Reading) map[string]bool {
	names := map[string]bool{}
	for _, r := range readings {
		if r.Output {
			names[r.Name] = true
		}
	}
	return names
}

// PublicValues returns the values of the outputs among readings that are declared with sensitive = false.
func PublicValues(readings []Reading, declared Declarations) (values []any) {
	for _, r := range readings {
		if r.Output && slices.Contains(declared.Public, r.Name) && !slices.Contains(declared.Sensitive, r.Name) {
			values = append(values, r.Value)
		}
	}
	return values
}

// CollectReadings returns the secrets among readings. present has the names of the outputs that the stack reads now, or
// is nil if they are not known yet.
func CollectReadings(readings []Reading, declared Declarations, present map[string]bool) Collector {
	found := Collector{}
	passed := NewGuesser()
	for _, r := range readings {
		switch r = declared.Classify(r); {
		case !r.Output:
			found.MarkedAs(r.Name, r.Value, true)
		case r.Sensitive:
			found.Uncommon(r.Value)
		case slices.Contains(declared.Public, r.Name):
		default:
			found.addUndeclared(r, present != nil && !present[r.Name])
			if r.Passed {
				found.addPassed(r)
			}
			// A provider can also copy a secret into an attribute, which the dependency's code does not show.
			if declared.HasSecrets() {
				passed.SearchWords(r.Name, r.Value, func(string) bool { return false })
			}
		}
	}
	found.Merge(passed.Found)
	return found
}

// PassesOn returns the test for a value that holds a possible credential from one of the outputs among readings. It is
// for outputs whose sensitivity is unknown.
func PassesOn(readings []Reading) func(value any) bool {
	outputs := slices.DeleteFunc(slices.Clone(readings), func(r Reading) bool { return !r.Output })
	members := CollectReadings(outputs, Declarations{Passed: []string{AnyOutput}}, nil).Index()
	return members.In
}

// CopiesSecret returns the test for a value that holds one of the sensitive or presumed outputs among readings.
func CopiesSecret(readings []Reading, declared Declarations) func(value any) bool {
	outputs := slices.DeleteFunc(slices.Clone(readings), func(r Reading) bool { return !declared.Classify(r).hasMarkedValue() })
	members := CollectReadings(outputs, declared, nil).Index()
	return members.In
}

// hasMarkedValue reports whether a classified reading is a sensitive output, or may hold one verbatim.
func (r Reading) hasMarkedValue() bool { return r.Output && (r.Sensitive || r.Presumed) }

// Uncommon adds the texts in v that are not common. It is for a value that has lost its sensitive mark.
func (c Collector) Uncommon(v any) {
	found := Collector{}
	found.All(v)
	maps.DeleteFunc(found, func(text string, _ evidence) bool { return IsCommon(text) })
	c.addCredentials(found)
}

// CommonSecrets returns the test for the secrets in v that [Collector.Uncommon] leaves out.
func CommonSecrets(v any) func(text string) bool {
	found := Collector{}
	found.All(v)
	return func(text string) bool { return found[text].resolve() != 0 && IsCommon(text) }
}

// addPassed adds the members of an output that is computed from a secret. They are guesses, because the output may use
// only a harmless part of that secret.
func (c Collector) addPassed(r Reading) {
	members := Collector{}
	members.collectAll(position{class: member, presumed: r.Presumed}, map[string]any{r.Name: r.Value})
	for text := range members.secrets() {
		if text != r.Name && !IsCommon(text) {
			c.addSecret(text, guess)
		}
	}
}

// addUndeclared adds the credentials in an output that is not known to be sensitive. If the output is gone, its
// declaration may be gone too, so its generated values count under any name but that of an ID.
func (c Collector) addUndeclared(r Reading, gone bool) {
	named := map[string]any{r.Name: r.Value}
	c.Named(named)

	guesser := NewGuesser()
	guesser.Search(r.Name, r.Value)
	if gone {
		members := Collector{}
		members.collectAll(position{class: scalar, embedded: true, derived: true}, named)
		for text, found := range members {
			if found.class == credential && !IsCommon(text) || found.class != 0 && looksGenerated(text) {
				guesser.add(text)
			}
		}
	}
	c.Merge(guesser.Found)
}

// Named adds the texts in v that are named like a credential, and the URLs that have a password. It is for a value that
// may have lost its sensitive mark.
func (c Collector) Named(v any) {
	found := Collector{}
	found.Marked(v, guessMarks("", v, true))
	c.addCredentials(found)
}

// addCredentials adds secrets that the plan does not mark as sensitive. It classes them as credentials, except for
// fragments, so that a copy of one is never dismissed as a coincidence.
func (c Collector) addCredentials(found Collector) {
	for text, class := range found.secrets() {
		if class != fragment {
			class = credential
		}
		c.add(text, evidence{class: class, direct: class == credential})
	}
}

// WithoutGuessesOf returns the secrets without the guesses that are part of one of the public values.
func (c Collector) WithoutGuessesOf(public []any) Collector {
	if len(public) == 0 {
		return c
	}
	rest := maps.Clone(c)
	maps.DeleteFunc(rest, func(text string, found evidence) bool {
		return found.resolve() == guess && planjson.AnyText(public, func(value string) bool { return strings.Contains(value, text) })
	})
	return rest
}
