package codeedit

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/redact"
)

// This file masks the secrets that are written literally in code. A plan cannot mask them, because it contains no
// part of an unknown document.

const masked = "(sensitive)"

const quoted = `"(?:[^"\\]|\\.)*"`

var (
	literal = lazy.Regexp(quoted)
	// assignment matches the first key of a line in HCL, JSON or YAML, and the rest of the line.
	assignment = lazy.Regexp(`^([\s-]*"?([\w.-]+)"?\s*[=:]\s*)(.*)$`)
	member     = lazy.Regexp(`([\w.-]+)"?\s*[=:]\s*(` + quoted + `)`)
	// entryName captures NAME in an entry such as {name = "NAME", value = "..."}, as in a container's environment.
	entryName = lazy.Regexp(`(?i)\b(?:name|key)"?\s*[=:]\s*"?([\w.-]+)`)
	heredoc   = lazy.Regexp(`<<-?(\w+)$`)
	// reference matches a quoted string that holds no secret itself: an ARN, a single interpolation or an empty string.
	reference = lazy.Regexp(`^"(arn:.*|\$\{[^}"]*\}|)"$`)
	// assignedReference matches a line that assigns only a reference, such as password = var.password.
	assignedReference = lazy.Regexp(`^\s*"?[\w.-]+"?\s*=\s*(var|local|module|data|each|[a-z]+_\w+)(\.[\w-]+|\[("[\w./-]*"|[\w.*]+)\])+,?$`)
	// option matches a command's option, and its value in the same string or in the next element of a list.
	option     = lazy.Regexp(`(?:^|["\s])--?([A-Za-z][\w-]*)(?:",\s*"([^"]+)|[= ]([^\s"-][^\s"]*))`)
	lastOption = lazy.Regexp(`["\s]--?([A-Za-z][\w-]*)"?,?$`)
)

// namesSecret reports whether a name suggests that its text is a secret.
func namesSecret(name string) bool {
	return redact.Attribute.IsSecret(strings.ReplaceAll(name, "-", "_"))
}

// namesSecrets reports whether a name suggests that the members of its collection are secrets.
func namesSecrets(name string) bool { return redact.Group.IsSecret(name) && namesSecret(name) }

// maskLines returns the text of each line, without the values that are named or formed like a credential.
func maskLines(lines []line) []string {
	texts := make([]string, len(lines))
	// While ends is set, the lines belong to a multi-line secret. It returns true for the first line after that secret.
	var ends func(text string) bool
	for i, l := range lines {
		if ends != nil && !ends(l.text) {
			texts[i] = l.text[:indentation(l.text)] + masked
			continue
		}
		isSecretEntry := slices.ContainsFunc(findEntryNames(lines, i), namesSecret)
		switch {
		case i > 0 && endsWithSecretOption(lines[i-1].text):
			texts[i] = l.text[:indentation(l.text)] + masked
		case assignedReference().MatchString(l.text):
			texts[i] = l.text
		default:
			texts[i] = secret.MaskCredentials(maskOptions(maskEntries(l.text, isSecretEntry)), masked)
		}
		ends = findSecretEnd(l.text, isSecretEntry)
	}
	return texts
}

func endsWithSecretOption(text string) bool {
	m := lastOption().FindStringSubmatch(text)
	return m != nil && namesSecret(m[1])
}

// maskOptions masks the values of options such as --password.
func maskOptions(text string) string {
	return option().ReplaceAllStringFunc(text, func(pair string) string {
		m := option().FindStringSubmatch(pair)
		value := m[2] + m[3]
		if !namesSecret(m[1]) || reference().MatchString(`"`+value+`"`) {
			return pair
		}
		return strings.TrimSuffix(pair, value) + masked
	})
}

// maskEntries is [maskValues] for a line that may hold several objects with a name and a value, as in a container's
// environment. It decides for each object by that object's name.
func maskEntries(text string, isSecretEntry bool) string {
	if !isSecretEntry {
		return maskValues(text, false)
	}
	entries := strings.SplitAfter(text, `" }, {`)
	for i, entry := range entries {
		names := entryName().FindAllStringSubmatch(entry, -1)
		isPlain := len(names) == 1 && !namesSecret(names[0][1])
		entries[i] = maskValues(entry, !isPlain)
	}
	return strings.Join(entries, "")
}

// findEntryNames returns the values of the "name" or "key" members on line i. If that line has none, it looks at the
// previous and the next line.
func findEntryNames(lines []line, i int) (names []string) {
	near := lines[i : i+1]
	if !entryName().MatchString(lines[i].text) {
		near = lines[max(0, i-1):min(len(lines), i+2)]
	}
	for _, l := range near {
		for _, m := range entryName().FindAllStringSubmatch(l.text, -1) {
			names = append(names, m[1])
		}
	}
	return names
}

func holdsSecret(key string, isSecretEntry bool) bool {
	return namesSecret(key) || isSecretEntry && strings.EqualFold(key, "value")
}

func maskValues(text string, isSecretEntry bool) string {
	if m := assignment().FindStringSubmatch(text); m != nil && holdsSecret(m[2], isSecretEntry) {
		isCollection := strings.HasPrefix(m[3], "[") || strings.HasPrefix(m[3], "{")
		isPlainYAML := strings.Contains(m[1], ":") && m[3] != "" && !strings.ContainsAny(m[3][:1], `"$[{|>`)
		if isPlainYAML {
			return m[1] + masked
		}
		if !isCollection || namesSecrets(m[2]) {
			return m[1] + maskLiterals(m[3])
		}
	}
	return member().ReplaceAllStringFunc(text, func(pair string) string {
		m := member().FindStringSubmatch(pair)
		if !holdsSecret(m[1], isSecretEntry) {
			return pair
		}
		return strings.TrimSuffix(pair, m[2]) + maskLiterals(m[2])
	})
}

func maskLiterals(text string) string {
	return literal().ReplaceAllStringFunc(text, func(value string) string {
		if reference().MatchString(value) {
			return value
		}
		return `"` + masked + `"`
	})
}

// findSecretEnd checks whether a line starts a secret that continues on later lines, such as a heredoc or a private key. If
// so, it returns a function that recognises the first line after the secret; otherwise it returns nil.
func findSecretEnd(text string, isSecretEntry bool) func(string) bool {
	if strings.Contains(text, "-----BEGIN") && strings.Contains(text, "PRIVATE KEY") && !strings.Contains(text, "-----END") {
		return func(next string) bool { return strings.Contains(next, "-----END") }
	}
	m := assignment().FindStringSubmatch(text)
	if m == nil || !holdsSecret(m[2], isSecretEntry) {
		return nil
	}
	if marker := heredoc().FindStringSubmatch(text); marker != nil {
		return func(next string) bool { return strings.TrimSpace(next) == marker[1] }
	}
	opensCollection := m[3] == "" || strings.HasSuffix(m[3], "[") || strings.HasSuffix(m[3], "{")
	if opensCollection && !namesSecrets(m[2]) {
		return nil
	}
	keyColumn := len(text) - len(strings.TrimLeft(text, " -"))
	return func(next string) bool { return next != "" && indentation(next) <= keyColumn }
}
