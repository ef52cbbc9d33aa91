package secret

import (
	"regexp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/redact"
)

// This file recognises credentials that the plan does not mark as sensitive.

// assignment matches a password-like name and the = or : after it, up to the start of the value.
const assignment = `(?:pass|password|passwd|passphrase|pwd|secret|token|(?:api|secret|access|private|license|licence|encryption|signing)[_-]?key(?:_base)?|key-data)["']?\s*[=:]\s*`

var (
	alphanumericRun  = lazy.Regexp(`[A-Za-z0-9+]{7,}`)
	assignedPassword = lazy.Regexp(`(?i)(` + assignment + `)(?:"[^"]{6,}"|'[^']{6,}'|[^\s${("'` + "`" + `][^\s$;&|]{5,})`)
	urlPassword      = lazy.Regexp(`(://[^\s/:@]*:)[^\s/$"'][^\s/"',]*(@)`)
	urlToken         = lazy.Regexp(`(https?://)[\w-]{20,}(@)`) // a token as the user
	// passwordWord matches a value that calls itself a credential.
	passwordWord = lazy.Regexp(`(?i)passw|secret|token|changeme`)
	// secretARN matches an ARN of AWS Secrets Manager up to the secret's name.
	secretARN = lazy.Regexp(`arn:[\w-]+:secretsmanager:[^\s:]*:[^\s:]*:secret:$`)
	// expansion matches the start of a variable or a command. In single quotes, only a template expands one.
	expansion = lazy.Regexp(`^("?\$[{(A-Za-z_]|"?\$\d"?$|'\$([{(]|[A-Z_]+'))`)
)

// credentialSyntax matches a literal credential between its first and its optional second group.
// A value that refers elsewhere, such as $TOKEN or a path, does not match.
var credentialSyntax = []func() *regexp.Regexp{
	// An assignment on a line of its own, whose value may contain punctuation.
	lazy.Regexp(`(?i)^(\s*(?:export +)?[\w.-]*` + assignment + `)[^\s${("'` + "`" + `][^\s;]{5,}(\s*)$`),
	assignedPassword,
	lazy.Regexp(`((?:Bearer|Basic) )[A-Za-z0-9._~+/=-]{12,}`),
	lazy.Regexp(`(?i)(Authorization: +(?:Bearer|Basic|token) +)[A-Za-z0-9._~+/=-]{6,}`),
	lazy.Regexp(`(--(?:[\w-]*(?:token|secret)|auth-?key|api-?key)[= ]["']?)[A-Za-z0-9][A-Za-z0-9_+=:.-]{5,}([\s"';&|]|$)`),
	urlToken,
	lazy.Regexp(`()\b(?:assize_[utoar]_|gh[pousr]_|github_pat_|glpat-|glrt-|xox[abp]-|tskey-|hvs\.|sk_live_)[\w-]{16,}`),
	lazy.Regexp(`(--password |\b(?:mysql|mariadb)\w* (?:.* )?-p)[^\s$"'-][^\s$;&|]{5,}`),
	lazy.Regexp(`(\b(?:curl|wget)\b.* (?:-u ?|--user[= ])["']?[^\s:"']+:)[^\s$"'][^\s$"';&|]*`),
	lazy.Regexp(`(\b(?:echo|printf) +["']?[\w.-]+:)[^\s$"'][^\s$"'|]*(["']? *\| *(?:sudo +)?chpasswd)`),
	lazy.Regexp(`(\b(?:sshpass|docker login(?: .*)?|az login(?: .*)?) -p ?["']?|\bredis-cli(?: .*)? -a ["']?)[^\s$"'-][^\s$"';&|]{5,}`),
	lazy.Regexp(`(--[\w-]*(?:key|token|secret)[= ]["']?)[A-Za-z0-9][A-Za-z0-9_+=:-]{15,}([\s"';&|]|$)`),
	lazy.Regexp(`(?i)((?:\bconfigure set \S*(?:secret|token)\S*|^\s*(?:requirepass|masterauth)) +["']?)[^\s$"'][^\s$"';&|]*`),
	lazy.Regexp(`(?i)(\b(?:password|identified (?:with \w+ )?by) +\\?')[^'$\\]+`),
	lazy.Regexp(`(\b(?:echo|printf) +["']?)[^\s$"'-][^\s$"'|]*(["']? *\|.*--password-stdin)`),
	lazy.Regexp(`((?:^|["' ])(?:[\w.-]+|\*):(?:\d{4,5}|\*):(?:[\w-]+|\*):(?:[\w-]+|\*):)[^\s$"'][^\s$"']*`), // .pgpass
	lazy.Regexp(`(https://(?:hooks\.slack\.com/services|discord\.com/api/webhooks)/)[\w/-]+`),
	lazy.Regexp(`()\bLS0tLS1CRUdJTiB(?:QUklWQVRF|SU0EgUFJJVkFUR|FQyBQUklWQVRF|PUEVOU1NIIFBSSVZBVEU)[A-Za-z0-9+/]*=*`), // a PEM key in base64
	urlPassword,
	lazy.Regexp(`(://[\w.-]*:)\d*[A-Za-z+][\w+=]*/[\w+/=]*(@)`), // a URL's password with a slash that is not escaped
}

// isReference reports whether a value names a secret that is kept elsewhere.
func isReference(value string) bool {
	unquoted := strings.TrimLeft(value, `"'`)
	return expansion().MatchString(value) || strings.HasPrefix(unquoted, "arn:") || strings.HasPrefix(unquoted, "projects/")
}

// AssignsCredential reports whether a line of a script or a settings file spells out a password.
func AssignsCredential(line string) bool {
	return MaskCredentials(line, "") != line
}

// MaskCredentials replaces the passwords that a line spells out.
func MaskCredentials(line, marker string) string {
	for _, syntax := range credentialSyntax {
		for _, span := range slices.Backward(credentialSpans(syntax(), line)) {
			line = line[:span[0]] + marker + line[span[1]:]
		}
	}
	return line
}

// credentialsIn returns the passwords that a line assigns, or has in a URL.
func credentialsIn(line string) []string {
	return append(findCredentials(line, assignedPassword), urlCredentials(line)...)
}

func urlCredentials(text string) []string {
	if !strings.Contains(text, "://") {
		return nil
	}
	return findCredentials(text, urlPassword, urlToken)
}

// spelledCredentials is a slower [credentialsIn] that also knows the options of commands.
func spelledCredentials(line string) []string { return findCredentials(line, credentialSyntax...) }

func findCredentials(line string, syntaxes ...func() *regexp.Regexp) (found []string) {
	for _, syntax := range syntaxes {
		for _, span := range credentialSpans(syntax(), line) {
			found = append(found, line[span[0]:span[1]])
		}
	}
	return found
}

// credentialSpans returns the start and end of each password that one [credentialSyntax] finds.
func credentialSpans(syntax *regexp.Regexp, line string) (spans [][2]int) {
	for _, match := range syntax.FindAllStringSubmatchIndex(line, -1) {
		from, to := match[3], match[1]
		if len(match) > 4 {
			to = match[4]
		}
		value := line[from:to]
		isPath := strings.HasPrefix(value, "/") && !LooksRandom(value)
		isName := strings.HasSuffix(line[:from], ":secret:") && secretARN().MatchString(line[:from])
		if !isReference(value) && !isPath && !isName && !placeholder().MatchString(value) {
			spans = append(spans, [2]int{from, to})
		}
	}
	return spans
}

// sharedSecretKey matches the conditions whose values can serve as passwords.
var sharedSecretKey = lazy.Regexp(`(?i)^(sts:ExternalId|aws:Referer|aws:UserAgent|\w*(header|cookie|query_?string)\w*)$`)

// opaqueWord matches a long word that could be a token, but not an ARN or an object's ID.
var opaqueWord = lazy.Regexp(`^[A-Za-z0-9+/_=-]{20,}$`)

// HoldsSharedSecret reports whether v, a part of an access rule, has a value that acts as a bearer
// credential.
func HoldsSharedSecret(v any) bool {
	switch v := v.(type) {
	case map[string]any:
		for key, e := range v {
			list, isList := e.([]any)
			isSet := e != nil && (!isList || len(list) > 0) // providers list unused kinds of condition too, as null or []
			if isSet && sharedSecretKey().MatchString(key) || HoldsSharedSecret(e) {
				return true
			}
		}
	case []any:
		return slices.ContainsFunc(v, HoldsSharedSecret)
	case string:
		return sharedSecretKey().MatchString(v) || isMixedCase(v) && opaqueWord().MatchString(v) && LooksRandom(v)
	}
	return false
}

// LooksRandom reports whether text has a part that is unlikely to recur by chance.
func LooksRandom(text string) bool {
	for _, run := range alphanumericRun().FindAllString(text, -1) {
		hasDigit, hasLetter := strings.ContainsAny(run, "0123456789"), strings.ToLower(run) != strings.ToUpper(run)
		if hasDigit && hasLetter || len(run) >= 40 {
			return true
		}
	}
	return isGenerated(text)
}

// isGenerated reports whether text is one word with all the classes of characters that a
// password generator mixes.
func isGenerated(text string) bool {
	return len(text) >= 10 && len(text) <= 64 && isMixedCase(text) && !strings.ContainsAny(text, " \n") &&
		strings.ContainsAny(text, "0123456789") && strings.ContainsAny(text, "!#%&<>?^")
}

// guessMin is the length of the shortest value that is taken for a secret by its name.
const guessMin = 8

// LooksLikeCredential reports whether the name or the form of an unmarked value suggests that it
// is, or holds, a credential.
func LooksLikeCredential(name string, v any) bool {
	text, _ := v.(string)
	return mark.Any(guessMarks(name, v, true)) || strings.EqualFold(name, "key") && len(text) >= 2*guessMin && LooksRandom(text)
}

// GuessMarks returns marks for the texts in v that are named like a secret.
func GuessMarks(v any) any { return guessMarks("", v, false) }

func guessMarks(name string, v any, withURLs bool) any {
	switch v := v.(type) {
	case map[string]any:
		marks := map[string]any{}
		for key, e := range v {
			if name == "chpasswd" { // cloud-init lists passwords under other names
				marks[key] = guessMarks(name, e, withURLs)
			} else {
				marks[key] = guessMarks(key, e, withURLs)
			}
		}
		return marks
	case []any:
		marks := make([]any, len(v))
		for i, e := range v {
			marks[i] = guessMarks(name, e, withURLs)
		}
		return marks
	case string:
		isNamed := len(v) >= guessMin && redact.Attribute.IsSecret(name) && !isReference(v) && !placeholder().MatchString(v) && !isPublicKey(v)
		return isNamed || withURLs && strings.Contains(v, "://") && !strings.Contains(v, "\n") && urlPassword().MatchString(v)
	}
	return false
}
