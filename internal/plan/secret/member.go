package secret

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/redact"
)

// This file decides which members of a secret document are no secrets themselves. It lists the
// harmless names and forms, so that anything unfamiliar stays hidden (docs/reference/plans.md#members-of-a-secret).

// A plainness says why a member of a secret document is no secret.
type plainness uint8

const (
	notPlain     plainness = iota
	plainValue             // the member's name is no clue, but its value does not look like a credential
	plainSetting           // the member's name is that of a setting, such as host
)

// These patterns match names that [snakeCase] has normalised.
var (
	// settingName matches a name whose value is not a credential.
	settingName = lazy.Regexp(`(^|_)((db|host|user|bucket)?name|host|domain|fqdn|ip|cidr|port|user|email|arn|bucket|identifier|engine|driver|` +
		`protocol|scheme|region|zone|namespace|image|version|type|(ssl)?mode|level|enabled|description|existing_secret|ref)s?$`)
	// locationName matches names such as "url". These are settings, unless the rest of the name suggests that knowing
	// the location grants access.
	locationName = lazy.Regexp(`(^|_)(url|uri|endpoint|address|addr)$`)
	identityName = lazy.Regexp(`(^|_)(tenant|subscription|client|application|project|account|zone)_id$`)
	// objectName matches an ambiguous key, such as "database", whose value may be either that object's name or its
	// password.
	objectName = lazy.Regexp(`(^|_)(database|db|schema|table|server|cluster|instance|queue|topic|group|role|project|account|tenant|environment|stage|prefix)$`)
	// doubtfulName adds to [redact.Member] the names that may hold a credential, or that say nothing about their value.
	doubtfulName = lazy.Regexp(`hook|licen[cs]e|cookie|session|phrase|mnemonic|bearer|jwt|hmac|nonce|pepper|answer|external_id|community|` +
		`(^|_)(dsn|connection_string|creds?|login|args?|command|cmd|entrypoint)$|^(value|data|text|content|plaintext|)$`)
	// storeName matches an object that may keep each credential under the name of its owner.
	storeName = lazy.Regexp(`(^|_)(secrets?|credentials?|creds|logins|users|accounts|auth)$`)
	// storedName matches the attributes in which a secret store keeps a whole secret.
	storedName = lazy.Regexp(`^(value|data|data_json|payload|plaintext|raw|)$`)
	// passwordName matches keys such as "password". An object with such a key is a single login, and its other members
	// describe that login.
	passwordName = lazy.Regexp(`^((db_|master_|admin_)?(password|passwd|pass|pwd)|private_key|client_secret|secret_access_key)$`)

	wordStart = lazy.Regexp(`([a-z0-9])([A-Z])`)
)

// snakeCase returns db_host for dbHost, DB_HOST and db-host.
func snakeCase(name string) string {
	words := splitWords(wordStart().ReplaceAllString(name, "${1}_${2}"), "-_./ ")
	return strings.ToLower(strings.Join(words, "_"))
}

// isLogin reports whether an object with these keys has a password of its own.
func isLogin(keys []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return passwordName().MatchString(snakeCase(key)) })
}

// labelOf returns the name that describes a member. That is its key, except for the value in {name: ..., value: ...},
// which the name member describes.
func labelOf(object map[string]any, key string) string {
	if strings.EqualFold(key, "value") {
		for _, sibling := range []string{"name", "Name"} {
			if label, ok := object[sibling].(string); ok {
				return label
			}
		}
	}
	return key
}

// namesSetting reports whether an attribute's name is that of a setting, such as a host. Such an attribute may be
// marked sensitive only because its value was read from a secret document.
func namesSetting(name string) bool {
	name = snakeCase(name)
	return settingName().MatchString(name) || locationName().MatchString(name) || identityName().MatchString(name) || objectName().MatchString(name)
}

// plainMax is the maximum length of a secret document's member that can count as harmless.
const plainMax = 512

// plainnessOf decides whether the text at this position is a harmless member of a secret document, such as a host.
func (p position) plainnessOf(text string) plainness {
	if p.class <= member && isPublicKey(text) {
		return plainSetting
	}
	if p.class != member || len(text) > plainMax || strings.Contains(strings.TrimSpace(text), "\n") {
		return notPlain
	}
	found := p.matchMember(text)
	if found == notPlain || AssignsCredential(text) || p.presumed && !p.isReferenceOrMeasure(text) {
		return notPlain
	}
	return found
}

// isReferenceOrMeasure reports whether text is an ID, an address or a measure. Unlike a name, it is not in a form that a
// person would choose for a secret.
func (p position) isReferenceOrMeasure(text string) bool {
	isID := identifierName().MatchString(snakeCase(p.label)) && !shortName().MatchString(text)
	return isID || amazonName().MatchString(text) || hasTechnicalForm(text)
}

// looksLikeCredential reports whether the name or the value of a member that is not plain gives a reason to hide it.
// Other members are only unfamiliar, as most of the settings around a password are.
func (p position) looksLikeCredential(text string) bool {
	if p.grouped || p.inStore || namesCredential(p.label) || looksGenerated(text) {
		return true
	}
	name := snakeCase(p.label)
	isSuspect := redact.Member.IsSecret(name) || doubtfulName().MatchString(name)
	return isSuspect && !isOrdinaryValue(text) && !strings.Contains(text, "\n")
}

func (p position) matchMember(text string) plainness {
	name := snakeCase(p.label)
	suspect := redact.Member.IsSecret(name) || doubtfulName().MatchString(name)
	isSetting := settingName().MatchString(name)
	isLocation := locationName().MatchString(name) || p.inLogin && objectName().MatchString(name)
	switch {
	case amazonName().MatchString(text):
		return plainSetting
	case p.grouped && !p.inLogin, suspect && !isSetting:
		return notPlain
	case suspect: // the name suggests both a secret and a setting, as secret_name and auth_user do
		return plainIf(isOrdinaryValue(text), plainSetting)
	case identifierName().MatchString(name) && identifier().MatchString(text):
		return plainSetting
	case identityName().MatchString(name):
		return plainIf(uuid().MatchString(text) || isSettingValue(text), plainSetting)
	case isSetting || isLocation:
		return plainIf(isSettingValue(text), plainSetting)
	case p.grouped, p.inStore && !p.inLogin:
		return notPlain
	}
	return plainIf(isOrdinaryValue(text), plainValue)
}

func plainIf(condition bool, reason plainness) plainness {
	if condition {
		return reason
	}
	return notPlain
}

const (
	lowerWord = `([a-z]{1,16}|\d{1,5}|[a-z]{1,3}\d{1,2}[a-z]?|\d{1,2}[a-z])` // such as orders, 2, ec2 or 1a
	camelWord = `([A-Z]?[a-z]{2,16}([A-Z][a-z]{2,16}|I[dDpP]|D[bB]|ARN|UR[LI])*)`
	upperWord = `([A-Z]{1,16}\d?)`
)

var (
	amazonName = lazy.Regexp(`^arn:aws[a-z-]*:[a-z0-9-]+:[a-z0-9-]*:(\d{12}|aws)?:[\w/:.*+=@-]+$`)
	uuid       = lazy.Regexp(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
	version    = lazy.Regexp(`^v?\d{1,4}(\.\d{1,4}){1,2}$`)
	quantity   = lazy.Regexp(`^\d{1,4}(m|ms|s|h|[KMGT]i?B?)$`) // a size or a duration
	// location splits a host, a URL or an image that has no user and no query into its host and its path.
	location = lazy.Regexp(`^((?:[a-z][a-z0-9+]*:){1,2}//)?([\w*.-]+)(?::\d{1,5})?(/[\w./-]*?(?::(?:latest|v?\d[\d.]{0,9}))?)?$`)
	hostName = lazy.Regexp(`^(([\w*-]+\.)+(com|net|org|io|dev|cloud|aws|internal|local)|([a-z0-9*-]+\.){2,}[a-z]{2,12})\.?$`)
	pathWord = lazy.Regexp(`^(` + lowerWord + `|` + camelWord + `|\d{12})$`)
	// shortName matches a name of two or three words, which is too short for a passphrase.
	shortName = lazy.Regexp(`^[a-z]{1,16}([-_.]` + lowerWord + `){1,2}$`)

	settingWord = lazy.Regexp(`^([a-z]{1,32}\d{0,8}|\d{1,32}|` + lowerWord + `|` + camelWord + `\d{0,4}|` + upperWord + `)$`)
	// uniqueSuffix matches the generated part that makes a name unique. It is too short for a token.
	uniqueSuffix = lazy.Regexp(`^[a-z0-9]{1,12}$`)
	plainKey     = lazy.Regexp(`^(` + lowerWord + `([-_./]` + lowerWord + `)*|` + upperWord + `(_` + upperWord + `)*|` + camelWord + `([-_ ]` + camelWord + `)*)$`)
)

// isOrdinaryValue reports whether a value is no credential, whatever its name.
func isOrdinaryValue(text string) bool {
	if hasTechnicalForm(text) {
		return true
	}
	return (IsCommon(text) || shortName().MatchString(text)) && !passwordWord().MatchString(text)
}

func hasTechnicalForm(text string) bool {
	return isAddress(text) || objectID().MatchString(text) || version().MatchString(text) || quantity().MatchString(text)
}

// isAddress reports whether text is an IP address, a host, a path, or a URL that grants no access.
func isAddress(text string) bool {
	if _, err := netip.ParsePrefix(text); err == nil {
		return true
	}
	if strings.HasPrefix(text, "/") {
		return isReadablePath(text)
	}
	parts := location().FindStringSubmatch(text)
	if parts == nil {
		return false
	}
	scheme, host, path := parts[1], parts[2], parts[3]
	_, notIP := netip.ParseAddr(host)
	isHost := notIP == nil || hostName().MatchString(host) || scheme+path != "" && isReadablePath(host)
	return isHost && isReadablePath(path)
}

// isReadablePath reports whether a path has only words. A generated part may be a token, as in a webhook's URL.
func isReadablePath(path string) bool {
	return !slices.ContainsFunc(splitWords(path, "/-_.:"), func(word string) bool { return !pathWord().MatchString(word) })
}

// isSettingValue reports whether a value whose name suggests a setting, such as a host, also looks like a setting.
func isSettingValue(text string) bool {
	if isOrdinaryValue(text) {
		return true
	}
	if user, host, isEmail := strings.Cut(text, "@"); isEmail && hostName().MatchString(host) {
		text = user
	}
	words := splitWords(text, "-_. ")
	generated := slices.DeleteFunc(slices.Clone(words), settingWord().MatchString)
	hasSuffix := len(generated) == 1 && len(words) > 1 && uniqueSuffix().MatchString(generated[0])
	return len(words) > 0 && (len(generated) == 0 || hasSuffix) && !uuid().MatchString(text)
}

func splitWords(text, separators string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(separators, r) })
}

// isPlainKey reports whether a key of a secret document is a name. Tokens can be keys too.
func isPlainKey(key string) bool {
	return len(key) < headLen || isPlainWord(key) || plainKey().MatchString(key) || hostName().MatchString(key)
}
