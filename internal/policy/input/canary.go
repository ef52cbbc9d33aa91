package input

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/redact"
)

const (
	// canaryMin is the length of the shortest secret that is distinguishable from ordinary text.
	canaryMin = 4
	// encodedMin is the length of the shortest encoded form to search for. Shorter base64 would
	// match by chance.
	encodedMin = 5
)

// A Canary is a value that its owner declares secret. Its name is shown, its
// value never.
type Canary struct {
	Name  string // its label, such as an environment variable's name
	Value string
}

// validate rejects a canary that cannot be searched for. Invalid UTF-8 would not survive the JSON
// transfer to the searching process.
func (c Canary) validate() error {
	switch {
	case len(strings.TrimSpace(c.Value)) < canaryMin:
		return problem.New(api.Invalid, "the declared secret %s is empty or shorter than %d bytes, so it cannot be detected", c.Name, canaryMin).
			WithHint("set the environment variable, or remove it from --secret-env")
	case !utf8.ValidString(c.Value):
		return problem.New(api.Invalid, "the declared secret %s is not valid UTF-8, so it cannot be detected", c.Name).
			WithHint("declare the form in which it is used, such as its base64")
	}
	return nil
}

// Canaries are secrets searched for in data about to be evaluated or shown. They are a second line
// of defence after redaction.
type Canaries []Canary

// Refuse returns an error if any canary occurs in JSON text, plain or encoded as JSON, URL, HTML,
// hex or base64 (docs/reference/policy-input.md#sensitive-values). what names the text. A canary that
// cannot be searched for is an error as well.
func (cs Canaries) Refuse(what string, text []byte) error {
	if len(cs) == 0 {
		return nil
	}
	tree, err := planjson.Parse(string(text))
	if err != nil {
		return problem.New(api.Internal, "%s cannot be searched for secrets", what)
	}
	for _, c := range cs {
		if err := c.validate(); err != nil {
			return err
		}
		f := formsOf(c.Value)
		at := f.findInDocument(tree)
		if at == "" && f.occursInText(string(text)) {
			at = "its text" // no single value matches, as when a whole object is the secret
		}
		if at != "" {
			return problem.New(api.Refused, "%s contains the declared secret %s, in %s", what, c.Name, at).
				WithHint("mark the value as sensitive where it enters the configuration, keep checks and policies from printing it, and plan again")
		}
	}
	return nil
}

// findInDocument returns the part of a document that contains any of the forms. It gives only the member and
// index, since a key may be the secret.
func (f forms) findInDocument(tree any) string {
	document, ok := tree.(map[string]any)
	if !ok {
		document = map[string]any{"its text": tree}
	}
	for _, name := range slices.Sorted(maps.Keys(document)) {
		if f.occursInText(name) {
			return "an object key"
		}
		list, isList := document[name].([]any)
		for i, e := range list {
			if planjson.AnyText(e, f.occursInText) {
				return fmt.Sprintf("%s[%d]", name, i)
			}
		}
		if !isList && planjson.AnyText(document[name], f.occursInText) {
			return name
		}
	}
	return ""
}

// occursInText searches text as is, and also without white space for encoded forms, which are often wrapped.
func (f forms) occursInText(text string) bool {
	within := func(form string) bool { return strings.Contains(text, form) }
	if slices.ContainsFunc(f.plain, within) || slices.ContainsFunc(f.encoded, within) {
		return true
	}
	joined := strings.Join(strings.Fields(text), "")
	return len(joined) != len(text) && slices.ContainsFunc(f.encoded, func(form string) bool { return strings.Contains(joined, form) })
}

// forms are the representations of one value. Only encoded forms are matched across white space,
// since joining ordinary words would give false matches.
type forms struct{ plain, encoded []string }

func formsOf(value string) forms {
	var f forms
	for _, v := range slices.Compact([]string{value, strings.TrimSpace(value)}) {
		f.plain = append(f.plain, redact.Forms(v, redact.Escaped|redact.URL)...)
		f.encoded = append(f.encoded, redact.Forms(v, redact.Binary)...)
	}
	f.encoded = slices.DeleteFunc(f.encoded, func(form string) bool { return len(form) < encodedMin })
	return f
}
