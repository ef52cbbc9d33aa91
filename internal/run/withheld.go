package run

// A WithheldSecret is a stored secret that nobody has chosen to give to the plans of unapproved pull requests.
type WithheldSecret struct {
	Name string      `json:"name"`
	Env  bool        `json:"env,omitempty"`
	Of   SecretOwner `json:"of"`

	Former bool `json:"former,omitempty"` // only an earlier value is withheld, which the stack's state holds
}

// A SecretOwner is the object on which a secret is stored. An SSH key is its own owner.
type SecretOwner struct {
	Kind    OwnerKind `json:"kind"`
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Pattern string    `json:"pattern,omitempty"` // selects a repository's stacks
}

// An OwnerKind is a kind of [SecretOwner].
type OwnerKind string

// The kinds of owners.
const (
	OfStack      OwnerKind = "stack"
	OfRepository OwnerKind = "repository"
	OfProject    OwnerKind = "project"
	OfSet        OwnerKind = "set"
	OfSSHKey     OwnerKind = "ssh-key"
)
