// Package identity defines principals, IDs, names, permissions, roles, tokens and the
// audit hash chain. It does no I/O: callers supply randomness and time.
package identity

import (
	"math/big"
	"strings"
)

// A Kind is a type of principal.
type Kind string

// The kinds of principals.
const (
	Person Kind = "person"
	Bearer Kind = "token" // a team or organisation token; a user's token acts as the user
	Runner Kind = "runner"
	Job    Kind = "job"    // a CI job, identified by its OpenID Connect token
	Server Kind = "server" // the server itself, for its own actions; no token has this kind
)

// A Principal is an identity that performs actions.
type Principal struct {
	Kind         Kind   `json:"kind"`
	ID           string `json:"id"`
	Name         string `json:"name"`
	Organisation string `json:"organisation,omitempty"` // id; "" for a user, who can belong to several

	// SSO means that an identity provider authenticated the user, rather than an API token.
	// They keep their roles in organisations that disable user tokens.
	SSO bool `json:"-"`
}

// An ID's prefix identifies its resource type (docs/operations/identity.md#names-and-ids).
const (
	OrganisationID = "org_"
	ProjectID      = "prj_"
	StackID        = "stk_"
	UserID         = "usr_"
	TeamID         = "team_"
	MembershipID   = "mem_"
	GrantID        = "grt_"
	TokenID        = "tok_"
)

// idDigits is the number of base 62 digits that hold an ID's 128 bits.
const idDigits = 22

// NewID returns an ID with this prefix. The caller supplies the random bytes.
func NewID(prefix string, random [16]byte) string { return prefix + encodeBase62(random[:], idDigits) }

// IsID reports whether text is a well-formed ID with this prefix. The resource need not exist.
func IsID(prefix, text string) bool {
	rest, ok := strings.CutPrefix(text, prefix)
	return ok && len(rest) == idDigits && !strings.ContainsFunc(rest, notBase62)
}

func notBase62(r rune) bool {
	return (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
}

// digits62 is the base-62 alphabet of [big.Int.Text]. Alphanumeric strings need no URL escaping and can be
// selected with a double click.
const digits62 = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

// encodeBase62 is data as one number of this many digits.
func encodeBase62(data []byte, width int) string {
	text := new(big.Int).SetBytes(data).Text(62)
	return strings.Repeat("0", width-len(text)) + text
}
