package identity

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Naming holds the name rules for one resource type.
type Naming struct {
	what    string
	longest int
	spaces  bool // between other characters
}

// OrganisationName returns the rules for organisation names. All four namings accept the names that
// Terraform Cloud clients and go-tfe's tests use: an organisation's name appears in URLs as its id,
// "foo-" and a UUID name a project, and "foo bar" is a team
// (docs/operations/identity.md#names-and-ids).
func OrganisationName() Naming { return Naming{what: "organisation", longest: 40} }

// ProjectName returns the rules for project names.
func ProjectName() Naming { return Naming{what: "project", longest: 40, spaces: true} }

// StackName returns the rules for the names of stacks, which clients know as workspaces.
func StackName() Naming { return Naming{what: "stack", longest: 90} }

// TeamName returns the rules for team names.
func TeamName() Naming { return Naming{what: "team", longest: 90, spaces: true} }

// PolicyName returns the rules for the names of policies stored on the server.
func PolicyName() Naming { return Naming{what: "policy", longest: 90} }

// PolicySetName returns the rules for policy set names.
func PolicySetName() Naming { return Naming{what: "policy set", longest: 90} }

// Check validates a name. A valid name is a single path or URL element with no special meaning,
// cannot be mistaken for a flag, and has no look-alike letters from other alphabets.
func (n Naming) Check(name string) error {
	switch {
	case name == "":
		return n.invalidNameError("must not be empty")
	case len(name) > n.longest:
		return n.invalidNameError("too long")
	case strings.Trim(name, n.alphabet()) != "":
		return n.invalidNameError("contains an unsupported character")
	case name[0] == '-':
		return n.invalidNameError("must not start with -")
	case strings.TrimSpace(name) != name || strings.Contains(name, "  "):
		return n.invalidNameError("must not have leading, trailing or repeated spaces")
	}
	return nil
}

func (n Naming) alphabet() string {
	if n.spaces {
		return digits62 + "-_ "
	}
	return digits62 + "-_"
}

// invalidNameError never quotes the name, which may have any length and content.
func (n Naming) invalidNameError(why string) *problem.Error {
	also := "- and _"
	if n.spaces {
		also = "-, _ and single spaces between words"
	}
	return problem.New(api.Invalid, "invalid %s name: %s", n.what, why).
		WithHint("use 1 to %d letters (a to z, A to Z), digits, %s; do not start with -", n.longest, also)
}

// Maximum lengths of tag keys and values, in bytes.
const (
	tagKeyMax   = 128
	tagValueMax = 256
)

// CheckTag validates a tag. A key must be usable in a comma-separated list, and a value is one line
// of text (docs/reference/protocol.md#tags).
func CheckTag(key, value string) error {
	const more = "-_.:/=+@ "
	switch {
	case key == "" || len(key) > tagKeyMax || strings.Trim(key, digits62+more) != "" || strings.TrimSpace(key) != key:
		return problem.New(api.Invalid, "invalid tag key: empty, too long or contains an unsupported character").
			WithHint("1 to %d letters (a to z, A to Z), digits and any of %s", tagKeyMax, strings.TrimSpace(more))
	case len(value) > tagValueMax || !utf8.ValidString(value) || strings.ContainsFunc(value, unicode.IsControl):
		return problem.New(api.Invalid, "invalid tag value: too long or not a single line of text").
			WithHint("at most %d bytes", tagValueMax)
	}
	return nil
}
