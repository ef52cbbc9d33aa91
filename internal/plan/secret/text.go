package secret

import (
	"encoding/base64"
	"maps"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file collects a secret text with the parts that would reveal it, and narrows a text that is marked only because
// it holds a secret.

// collectText collects a secret string, its members and its lines.
func (c Collector) collectText(at position, s string) {
	trimmed := strings.TrimSpace(s)
	if trimmed == "" {
		return
	}
	found := at.evidenceOf(s)
	if found.plain != notPlain {
		c.add(s, found)
		return
	}
	isMultiline := strings.Contains(trimmed, "\n")
	switch {
	case !at.embedded:
		at.derived = isMultiline && at.mayBeDerived()
		found.direct = found.class >= member
		if at.derived {
			found = evidence{composite: true}
		}
	case at.derived && at.looksLikeCredential(trimmed):
		at.derived = false
	case at.derived && found.class == credential && !IsCommon(trimmed) && !hasTechnicalForm(trimmed):
		found = evidence{part: credential} // its name counts if the text turns out to be a secret as a whole
	case at.derived:
		found = evidence{part: fragment}
	}
	// A plan repeats each value several times, and parsing is slow.
	found.parsed = at.parseKind()
	isNew := c[s].parsed&found.parsed == 0
	c.add(trimmed, found)
	c.add(s, found)
	if isNew && at.depth < nestingMax {
		c.collectParts(at, s, isMultiline)
	}
}

func (c Collector) collectParts(at position, s string, isMultiline bool) {
	at.embedded = true
	at.depth++
	members, complete := parseMembers(s)
	if members != nil {
		c.collectAll(at, members)
	}
	if isMultiline {
		c.collectLines(at, s, complete)
	} else if !complete && len(s) <= spelledMax {
		c.collectSpelled(at, s)
	}
}

// collectLines collects the lines of a text, because the tools indent and frame them, so that the whole text does not
// occur. If its members are not complete, collectLines also searches each line for passwords.
func (c Collector) collectLines(at position, s string, complete bool) {
	for line := range strings.Lines(s) {
		line = strings.TrimSpace(line)
		if len(line) < headLen || isPublicKey(line) {
			continue
		}
		if !complete || strings.Contains(line, "#") { // YAML's members lack its comments
			c.collectPasswords(line, spelledCredentials(line))
			c.collectGeneratedWords(line)
		}
		c.collectLine(line, at.derived)
	}
}

// harmlessLine matches a line that only opens a block, or gives one key a simple value, which is its group.
var harmlessLine = lazy.Regexp(`^(?:export +|- )?"?[A-Za-z_][\w./-]*"? *[:=] *(?:[{\[|>]-?|["']?([^"'\\]*?)["']?,?)$`)

func (c Collector) collectLine(line string, derived bool) {
	if match := harmlessLine().FindStringSubmatch(line); match != nil && !strings.HasSuffix(line, "=") {
		key, _, _ := strings.Cut(line, ":")
		opensBlock := match[1] == "" && isPlainKey(strings.Trim(key, `-" `))
		if opensBlock || c.IsPlain(match[1]) || switchWord().MatchString(match[1]) {
			return
		}
	}
	if derived {
		c.add(line, evidence{part: lineClass(line)})
	} else {
		c.addSecret(line, lineClass(line))
	}
}

// spelledMax is the size up to which a secret of one line is searched for passwords or decoded, which is slow.
const spelledMax = 64 << 10

// collectSpelled collects the passwords that a line has in a URL, in a command or in base64.
func (c Collector) collectSpelled(at position, line string) {
	if strings.ContainsAny(strings.TrimRight(line, "=\r\n"), ":= <") {
		c.collectPasswords(line, credentialsIn(line))
		c.collectGeneratedWords(line)
		return
	}
	if data, err := base64.StdEncoding.DecodeString(line); err == nil && len(data) >= guessMin && isPrintable(string(data)) {
		c.collectText(at, string(data))
	}
}

func (c Collector) collectPasswords(line string, passwords []string) {
	for _, password := range passwords {
		if password = strings.Trim(password, `"'`); IsCommon(password) {
			continue
		}
		c.addSecret(password, credential)
		if decoded, err := url.PathUnescape(password); err == nil && strings.Contains(line, "://") && !IsCommon(decoded) {
			c.addSecret(decoded, credential)
		}
	}
}

// longWord matches a word that is long enough for a generated secret.
var longWord = lazy.Regexp(`[A-Za-z0-9+]{16,}`)

// collectGeneratedWords finds secrets in a format that no parser knows. It takes only words in mixed case, because
// digests and IDs are in one case.
func (c Collector) collectGeneratedWords(line string) {
	if hasPublicKey(line) {
		return
	}
	for _, word := range longWord().FindAllString(line, -1) {
		if isMixedCase(word) && looksGenerated(word) && !c.IsPlain(word) {
			c.addSecret(word, lineClass(word))
		}
	}
}

func isPrintable(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return (r < ' ' || r > '~') && !strings.ContainsRune("\t\r\n", r) })
}

// Narrow returns the secrets without the texts that are marked only because they hold another secret, such as a script
// with a token from a sensitive variable. A copy of such a text shows its other lines. A marked text in which no secret
// can be located stays a secret as a whole.
func (c Collector) Narrow() Collector {
	direct := map[string]class{}
	var composites []string
	for text, found := range c {
		if found.composite {
			composites = append(composites, text)
		} else if found.direct && !IsCommon(text) {
			direct[text] = found.class
		}
	}
	if len(composites) == 0 || len(direct) == 0 {
		return c
	}

	located := indexClasses(maps.All(direct))
	narrowed := maps.Clone(c)
	hidden := Collector{}
	for _, text := range composites {
		if found := c[text]; located.occursIn(text) {
			found.composite = false
			narrowed[text] = found
		} else {
			hidden.collectText(position{name: "text", class: scalar}, text)
		}
	}
	for text, found := range narrowed {
		if found.part != 0 && hidden[text].resolve() == 0 {
			found.part = 0
			narrowed[text] = found
		}
	}
	return narrowed
}
