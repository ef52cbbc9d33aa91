package pullrequest

import (
	"context"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// readApproved returns the last approved rollout, or nil if it is no longer stored.
func (p *pass) readApproved(ctx context.Context) (approved *rollout.Remote, err error) {
	approved, err = p.Store.StoredRollout(ctx, p.Approved)
	if err != nil && problem.Code(err) == api.NotFound {
		return nil, nil
	}
	return approved, err
}

// hasUnappliedChanges reports whether an approval of m covered changes that are still to be made.
func hasUnappliedChanges(m *rollout.Member) bool {
	return m != nil && m.Summary != nil && !m.Linked && !m.Is(api.StackUnchanged, api.StackApplied)
}

// droppedSinceApproval returns the keys of the stacks whose approved changes r lacks altogether.
func (p *pass) droppedSinceApproval(ctx context.Context, r *rollout.Remote) (keys []string, err error) {
	if p.Approved == "" {
		return nil, nil
	}
	approved, err := p.readApproved(ctx)
	if err != nil || approved == nil {
		return nil, err
	}
	for _, m := range approved.Members {
		if r.Member(m.Key) == nil && hasUnappliedChanges(m) {
			keys = append(keys, m.Key)
		}
	}
	return keys, nil
}

// compareWithApproval records how a stack's new plan relates to its last approved one.
func (p *pass) compareWithApproval(ctx context.Context, m *rollout.Member, planned control.ForgePlan, x *postgres.Run) (err error) {
	m.SinceApproval, m.ApprovalNote = "", ""
	if p.Approved == "" || p.Approved == p.rollout.ID {
		return nil
	}
	if p.approved == nil {
		if p.approved, err = p.readApproved(ctx); err != nil {
			return err
		}
	}
	var approved *rollout.Member
	if p.approved != nil {
		approved = p.approved.Member(m.Key)
	}
	if !x.HasChanges {
		sameUpdate := x.UpdatesState && approved != nil && approved.Summary != nil && *approved.Summary == api.Summary{}
		if hasUnappliedChanges(approved) && !sameUpdate {
			m.ApprovalNote = "The plan has no changes now: the approved ones will not be applied."
		}
		return nil
	}
	var reviewed string
	if approved != nil {
		reviewed = approved.Run
	}
	edited := p.approved != nil && p.approved.Head != p.rollout.Head
	// After the merge, the question is only whether the plan stays within the approved one.
	if m.SinceApproval, m.Review.SinceApproval, err = p.compareWithReviewed(ctx, m, reviewed, planned, edited && p.PullRequest.Open); err != nil {
		return err
	}
	if !edited {
		p.Diverged = p.Diverged || m.SinceApproval != "" // planning a commit again must not stretch its approvals
		return nil
	}
	if approved != nil {
		m.ApprovalNote = fmt.Sprintf("Plans do not show edits to provider settings, to provisioners or to values that are known only after the apply. "+
			"For those, read the commits since %.8s.", p.approved.Head)
	}
	if m.SinceApproval == "" {
		m.ApprovalNote = "The plan reads the same as the approved one. " + m.ApprovalNote
	}
	return nil
}
