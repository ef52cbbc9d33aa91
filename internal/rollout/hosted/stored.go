package hosted

import (
	"encoding/json"

	"github.com/assize-iac/assize/internal/rollout/require"
)

// The stored form has a stack's requirements in several JSON fields of the stack and of its rollout.

type plainMember Member // a Member without its JSON methods, so that encoding does not recurse

type storedMember struct {
	*plainMember
	Teams    []string   `json:"teams"`
	Owners   [][]string `json:"owners"`
	Requires struct {
		require.Set
		// The number of required approvals; nil if an older release stored that number only for the whole rollout.
		Approvals *int `json:"approvals"`
		// Mergeable is nil if an older release, in which it was off by default, stored the stack.
		Mergeable *bool  `json:"mergeable"`
		Branch    string `json:"branch,omitempty"`
		Secrets   bool   `json:"secrets,omitempty"`
	} `json:"requires"`
}

// MarshalJSON returns the stored form of m.
func (m *Member) MarshalJSON() ([]byte, error) {
	stored := storedMember{plainMember: (*plainMember)(m), Teams: m.Requires.Teams, Owners: m.Requires.Owners}
	stored.Requires.Set = m.Requires
	stored.Requires.Teams = nil
	stored.Requires.Owners = nil
	stored.Requires.Approvals = &m.Requires.Approvals
	stored.Requires.Mergeable = &m.Requires.Mergeable
	stored.Requires.Branch = m.AppliedFrom
	stored.Requires.Secrets = m.NeedsSecrets
	return json.Marshal(stored)
}

// UnmarshalJSON reads the stored form of a member. [Rollout.DecodeLegacy] then adds the requirements that
// older releases store in the rollout.
func (m *Member) UnmarshalJSON(data []byte) error {
	stored := storedMember{plainMember: (*plainMember)(m)}
	if err := json.Unmarshal(data, &stored); err != nil {
		return err
	}

	m.Requires = stored.Requires.Set
	m.Requires.Mergeable = stored.Requires.Mergeable == nil || *stored.Requires.Mergeable
	m.Requires.Teams = stored.Teams
	m.Requires.Owners = stored.Owners
	m.AppliedFrom = stored.Requires.Branch
	m.NeedsSecrets = stored.Requires.Secrets
	m.lacksCount = stored.Requires.Approvals == nil
	if !m.lacksCount {
		m.Requires.Approvals = *stored.Requires.Approvals
	}
	return nil
}

type plainRules Rules

type storedRules struct {
	*plainRules
	Approvals  *int  `json:"approvals"`
	CodeOwners *bool `json:"code_owners"`
	FourEyes   *bool `json:"four_eyes"`
}

func (rules *Rules) asStored() *storedRules {
	root := &rules.Root
	return &storedRules{plainRules: (*plainRules)(rules), Approvals: &root.Approvals, CodeOwners: &root.CodeOwner, FourEyes: &root.FourEyes}
}

// MarshalJSON returns the stored form of the rules.
func (rules Rules) MarshalJSON() ([]byte, error) { return json.Marshal(rules.asStored()) }

// UnmarshalJSON reads the stored form.
func (rules *Rules) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, rules.asStored()) }

// Encode returns the stored form of r.
func (r *Rollout) Encode() ([]byte, error) {
	stored := *r
	stored.Typed = true
	stored.Rules.Root.FourEyes = r.NeedsFourEyes()
	return json.Marshal(stored)
}

// CompleteDecoding adds to a decoded rollout the parts that the database stores beside it, and then calls [Rollout.DecodeLegacy].
func (r *Rollout) CompleteDecoding(members Members, number int64) {
	r.Members = members
	r.Number = number
	r.DecodeLegacy()
}

// WithoutMembers returns a shallow copy of r that has no stacks, as in a list of rollouts.
func (r *Rollout) WithoutMembers() *Rollout {
	copied := *r
	copied.Members = nil
	return &copied
}

// decodeRequirements gives each stack the requirements that older releases store once for the rollout.
func (r *Rollout) decodeRequirements() {
	root := r.Rules.Root
	for _, m := range r.Members.ownMembers() {
		m.Requires.CodeOwner = m.Requires.CodeOwner || root.CodeOwner
		m.Requires.FourEyes = m.Requires.FourEyes || root.FourEyes
		if m.lacksCount {
			m.Requires.Approvals = root.Approvals
		}
	}
}
