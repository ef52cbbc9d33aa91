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

	"github.com/assize-iac/assize/internal/lazy"
)

// formsOf lists the ways in which s may be written: as it is; escaped as in JSON, Go, Python and HCL;
// escaped so and then twice more as in JSON, because nested JSON is common and the tools quote
// their output; escaped as in a URL or a report; in hexadecimal; in base64. Each has at least secretMin bytes.
func formsOf(s string) []string {
	level := distinctForms(append(quotedForms(s), pythonForms(s)...))
	forms := append([]string{s}, level...)
	for range 2 {
		var next []string
		for _, form := range level {
			text := jsonText(form, false)
			next = append(next, jsonText(form, true), text, escapeNonASCII(text))
		}
		level = distinctForms(next)
		forms = append(forms, level...)
	}
	for _, form := range slices.Clone(forms) {
		forms = append(forms, hcl.Replace(form))
	}
	forms = slices.Concat(forms, urlForms(s), ReportForms(s))
	digits := hex.EncodeToString([]byte(s))
	forms = append(forms, digits, strings.ToUpper(digits))
	return distinctForms(append(forms, base64Forms(s)...))
}

// ReportForms returns the other ways in which a scanner's report writes s, alone or in a quoted
// string: as XML, as a GitHub workflow command, and garbled by use as a format string, as conftest does.
func ReportForms(s string) (forms []string) {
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
	return strings.TrimSuffix(fmt.Sprintf(s, none...), "%!(NOVERB)") // the text after s completes that verb
}

// xmlForms returns s as XML and HTML encoders escape it, which differ in the quotes.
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

// quotedForms returns s as escaped in Go strings and by JSON encoders: with and without HTML escaping
// (\u003c), ASCII only, and with escaped slashes.
func quotedForms(s string) []string {
	forms := []string{stripQuotes(strconv.Quote(s)), stripQuotes(strconv.QuoteToASCII(s))}
	for _, text := range []string{jsonText(s, true), jsonText(s, false)} {
		for _, form := range []string{text, escapeNonASCII(text)} {
			forms = append(forms, form, strings.ReplaceAll(form, "/", `\/`))
		}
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
// encodeURIComponent, each with upper- and lower-case hex digits.
func urlForms(s string) []string {
	query := url.QueryEscape(s)
	component := strings.ReplaceAll(query, "+", "%20") // a plus itself is %2B
	script := strings.NewReplacer("%21", "!", "%27", "'", "%28", "(", "%29", ")", "%2A", "*").Replace(component)
	user := strings.TrimPrefix(url.UserPassword("", s).String(), ":")
	forms := []string{query, url.PathEscape(s), component, script, user}
	for _, form := range forms {
		forms = append(forms, escape().ReplaceAllStringFunc(form, strings.ToLower))
	}
	return forms
}

// base64Forms returns the base64 characters of s that do not depend on its neighbours. Three bytes
// make four characters, so s has three alignments, and the characters at its ends are shared with
// adjacent data. If nothing follows s, the last character is its own, and padding may follow.
func base64Forms(s string) []string {
	var forms []string
	for _, enc := range []*base64.Encoding{base64.StdEncoding, base64.URLEncoding} {
		for before := range 3 {
			padded := enc.EncodeToString(append(make([]byte, before), s...))[(8*before+5)/6:]
			last := strings.TrimRight(padded, "=")
			whole := 8*(before+len(s))/6 - (8*before+5)/6
			forms = append(forms, padded, last, last[:whole])
		}
	}
	return forms
}
