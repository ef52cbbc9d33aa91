package secret

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/support/redact"
)

// A Catalog holds the secrets of one run. Every output gets its mask from one of the For methods
// (docs/reference/plans.md#sensitive-values). It is immutable; the zero value is empty.
type Catalog struct {
	given   []string  // values given to the run as variables or credentials
	marked  []Set     // values marked by a plan, a state or a declaration; some are ordinary values
	classes Collector // how secret each value is that the configuration may also have in clear text
	names   []string  // names that stay readable even if they contain a given value

	Incomplete bool // a source could not be read, so free text must not be published
}

// Given returns a catalog of values that a run receives as secrets.
func Given(values ...string) Catalog { return Catalog{given: values} }

// Marked returns a catalog of the sensitive values of a plan or a state.
func Marked(s Set) Catalog { return Catalog{marked: []Set{s}} }

// Catalog returns the collected values as marked ones.
func (c Collector) Catalog() Catalog { return Marked(c.Index()).Classified(c) }

// Classified returns a copy of c that knows the class of each value, such as a credential or a setting. The classes
// decide which values [Catalog.ExceptLiterals] may drop.
func (c Catalog) Classified(classes Collector) Catalog { return c.With(Catalog{classes: classes}) }

// With returns the secrets of both catalogs.
func (c Catalog) With(other Catalog) Catalog {
	return Catalog{given: slices.Concat(c.given, other.given), marked: slices.Concat(c.marked, other.marked),
		classes: c.classes.With(other.classes), names: slices.Concat(c.names, other.names), Incomplete: c.Incomplete || other.Incomplete}
}

// Distinctive drops the short and common values, which text from elsewhere contains by coincidence.
func (c Catalog) Distinctive() Catalog {
	c.given, c.marked = slices.DeleteFunc(slices.Clone(c.given), IsCommon), slices.Clone(c.marked)
	for i := range c.marked {
		c.marked[i] = c.marked[i].Distinctive()
	}
	return c
}

// Keeping returns a copy of c that does not mask a given secret inside one of names, such as a resource's address.
func (c Catalog) Keeping(names []string) Catalog { return c.With(Catalog{names: names}) }

// Except returns a catalog of the [Catalog.Texts] that are not public. It treats them all as secrets that were given to
// the run.
func (c Catalog) Except(public func(string) bool) Catalog {
	return Given(redact.Except(c.Texts(), func(text string) bool { return c.isPlain(text) || public(text) })...)
}

// ExceptClear drops the values for which inClear is true, but only if [Catalog.Classified] has recorded their class.
// Nothing is known about an unclassified value, so a copy in clear text does not make it public.
func (c Catalog) ExceptClear(inClear func(string) bool) Catalog {
	return c.Except(func(text string) bool { return c.classes[text].resolve() != 0 && inClear(text) }).Keeping(c.names)
}

// ExceptLiterals drops the settings that a configuration also has in its literals; see [ClearText].
func (c Catalog) ExceptLiterals(literals []string) Catalog {
	search := c.classes.ClearText()
	if search == nil {
		return c
	}
	for _, text := range literals {
		search.Literal(text)
	}
	return c.Except(func(text string) bool { return search.Found[text] })
}

// Collect returns the secrets that were given to the run, for a plan or a state to treat as its own secrets.
func (c Catalog) Collect() Collector {
	collected := Collector{}
	for _, value := range c.given {
		collected.All(value)
	}
	// Keep harmless members, such as a host, readable. Only c.classes knows them, because it was collected with the
	// values' names.
	for text := range collected {
		if c.isPlain(text) {
			collected[text] = c.classes[text]
		}
	}
	return collected
}

// isPlain reports whether text is only a harmless member, such as a host, of a secret document that was given to the
// run.
func (c Catalog) isPlain(text string) bool {
	return c.classes.IsPlain(text) && !slices.Contains(c.given, text)
}

// mask returns a set that redacts the texts, and the credentials among the members of the given secrets. In a secret
// document, the lines that set harmless members, such as a host, stay readable.
func (c Catalog) mask(texts []string) *redact.Set {
	return redact.New(redact.Except(slices.Concat(texts, c.givenCredentials()), c.isPlain), c.names...)
}

// givenCredentials returns the credentials inside the given secrets. It leaves out whole lines, which a [redact.Set]
// masks anyway.
func (c Catalog) givenCredentials() (credentials []string) {
	parts := c.Collect()
	for _, value := range c.given {
		delete(parts, value)
		delete(parts, strings.TrimSpace(value))
		for line := range strings.Lines(value) {
			delete(parts, strings.TrimSpace(line))
		}
	}
	for text, class := range parts.secrets() {
		if (class == credential || looksGenerated(text)) && !IsCommon(text) {
			credentials = append(credentials, text)
		}
	}
	return credentials
}

// Texts returns the secrets that were given to the run, and the marked secrets that are not common values.
func (c Catalog) Texts() []string {
	texts := slices.Clone(c.given)
	for _, s := range c.marked {
		texts = append(texts, slices.DeleteFunc(slices.Sorted(maps.Keys(s.forms)), IsCommon)...)
	}
	return texts
}

// ForLog returns the set that masks the [Catalog.Texts] in streamed output.
func (c Catalog) ForLog() *redact.Set { return c.mask(c.Texts()) }

// ForLines returns the function that masks the distinctive marked secrets in a line of a log, or nil if there are none.
// Unlike [Catalog.ForLog], it suits any number of secrets.
func (c Catalog) ForLines() func(string) string {
	marked := mergeSets(c.Distinctive().marked).Keeping(c.names)
	if marked.Empty() {
		return nil
	}
	return marked.Redact
}

// ForMessage returns the function that masks a complete text, such as a diagnostic. It masks every secret of the
// catalog.
func (c Catalog) ForMessage() func(string) string {
	given := c.mask(c.given)
	marked := mergeSets(c.marked).Keeping(c.names)
	return func(text string) string { return marked.Redact(given.Text(text)) }
}

// ForDiff returns the function that masks the values in a plan's diff. It masks only the secrets that were given to the
// run, because the plan masks its own.
func (c Catalog) ForDiff() func(string) string {
	given := c.mask(c.given)
	return func(text string) string {
		// Compare whole values too, because the redaction set ignores short secrets.
		if text != "" && slices.Contains(c.given, text) {
			return "(sensitive)"
		}
		return given.Text(text)
	}
}

// ForIndex returns a detector of the values that hold secrets, for data that is stored unencrypted. Such values are
// omitted instead of masked.
func (c Catalog) ForIndex() Detector {
	given := c.Collect().Index()
	all := mergeSets(append(slices.Clone(c.marked), given))
	return Detector{all: all, distinctive: all.Distinctive(), given: given, forms: sync.OnceValue(Given(c.given...).ForLog)}
}

// mergeSets is like [Union], but a name stays readable only if none of the sets would mask a part of it.
func mergeSets(sets []Set) Set {
	all := Union(sets)
	for _, s := range sets {
		all.names = slices.DeleteFunc(all.names, s.occursIn)
	}
	return all
}
