package secret

import (
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/support/redact"
)

// A Collector gathers secret values while a plan is read. If a whole object is marked, all its
// contents are secrets, except for the members that are plain (see member.go).
type Collector map[string]evidence

// evidence records what the occurrences of one text imply about whether it is a secret.
type evidence struct {
	class   class     // the text's highest secrecy class; 0 if no occurrence makes it a secret
	setting class     // the class from a mark on an attribute that is named like a setting
	plain   plainness // why the text is no secret, if it is a member of a secret document

	// These facts are for [Collector.Narrow].
	direct    bool  // the text is a secret by itself, and not as a part of a longer one
	composite bool  // the text has several lines, and may be marked only because it holds a secret
	part      class // the class of a line or a member of such a text, if it does not look like a credential

	parsed uint8 // the kinds of position at which the text's parts were collected; see [position.parseKind]
}

func (e evidence) with(other evidence) evidence {
	return evidence{
		class:     e.class.with(other.class),
		setting:   max(e.setting, other.setting),
		plain:     max(e.plain, other.plain),
		direct:    e.direct || other.direct,
		composite: e.composite || other.composite,
		part:      max(e.part, other.part),
		parsed:    e.parsed | other.parsed,
	}
}

// resolve returns the secrecy class of a text, or 0 if it is not a secret. OpenTofu and Terraform mark every value that
// is read from a secret document, so the mark on host = local.secret.host does not make the host a secret.
func (e evidence) resolve() class {
	found := e.class.with(e.part)
	if e.composite {
		found = found.with(scalar)
	}
	if e.plain == plainSetting {
		return found
	}
	return found.with(e.setting)
}

// A class ranks how secret a text is, and so whether it may be shown if the configuration also has it in clear. If one
// text has several classes, the highest counts.
type class uint8

const (
	fragment   class = iota + 1 // a line or JSON value of a longer secret that is not like a password; may be shown
	scalar                      // a single value marked sensitive; may be shown only if it is a common value
	member                      // a member of a sensitive object, neither harmless nor named like a password; may be shown
	variable                    // a whole sensitive variable or output; never shown
	credential                  // a value with a name such as "password"; never shown
	guess                       // a value that only a [Guesser] takes for a credential; never shown, but decides nothing
)

// with returns the class of a text that has both classes. A guess that other evidence confirms is no longer a guess.
func (c class) with(other class) class {
	highest := max(c, other)
	if highest == guess && min(c, other) != 0 && c != other {
		return credential
	}
	return highest
}

// A position describes the location of a value.
type position struct {
	name     string // the nearest key, attribute or variable that holds the value
	label    string // for a member, its key, or the "name" in {name: ..., value: ...}
	class    class  // how secret the value is, unless its name makes it a credential
	grouped  bool   // the value is nested in a collection named like "passwords"
	inStore  bool   // the value is nested in an object named like "secrets", or whose name is unknown
	inLogin  bool   // the value is in an object that has a password of its own
	embedded bool   // the value is a member of a text
	derived  bool   // the value is, or is in, a text that may be marked only because it holds a secret
	presumed bool   // the value may be a whole secret that has lost its mark and its name
	depth    int    // the number of texts around the value
}

// mayBeDerived reports whether a text may have inherited its mark from a secret in it, as Helm values or a script do.
// The alternative is a text that was declared sensitive, or that a secret store has returned.
func (p position) mayBeDerived() bool {
	return p.classify() == scalar && !storedName().MatchString(p.name)
}

// parseKind returns one bit for each kind of position at which the members of the same text are classified differently.
func (p position) parseKind() uint8 {
	switch {
	case p.grouped || redact.Group.IsSecret(p.name):
		return 1
	case p.inStore:
		return 2
	case p.classify() == credential:
		return 4
	case p.derived:
		return 8
	}
	return 16
}

// memberPosition returns the position of an object's member.
func (p position) memberPosition(key string) position {
	return position{
		name:     key,
		label:    key,
		class:    member,
		grouped:  p.grouped || key == "" || redact.Group.IsSecret(p.name),
		inStore:  p.inStore || storeName().MatchString(snakeCase(p.name)),
		embedded: p.embedded,
		derived:  p.derived,
		presumed: p.presumed,
		depth:    p.depth,
	}
}

func (p position) classify() class {
	if p.grouped || redact.Member.IsSecret(snakeCase(p.name)) {
		return credential
	}
	if p.embedded && p.class == member {
		return fragment
	}
	return p.class
}

// evidenceOf returns what an occurrence of text at this position says about whether text is a secret, and of which
// class.
func (p position) evidenceOf(text string) evidence {
	if plain := p.plainnessOf(text); plain != notPlain {
		return evidence{plain: plain}
	}
	class := p.classify()
	if class == scalar && !p.embedded && namesSetting(p.name) {
		return evidence{setting: class}
	}
	return evidence{class: class}
}

// Marked collects the parts of v that marks flags as sensitive. If marks does not match v's shape,
// as with sets, all of v is collected.
func (c Collector) Marked(v, marks any) { c.MarkedAs("", v, marks) }

// MarkedAs is [Collector.Marked] for a value that has a name.
func (c Collector) MarkedAs(name string, v, marks any) {
	c.collectMarked(position{name: name, class: scalar}, v, marks)
}

func (c Collector) collectMarked(at position, v, marks any) {
	if !mark.Any(marks) {
		return
	}
	switch m := mark.Fitted(marks, v).(type) {
	case map[string]any:
		object, _ := v.(map[string]any)
		grouped := at.grouped || redact.Group.IsSecret(at.name)
		for k, e := range object {
			c.collectMarked(position{name: k, class: scalar, grouped: grouped}, e, m[k])
		}
	case []any:
		list, _ := v.([]any)
		for i, e := range list {
			c.collectMarked(at, e, m[i])
		}
	case bool:
		c.collectAll(at, v)
	}
}

// All collects a secret whose name is not known: every string, every number of at least three digits,
// and the keys that could be tokens. It skips plain members, booleans, null and blank strings: masking
// them would hide nothing and make output unreadable.
func (c Collector) All(v any) { c.collectAll(position{class: credential, inStore: true}, v) }

// Replaced collects a text that a secret has replaced.
func (c Collector) Replaced(text string) { c.collectText(position{class: scalar}, text) }

// Variable is [Collector.All] for the value of a sensitive variable or output.
func (c Collector) Variable(name string, v any) {
	c.collectAll(position{name: name, class: variable}, v)
}

// Part collects one text of a sensitive variable. path is the variable's name and the keys below it,
// and siblings are the keys beside the last one.
func (c Collector) Part(path []string, text string, siblings ...string) {
	at := position{class: credential}
	for i, key := range path {
		if i == 0 {
			at.name = key
		} else {
			at = at.memberPosition(key)
		}
	}
	at.inLogin = isLogin(siblings)
	c.collectText(at, text)
}

func (c Collector) collectAll(at position, v any) {
	switch v := v.(type) {
	case map[string]any:
		inLogin := isLogin(slices.Collect(maps.Keys(v)))
		for k, e := range v {
			if !isPlainKey(k) {
				key := at.memberPosition("name")
				key.label = ""
				c.collectText(key, k)
			}
			inner := at.memberPosition(k)
			inner.label, inner.inLogin = labelOf(v, k), inLogin
			c.collectAll(inner, e)
		}
	case []any:
		for _, e := range v {
			c.collectAll(at, e)
		}
	case string:
		c.collectText(at, v)
	case json.Number:
		if len(strings.Trim(string(v), "-.")) >= 3 {
			found := at.evidenceOf(string(v))
			if at.derived && found.plain == notPlain && !at.looksLikeCredential(string(v)) {
				found = evidence{part: fragment}
			}
			for _, text := range planjson.Spellings(v) {
				c.add(text, found)
			}
		}
	}
}

func (c Collector) addSecret(text string, class class) { c.add(text, evidence{class: class}) }

func (c Collector) add(text string, found evidence) { c[text] = c[text].with(found) }

// secrets returns the collected secrets with their classes.
func (c Collector) secrets() iter.Seq2[string, class] {
	return func(yield func(string, class) bool) {
		for text, found := range c {
			if class := found.resolve(); class != 0 && !yield(text, class) {
				return
			}
		}
	}
}

// IsPlain reports whether text was collected only as a member of a secret document, and is no secret itself.
func (c Collector) IsPlain(text string) bool {
	return c[text].plain != notPlain && c[text].resolve() == 0
}

// With returns the texts of both collectors.
func (c Collector) With(other Collector) Collector {
	both := Collector{}
	maps.Copy(both, c)
	both.Merge(other)
	return both
}

// Merge adds the texts of another collector. A text that is a secret in either stays one.
func (c Collector) Merge(other Collector) {
	for text, found := range other {
		c.add(text, found)
	}
}

// Without returns the texts that are not among the given ones.
func (c Collector) Without(texts map[string]bool) Collector {
	rest := maps.Clone(c)
	maps.DeleteFunc(rest, func(text string, _ evidence) bool { return texts[text] })
	return rest
}

// ExceptPublic returns the texts that are not public. It keeps all that are named like a password.
func (c Collector) ExceptPublic(public func(string) bool) Collector {
	rest := maps.Clone(c)
	maps.DeleteFunc(rest, func(text string, found evidence) bool { return found.class < variable && public(text) })
	return rest
}
