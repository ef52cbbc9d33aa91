package secret

import (
	"encoding/base64"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/redact"
)

// This file finds generated values under a credential's name, which nothing marks as sensitive, and the values that
// look like those but are public.

var (
	// keyName matches the names of keys and salts, in snake case. Many such values only identify a key.
	keyName = lazy.Regexp(`_key(_base)?$|(^|_)(salt|pepper)$`)
	// lookupKeyName matches the names of keys that select or deduplicate something.
	lookupKeyName = lazy.Regexp(`(^|_)(public|pub|host|kms|s3|object|state|cache|hash|range|sort|partition|topology|idempotency|site|publishable)_key$|` +
		`(^|_)(creation|idempotency|next|continuation)_token$`)
	// identifierName matches the names of IDs and digests.
	identifierName = lazy.Regexp(`(^|_)(ids?|uid|uuid|guid|tag|digest|sha\d*|md5|checksum|etag|commit|revision|fingerprint|thumbprint|image)$`)
	identifier     = lazy.Regexp(`^[\w.:/@+=-]+$`)
	digestValue    = lazy.Regexp(`^(sha\d+|md5|h1)[:-]`)

	sshPublicKey = lazy.Regexp(`(ssh-(rsa|dss|ed25519)|ecdsa-sha2-nistp\d+) AAAA[A-Za-z0-9+/]+=*`)
	publicBlock  = lazy.Regexp(`-----BEGIN ` + publicLabel + `-----[A-Za-z0-9+/=\s]*-----END ` + publicLabel + `-----`)
	// keyComment matches the comment after an SSH key, or what is left of a text that has only PEM blocks.
	keyComment = lazy.Regexp(`^\s*([\w.@-]+\s*)?$`)
)

const publicLabel = `(CERTIFICATE( REQUEST)?|(RSA )?PUBLIC KEY)`

// pemInBase64 is how the base64 of every PEM block starts.
const pemInBase64 = "LS0tLS1CRUdJTi"

// isPublicKey reports whether text has only public keys or certificates.
func isPublicKey(text string) bool {
	if strings.HasPrefix(text, pemInBase64) {
		decoded, _ := base64.StdEncoding.DecodeString(text) // the text before an error is no whole block
		text = string(decoded)
	}
	switch {
	case strings.Contains(text, "-----END "):
		return strings.TrimSpace(publicBlock().ReplaceAllString(text, "")) == ""
	case strings.Contains(text, " AAAA"):
		at := sshPublicKey().FindStringIndex(text)
		return at != nil && at[0] == 0 && keyComment().MatchString(text[at[1]:])
	}
	return false
}

// hasPublicKey reports whether a line has an SSH key or a certificate in base64, whose parts look generated.
func hasPublicKey(line string) bool {
	if _, rest, found := strings.Cut(line, pemInBase64); found {
		return isPublicKey(pemInBase64 + strings.TrimRight(rest, `"', `))
	}
	return strings.Contains(line, " AAAA") && sshPublicKey().MatchString(line)
}

func isMixedCase(text string) bool {
	return text != strings.ToLower(text) && text != strings.ToUpper(text)
}

// generatedMin is the length from which a word without digits can count as generated.
const generatedMin = 12

// looksGenerated reports whether text is one word that a password generator could have made, or a private key. It is
// false for names, addresses, ARNs and digests.
func looksGenerated(text string) bool {
	if strings.Contains(text, "PRIVATE KEY-----") {
		return strings.Contains(text, "-----END ")
	}
	if len(text) < guessMin || strings.ContainsAny(text, " \t\n") {
		return false
	}
	if !LooksRandom(text) && !uuid().MatchString(text) && !(len(text) >= generatedMin && isMixedCase(text)) {
		return false
	}
	isName := strings.HasPrefix(text, "arn:") || strings.HasPrefix(text, "projects/") || strings.HasPrefix(text, "/subscriptions/")
	return !isName && !isSettingValue(text) && !digestValue().MatchString(text) && !shellExpansion().MatchString(text) && !isPublicKey(text)
}

// namesCredential reports whether a name is that of a password or a token, and not of something that only refers to one.
func namesCredential(name string) bool {
	name = snakeCase(name)
	return redact.Attribute.IsSecret(name) && !settingName().MatchString(name) && !lookupKeyName().MatchString(name)
}

// A nameKind says what the name of an unmarked value suggests.
type nameKind uint8

const (
	ordinaryName nameKind = iota + 1
	namedKey
	namedCredential
)

// A Guesser finds the unmarked values that look generated and have a credential's name. Only display may hide them,
// because the guess can be wrong.
type Guesser struct {
	Found  Collector
	Marked Collector           // the secrets that need no guess; may be nil
	names  map[string]nameKind // a large plan has few names, and classifying one is slow
	texts  map[string]bool     // the texts that were searched for members
}

// NewGuesser returns a Guesser that has found nothing.
func NewGuesser() *Guesser {
	return &Guesser{Found: Collector{}, names: map[string]nameKind{}, texts: map[string]bool{}}
}

// Search searches v, which has the given name, and the members of its texts.
func (g *Guesser) Search(name string, v any) { g.search(name, v, 0) }

// SearchLogin searches a provider's argument or a variable. Any text under a credential's name counts, generated or not.
func (g *Guesser) SearchLogin(name string, v any) {
	if text, isText := v.(string); isText && namesCredential(name) && !isReference(text) {
		g.add(text)
	}
}

// SearchOld searches the old values of an object whose new values have been searched. It skips the texts that both have.
func (g *Guesser) SearchOld(before, after any) {
	old, isObject := before.(map[string]any)
	if !isObject {
		g.Search("", before)
		return
	}
	next, _ := after.(map[string]any)
	for key, value := range old {
		label := labelOf(old, key)
		if text, isText := value.(string); !isText || next[key] != text || labelOf(next, key) != label {
			g.Search(label, value)
		}
	}
}

func (g *Guesser) search(name string, v any, depth int) {
	switch v := v.(type) {
	case map[string]any:
		for key, e := range v {
			g.search(labelOf(v, key), e, depth)
		}
	case []any:
		for _, e := range v {
			g.search(name, e, depth)
		}
	case string:
		if len(v) >= guessMin {
			g.searchText(name, v, depth)
		}
	}
}

func (g *Guesser) searchText(name, text string, depth int) {
	if g.classifyName(name) != ordinaryName && g.isNew(text) && g.isCredential(name, text) {
		g.add(text)
	}
	if !mayHoldCredential(text) || g.texts[text] || depth >= nestingMax {
		return
	}
	g.texts[text] = true
	if members, _ := parseMembers(text); members != nil {
		g.search(name, members, depth+1)
	}
	for _, password := range urlCredentials(text) {
		if looksGenerated(password) {
			g.add(password)
		}
	}
}

// isNew spares the slow tests of a text's form: both sides of a change usually have the text, and most passwords are marked.
func (g *Guesser) isNew(text string) bool {
	return g.Found[text].class == 0 && g.Marked[text].resolve() != credential
}

// credentialStems are words of which every credential's name has at least one.
var credentialStems = []string{"pw", "pass", "dsn", "auth", "secret", "token", "credential", "key", "salt", "pepper", "connection"}

// mayHoldCredential is a quick test that rules out most texts of a large plan.
func mayHoldCredential(text string) bool {
	if !strings.ContainsAny(text, "\n\"=@") && !strings.Contains(text, ": ") {
		return false
	}
	lower := strings.ToLower(text)
	for _, stem := range credentialStems {
		if strings.Contains(lower, stem) {
			return true
		}
	}
	return strings.Contains(text, "://") && strings.Contains(text, "@")
}

// opaqueKey matches key material. A path or a name with a dot only locates something.
var opaqueKey = lazy.Regexp(`^[A-Za-z0-9+/_-]{16,}=*$`)

func (g *Guesser) isCredential(name, text string) bool {
	switch g.classifyName(name) {
	case namedCredential:
		isDocument := text[0] == '{' || strings.Contains(text, "://")
		isID := strings.HasSuffix(strings.ToLower(name), "token") && uuid().MatchString(text) // such as a lock's
		return !isDocument && !isID && looksGenerated(strings.TrimSpace(text))
	case namedKey:
		return opaqueKey().MatchString(text) && !uuid().MatchString(text) && looksGenerated(text)
	}
	return false
}

func (g *Guesser) classifyName(name string) nameKind {
	kind := g.names[name]
	if kind != 0 {
		return kind
	}
	switch snake := snakeCase(name); {
	case namesCredential(name):
		kind = namedCredential
	case keyName().MatchString(snake) && !lookupKeyName().MatchString(snake):
		kind = namedKey
	default:
		kind = ordinaryName
	}
	g.names[name] = kind
	return kind
}

func (g *Guesser) add(text string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); len(line) >= guessMin && !strings.HasPrefix(line, "-----") {
			g.Found.addSecret(line, guess)
		}
	}
}
