package identity

import (
	"cmp"
	"crypto/subtle"
	"hash/crc32"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A TokenKind is the type of a token's owner.
type TokenKind string

// The kinds of tokens. Any may expire; the expiry is stored with the token, not encoded in it.
const (
	UserToken         TokenKind = "user"
	TeamToken         TokenKind = "team"
	OrganisationToken TokenKind = "organisation"
	AgentToken        TokenKind = "agent"
	RunToken          TokenKind = "run"
)

// DefaultLifetime returns how long a new token of this kind lasts if its creator does not choose.
func (k TokenKind) DefaultLifetime() time.Duration {
	const day = 24 * time.Hour
	if k == UserToken {
		return 90 * day
	}
	return 365 * day
}

// AdminTokenDescription identifies the token that the server issues to its built-in administrator.
const AdminTokenDescription = "the administrator's, in the file admin-token"

// letters maps each kind to its letter in a token.
var letters = map[TokenKind]string{UserToken: "u", TeamToken: "t", OrganisationToken: "o", AgentToken: "a", RunToken: "r"}

// The parts of a token: assize_u_, the secret, the checksum. A scanner finds one
// with assize_[utoar]_[0-9A-Za-z]{49} (docs/operations/identity.md#token-format).
const (
	tokenPrefix    = "assize_"
	secretDigits   = 43 // enough for 256 bits in base 62
	checksumDigits = 6  // enough for a 32-bit CRC
)

// A Token is a bearer secret. It prints as its kind alone, so that no log or message can hold it by
// accident.
type Token struct {
	kind TokenKind
	text *string // a pointer, because fmt does not call String on unexported fields
}

// NewToken returns a token of this kind, or the zero Token for an unknown kind. The caller supplies
// the random bytes.
func NewToken(kind TokenKind, random [32]byte) Token {
	letter, ok := letters[kind]
	if !ok {
		return Token{}
	}
	text := tokenPrefix + letter + "_" + encodeBase62(random[:], secretDigits)
	text += crcChecksum(text)
	return Token{kind: kind, text: &text}
}

// ParseToken parses a presented token. It accepts only the form that [NewToken] produces, and
// errors never quote the text. The checksum does not authenticate: it distinguishes typos and false
// scanner hits from revoked tokens without a database query.
func ParseToken(text string) (Token, error) {
	rest, ok := strings.CutPrefix(text, tokenPrefix)
	if !ok {
		return Token{}, noToken("not an Assize token")
	}
	letter, digits, _ := strings.Cut(rest, "_")
	kind := kindOf(letter)
	switch {
	case kind == "":
		return Token{}, noToken("unsupported token type")
	case len(digits) != secretDigits+checksumDigits:
		return Token{}, noToken("wrong length")
	case strings.Trim(digits, digits62) != "":
		return Token{}, noToken("contains characters other than letters and digits")
	}
	body := text[:len(text)-checksumDigits]
	if crcChecksum(body) != text[len(body):] {
		return Token{}, noToken("checksum mismatch")
	}
	text = strings.Clone(text) // copy it, or the substring would keep a whole request in memory
	return Token{kind: kind, text: &text}, nil
}

// kindOf returns the token kind with this letter, or "".
func kindOf(letter string) TokenKind {
	for kind, l := range letters {
		if l == letter {
			return kind
		}
	}
	return ""
}

// crcChecksum returns the CRC-32 of text.
func crcChecksum(text string) string {
	sum := crc32.ChecksumIEEE([]byte(text))
	return encodeBase62([]byte{byte(sum >> 24), byte(sum >> 16), byte(sum >> 8), byte(sum)}, checksumDigits)
}

func noToken(why string) *problem.Error {
	return problem.New(api.Unauthenticated, "invalid token: %s", why).
		WithHint("copy the whole token again, or log in again; a token begins with %s and is shown only once", tokenPrefix)
}

// Kind returns the token's kind, or "" for the zero Token.
func (t Token) Kind() TokenKind { return t.kind }

// Reveal returns the secret, for showing to its owner once, or "" for the zero Token.
func (t Token) Reveal() string {
	if t.text == nil {
		return ""
	}
	return *t.text
}

// String returns the token's kind, never its secret.
func (t Token) String() string {
	if t.text == nil {
		return "(no token)"
	}
	return "(" + string(t.kind) + " token)"
}

// GoString keeps the secret out of %#v.
func (t Token) GoString() string { return t.String() }

// Digest returns a token's stored form: "sha256:" and 64 hex digits, or "" for the zero Token. 256
// random bits cannot be guessed, so no salt or slow hash is needed.
func (t Token) Digest() string {
	if t.text == nil {
		return ""
	}
	return digestOf([]byte(*t.text))
}

// Is reports, in constant time, whether digest matches the token. The zero Token matches no digest.
func (t Token) Is(digest string) bool {
	return t.text != nil && subtle.ConstantTimeCompare([]byte(t.Digest()), []byte(digest)) == 1
}

// A Credential is a token's metadata, without the secret.
type Credential struct {
	ID           string    `json:"id"`
	Kind         TokenKind `json:"kind"`
	Owner        string    `json:"owner"`                  // id of the user, team or organisation
	Organisation string    `json:"organisation,omitempty"` // id; "" for a user's
	Description  string    `json:"description"`
	Created      time.Time `json:"created"`
	Expires      time.Time `json:"expires,omitzero"`     // zero: never
	CreatedBy    string    `json:"created_by,omitempty"` // id of a user, or of the team or organisation whose token created this one
	Used         time.Time `json:"used,omitzero"`        // time of the last use, to the minute; zero: never
	Single       bool      `json:"single,omitempty"`     // the owner's one unnamed token; creating it again replaces it
	Digest       string    `json:"-"`                    // the token's digest; never exposed
}

// Check rejects a token that does not match c or is not valid at the given time. Distinguishing the
// two is safe, since only the token's holder learns that it expired.
func (c Credential) Check(t Token, at time.Time) error {
	switch {
	case !t.Is(c.Digest) || t.kind != c.Kind:
		return noToken("it is unknown or has been revoked")
	case !c.Expires.IsZero() && !at.Before(c.Expires):
		return noToken("it expired at "+c.Expires.UTC().Format(time.RFC3339)).WithHint("%s", c.describeRenewal())
	}
	return nil
}

// describeRenewal says how the holder of an expired token gets a new one.
func (c Credential) describeRenewal() string {
	switch {
	case c.Kind == AgentToken:
		return "set ASSIZE_AGENT_TOKEN to a new token from: assize agent token create " + c.Owner
	case c.Kind == OrganisationToken:
		return "ask an owner for a new token: assize token create DESCRIPTION --role ROLE --owner " + c.Owner
	case c.Kind == TeamToken:
		return "ask an owner for a new token: assize token create DESCRIPTION --owner " + c.Owner
	case c.Description == AdminTokenDescription:
		return "restart the server, which writes a new admin-token, and log in with that; if DATABASE_URL is set, run assize server admin-token instead"
	}
	return "log in again; without single sign-on or another token, ask a site administrator for one: assize token create DESCRIPTION --owner " + c.Owner
}

// Principal returns the principal for c's token: the user with this name, or the token itself,
// named by its description or ID so that every lock holder has a name.
func (c Credential) Principal(user string) Principal {
	if c.Kind == UserToken {
		return Principal{Kind: Person, ID: c.Owner, Name: user}
	}
	return Principal{Kind: Bearer, ID: c.ID, Name: cmp.Or(c.Description, c.ID), Organisation: c.Organisation}
}
