package redact

import (
	"regexp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// A Name is a kind of name that can suggest that its value is a secret. Each kind has its own pattern, because a wrong match
// costs more in some places. The less other evidence there is, the stricter the pattern.
type Name uint8

// The kinds of name.
const (
	Setting        Name = iota // the name of an environment variable, an option or a backend setting
	Member                     // a name in or beside a sensitive value; a matching name's value always counts as a secret
	Group                      // the name of an object whose members are all secrets; "credentials" does not match
	Attribute                  // an attribute that a plan does not mark as sensitive; kms_key_arn and secret_name do not match
	StateAttribute             // an attribute in a state, where older tools do not record what a provider's schema marks
	Output                     // an output whose declaration and value are both unreadable
	FormerOutput               // an output of an unreadable module, which a Terragrunt unit has stopped using
	Line                       // a line of a decoded script; a matching line is not shown as context in a diff
)

var secretNames = [...]func() *regexp.Regexp{
	Setting: lazy.Regexp(`(?i)secret|token|passw|passphrase|api_?key|access_?key|private_?key|credential|` +
		`(conn_?str|connection_?string|(encryption|storage|account)_?key|customer_(provided_)?key|keyfile_json|client_(certificate|key(_data)?)|http_auth|\bTF_ENCRYPTION)\b`),
	Member: lazy.Regexp(`(?i)pass|pwd|secret|token|key|credential|auth|cert|private|salt|seed|hash|signature|` +
		`(^|[^a-z])(pw|pin|psk|otp|code|result)s?([^a-z]|$)`),
	Group: lazy.Regexp(`(?i)passw|passphrase|pwd|token|keys?$|(^|[^a-z])(pw|pin)s?$`),
	Attribute: lazy.Regexp(`(?i)((^|[^a-z])(pw|pass|dsn|auth)|password|passwd|passphrase|pwd|secret|token|credential|kubeconfig|` +
		`(private|api|secret|access|master|primary|secondary)_?key(_?(pem|openssh))?|connection_?string)s?$`),
	StateAttribute: lazy.Regexp(`(?i)(password|passphrase|secret|token|credentials|(private|secret|access|api|client|primary|secondary)_key|` +
		`connection_string|kube_?config)(_(pem|openssh|pem_pkcs8|string|binary|data|raw))?$`),
	Output:       lazy.Regexp(`(?i)(pass(word|wd|phrase)?|pwd?|secret|token|(private|api|access)_key|credential|connection_string|dsn)s?$`),
	FormerOutput: lazy.Regexp(`(?i)^$|pass|pw|secret|token|key|credential|auth|cert|connection|dsn|ur[il]`),
	Line:         lazy.Regexp(`(?i)pass|pwd|secret|token|key|auth|login|credential`),
}

// attributeStems are words of which every secret [Attribute] or [StateAttribute] name contains at least one. Checking them first rules out most of
// a large plan's names, for which the full pattern would be slow.
var attributeStems = []string{"pw", "pass", "dsn", "auth", "secret", "token", "credential", "kube", "key", "string"}

// IsSecret reports whether a name of this kind suggests that its value is a secret.
func (n Name) IsSecret(name string) bool {
	lower := strings.ToLower(name)
	hasStem := func(stem string) bool { return strings.Contains(lower, stem) }
	return (n != Attribute && n != StateAttribute || slices.ContainsFunc(attributeStems, hasStem)) && secretNames[n]().MatchString(name)
}
