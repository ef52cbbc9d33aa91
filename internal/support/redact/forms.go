package redact

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// A Kind is a group of encodings in which a secret can appear. Kinds can be combined as bit flags.
type Kind uint8

// These are the kinds of encodings. A stream is searched for all of them. A plan can have too many secrets for such a search,
// so the plan's matcher lists only the Escaped forms, and finds URL and Binary forms with [Encoded].
const (
	Escaped  Kind = 1 << iota // plain, or with some characters escaped
	Requoted                  // rarer escapes that are quoted again inside JSON
	URL
	Binary
)

// encodings lists every way of writing a secret that masking knows.
var encodings = []struct {
	kind  Kind
	forms func(secret string) []string

	words  func(text string) [][]int // finds the ranges of a text that may have this encoding
	decode func(word string) []string
}{
	{kind: Escaped, forms: func(s string) []string { return requote(toolForms(s), 3, quotedForms) }},
	{kind: Escaped, forms: scriptForms},
	{kind: Escaped, forms: reportForms},
	{kind: Requoted, forms: func(s string) []string {
		return requote(append(scriptForms(s), scriptForms(hcl.Replace(s))...), 2, jsonForms)
	}},
	{URL, urlForms, escapedWords, decodeURL},
	{Binary, hexForms, wordsOf("0123456789abcdefABCDEF", 16), decodeWith(hex.DecodeString)},
	{Binary, base64Forms(base64.StdEncoding), wordsOf(alphanumeric+"+/", 12), decodeWith(base64.RawStdEncoding.DecodeString)},
	{Binary, base64Forms(base64.URLEncoding), wordsOf(alphanumeric+"-_", 12), decodeWith(base64.RawURLEncoding.DecodeString)},
	{Binary, wrappedForms, wrappedWords, decodeWith(base64.RawStdEncoding.DecodeString)},
}

// Forms returns every way in which the encodings of the given kinds can write the secret s.
func Forms(s string, kinds Kind) (forms []string) {
	// Shortcut: a secret of only these characters has no escaped forms, which is true of most secrets in a large plan.
	if kinds == Escaped && strings.Trim(s, alphanumeric+" _-.,:=+") == "" {
		return []string{s}
	}
	for _, e := range encodings {
		if e.kind&kinds != 0 {
			forms = append(forms, e.forms(s)...)
		}
	}
	return distinctForms(forms)
}

// requote returns the forms, plus each form quoted again up to depth times. Nested JSON is common, and the
// tools quote their output.
func requote(forms []string, depth int, quote func(string) []string) []string {
	if forms = distinctForms(forms); depth == 0 {
		return forms
	}
	var quoted []string
	for _, form := range forms {
		quoted = append(quoted, quote(form)...)
	}
	return append(forms, requote(quoted, depth-1, quote)...)
}

// toolForms returns s as it is, and with the escapes that only HCL or YAML has.
func toolForms(s string) []string {
	forms := []string{s, hcl.Replace(s), strings.ReplaceAll(s, "'", "''")}
	if strings.ContainsAny(s, "\x00\x1b") {
		forms = append(forms, strings.NewReplacer(`\x1b`, `\e`, `\x00`, `\0`).Replace(stripQuotes(strconv.Quote(s))))
	}
	return forms
}

// reportForms returns the additional ways in which a scanner's report can write s, alone or in a quoted string: as XML, as a
// GitHub workflow command, or garbled because a program such as conftest used s as a format string.
func reportForms(s string) (forms []string) {
	for _, text := range distinctForms([]string{s, stripQuotes(strconv.Quote(s)), jsonText(s, true), jsonText(s, false)}) {
		forms = append(forms, xmlForms(text)...)
		if strings.Contains(text, "%") {
			forms = append(forms, strings.ReplaceAll(text, "%", "%25"), garble(text))
		}
	}
	return slices.DeleteFunc(distinctForms(forms), func(form string) bool { return form == s || len(form) < min(len(s), secretMin) })
}

// garble formats s as a Printf format without operands, which mangles its % verbs: "%d" becomes "%!d(MISSING)".
func garble(s string) string {
	var none []any
	// Drop the NOVERB marker of a final %, because in real output the text that follows s completes that verb.
	return strings.TrimSuffix(fmt.Sprintf(s, none...), "%!(NOVERB)")
}

// xmlForms returns s as XML and HTML encoders escape it. The encoders differ in how they write quotation marks.
func xmlForms(s string) (forms []string) {
	if !strings.ContainsAny(s, `&<>"'`) {
		return nil
	}
	text := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(s)
	for _, quotes := range [][2]string{{`"`, "'"}, {"&quot;", "'"}, {"&quot;", "&apos;"}, {"&quot;", "&#39;"}, {"&quot;", "&#x27;"}, {"&#34;", "&#39;"}} {
		forms = append(forms, strings.NewReplacer(`"`, quotes[0], "'", quotes[1]).Replace(text))
	}
	return forms
}

// distinctForms removes duplicate forms, since each is expanded into further forms.
func distinctForms(forms []string) []string {
	slices.Sort(forms)
	return slices.Compact(forms)
}

// hcl escapes template sequences. HCL's other escapes are those of JSON.
var hcl = strings.NewReplacer("${", "$${", "%{", "%%{")

// quotedForms returns s as Go quotes it, in its own syntax and in JSON.
func quotedForms(s string) []string {
	return []string{stripQuotes(strconv.Quote(s)), stripQuotes(strconv.QuoteToASCII(s)), jsonText(s, true), jsonText(s, false)}
}

// jsonForms returns s as JSON encoders escape it: with and without HTML escapes (\u003c), and in ASCII.
func jsonForms(s string) []string {
	html, text := jsonText(s, true), jsonText(s, false)
	return []string{html, text, escapeNonASCII(html), escapeNonASCII(text)}
}

// scriptForms returns s as any program may quote it, including JSON with escaped slashes.
func scriptForms(s string) []string {
	forms := append(quotedForms(s), pythonForms(s)...)
	for _, form := range jsonForms(s) {
		forms = append(forms, form, strings.ReplaceAll(form, "/", `\/`))
	}
	return forms
}

// pythonForms returns s as Python's repr and ascii print a string, and as repr prints bytes.
// Whether they escape an apostrophe depends on the text around s.
func pythonForms(s string) (forms []string) {
	octets := make([]rune, len(s))
	for i := range len(s) {
		octets[i] = rune(s[i])
	}
	for _, form := range []string{escapeForPython([]rune(s), false), escapeForPython([]rune(s), true), escapeForPython(octets, true)} {
		forms = append(forms, form, strings.ReplaceAll(form, "'", `\'`))
	}
	return forms
}

func escapeForPython(text []rune, onlyASCII bool) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case strings.ContainsRune("\\\t\n\r", r):
			b.WriteString(stripQuotes(strconv.QuoteRune(r)))
		case strconv.IsPrint(r) && (r < 0x80 || !onlyASCII):
			b.WriteRune(r)
		case r <= 0xff:
			fmt.Fprintf(&b, `\x%02x`, r)
		case r <= 0xffff:
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			fmt.Fprintf(&b, `\U%08x`, r)
		}
	}
	return b.String()
}

// jsonText returns s as a JSON string without the quotes.
func jsonText(s string, html bool) string {
	var b strings.Builder
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(html)
	_ = enc.Encode(s) // encoding a string never fails
	return stripQuotes(strings.TrimSuffix(b.String(), "\n"))
}

func stripQuotes(quoted string) string { return quoted[1 : len(quoted)-1] }

// escapeNonASCII escapes non-ASCII characters as UTF-16, as JSON does.
func escapeNonASCII(s string) string {
	var b strings.Builder
	for _, r := range s {
		if r < 0x80 {
			b.WriteRune(r)
			continue
		}
		for _, unit := range utf16.Encode([]rune{r}) {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.String()
}

// escape matches one URL-escaped byte.
var escape = lazy.Regexp(`%[0-9A-F]{2}`)

// urlForms returns s escaped for a URL's query, path and userinfo, and as by JavaScript's
// encodeURIComponent and Python's quote, each with upper- and lower-case hex digits.
func urlForms(s string) []string {
	query := url.QueryEscape(s)
	// A literal plus sign is already escaped as %2B, so every "+" stands for a space.
	component := strings.ReplaceAll(query, "+", "%20")
	script := strings.NewReplacer("%21", "!", "%27", "'", "%28", "(", "%29", ")", "%2A", "*").Replace(component)
	user := strings.TrimPrefix(url.UserPassword("", s).String(), ":")
	forms := []string{query, url.PathEscape(s), component, strings.ReplaceAll(component, "%2F", "/"), script, user}
	for _, form := range forms {
		forms = append(forms, escape().ReplaceAllStringFunc(form, strings.ToLower))
	}
	return forms
}

func hexForms(s string) []string { return []string{fmt.Sprintf("%x", s), fmt.Sprintf("%X", s)} }

// base64Forms returns a function that lists the base64 characters of a secret which do not depend on the data around it. Three
// bytes make four characters, so a secret has three alignments, and the characters at its ends are shared with adjacent data.
// If nothing follows the secret, the last character belongs to it alone, and padding may follow.
func base64Forms(enc *base64.Encoding) func(s string) []string {
	return func(s string) (forms []string) {
		for before := range 3 {
			padded := enc.EncodeToString(append(make([]byte, before), s...))[(8*before+5)/6:]
			last := strings.TrimRight(padded, "=")
			whole := 8*(before+len(s))/6 - (8*before+5)/6
			forms = append(forms, padded, last, last[:whole])
		}
		return forms
	}
}

// wrapWidths are the line lengths of the openssl and base64 commands.
var wrapWidths = []int{64, 76}

// wrappedForms returns the separate lines in which the openssl and base64 commands print a long secret. It leaves
// out a very short last line.
func wrappedForms(s string) (forms []string) {
	encoded := base64.RawStdEncoding.EncodeToString([]byte(s))[:8*len(s)/6]
	for _, width := range wrapWidths {
		for from := 0; len(encoded) > width && from+2*secretMin <= len(encoded); from += width {
			forms = append(forms, encoded[from:min(from+width, len(encoded))])
		}
	}
	return forms
}
