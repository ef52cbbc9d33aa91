package gate

import (
	"fmt"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An ApprovalRequirement says whose approval a stack's runs need. Under the zero value, one
// confirmation by anyone who may apply is enough (docs/reference/runs.md#approvals).
type ApprovalRequirement struct {
	Required       int      `json:"required"`
	Teams          []string `json:"teams,omitempty"` // IDs; empty allows any team
	NoSelfApproval bool     `json:"no_self_approval"`
}

// NewApprovalRequirement returns a rule whose required approvals exclude a run's authors, unless allowAuthors is set.
func NewApprovalRequirement(required int, teams []string, allowAuthors bool) ApprovalRequirement {
	return ApprovalRequirement{Required: required, Teams: teams, NoSelfApproval: required > 0 && !allowAuthors}
}

// AllowsAuthors reports whether the approval of a run's author counts among the required ones.
func (r ApprovalRequirement) AllowsAuthors() bool { return r.Required > 0 && !r.NoSelfApproval }

// Validate rejects a rule that is out of range or whose restrictions would have no effect.
func (r ApprovalRequirement) Validate() error {
	switch {
	case r.Required < 0 || r.Required > 10 || len(r.Teams) > 50:
		return problem.New(api.Invalid, "invalid approval rule: it can require 0 to 10 approvals from at most 50 teams")
	case r.Required == 0 && (r.NoSelfApproval || len(r.Teams) > 0):
		return problem.New(api.Invalid, "invalid approval rule: restricting approvers needs at least one required approval")
	}
	return nil
}

// Equal reports whether two rules admit the same approvers.
func (r ApprovalRequirement) Equal(other ApprovalRequirement) bool {
	return r.Required == other.Required && r.NoSelfApproval == other.NoSelfApproval &&
		slices.Equal(slices.Sorted(slices.Values(r.Teams)), slices.Sorted(slices.Values(other.Teams)))
}

// An Approval accepts one plan with one set of policy results.
type Approval struct {
	By          identity.Principal `json:"by"`
	At          time.Time          `json:"at"`
	Plan        string             `json:"plan"`
	Composition string             `json:"composition"`         // "" if no policy applies
	Automatic   bool               `json:"automatic,omitempty"` // from auto-apply
}

// A Review holds the facts that only a server can vouch for.
type Review struct {
	Rule      ApprovalRequirement `json:"rule"`
	Authors   []string            `json:"authors"` // IDs of the run's creator and the configuration's uploader
	Approvals []Approval          `json:"approvals"`
	// Approvers maps the ID of each approver who may still apply to their current teams.
	Approvers map[string][]string `json:"approvers"`
	// Held is set for a pull request's run until the pull request meets its own requirements for an apply.
	Held bool `json:"held,omitempty"`
}

// Held returns the refusal for [Review.Held].
func Held() problem.Notice {
	return problem.Notice{Code: HeldByRollout, What: "approval", Message: "the run belongs to a rollout",
		Hint: "apply it from its pull request, or without one from its rollout"}
}

// CompositionDigest returns the digest of a warrant's policy results, or "".
func CompositionDigest(w api.Warrant) string {
	if w.Composition == nil {
		return ""
	}
	return w.Composition.Digest
}

// Ineligible explains why the principal cannot give a required approval, or returns "".
func (r Review) Ineligible(who identity.Principal) string {
	allowed := func(team string) bool { return slices.Contains(r.Rule.Teams, team) }
	switch {
	case r.Rule.Required == 0:
		return ""
	case who.Kind != identity.Person:
		return "required approvals must come from users, not team or organisation tokens"
	case r.Rule.NoSelfApproval && slices.Contains(r.Authors, who.ID):
		return "the stack does not allow approving your own run"
	case len(r.Rule.Teams) > 0 && !slices.ContainsFunc(r.Approvers[who.ID], allowed):
		return "you are not in a team that approves this stack's runs"
	}
	return ""
}

// Count returns the number of distinct eligible approvers of w, and whether anyone who
// may apply has confirmed it.
func (r Review) Count(w api.Warrant) (approvers int, confirmed bool) {
	counted := map[string]bool{}
	for _, a := range r.Approvals {
		if _, may := r.Approvers[a.By.ID]; !may || hasChanged(a.Plan, w.Binding.Plan) || a.Composition != CompositionDigest(w) {
			continue
		}
		confirmed = true
		if !a.Automatic && r.Ineligible(a.By) == "" {
			counted[a.By.ID] = true
		}
	}
	return len(counted), confirmed
}

func (r Review) approvalRefusals(w api.Warrant) []problem.Notice {
	hint := problem.ApproveRun.For(w.Run)
	switch n, confirmed := r.Count(w); {
	case n < r.Rule.Required:
		if r.Rule.NoSelfApproval {
			hint = hint.Between("", " (as a user other than the run's author)")
		}
		return []problem.Notice{newRefusal("approval", fmt.Sprintf("the run needs %s and has %d", problem.Count(r.Rule.Required, "approval", "approvals"), n), hint)}
	case r.Held:
		return []problem.Notice{Held()}
	case !confirmed:
		return []problem.Notice{newRefusal("approval", "the run is not confirmed", hint)}
	}
	return nil
}
