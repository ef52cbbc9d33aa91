package commits

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/policyset"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
)

// Limits of the check of proposed policies (docs/reference/pull-requests.md#changing-policies).
const (
	policyCheckTime     = 5 * time.Minute
	replayTime          = time.Minute
	replayedMax         = 20
	replayedFindingsMax = 5 // limits the added and the removed findings separately, per plan
)

// checkPolicyChange compiles and tests the policies of the work tree in headDir, and
// replays recent plans. The engines confine policy code to child processes.
func (rd *reader) checkPolicyChange(ctx context.Context, r *hosted.Rollout, base repo.Config, headDir string, g api.Graph) error {
	if last := rd.request.Last; last.IsLive() && last.HasFilesOf(r) && last.PolicyChange != nil {
		// The last rollout checked the same files, and only the default branch has changed since, so its result is
		// reused.
		r.ObservePolicyChange(last.PolicyChange)
		return nil
	}
	head, err := repo.Settings(headDir)
	if err != nil || len(head.Settings.Policies)+len(base.Settings.Policies) == 0 {
		return err
	}
	var dirs []string
	for _, s := range g.Stacks {
		if !s.External && !s.Unknown {
			dirs = append(dirs, s.Path)
		}
	}
	bounded, cancel := context.WithTimeout(ctx, policyCheckTime)
	defer cancel()
	checked, err := policyset.CheckRepository(bounded, rd.Policies, head, dirs)
	result := &v1.PolicyChange{Policies: checked.Policies, Tests: checked.Tests}
	defer r.ObservePolicyChange(result)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case bounded.Err() != nil:
		result.Error = fmt.Sprintf("compiling and testing the policies took more than %v", policyCheckTime)
	case err != nil:
		result.Error = fmt.Sprintf("%.4000s", rd.DescribeFault(err))
	case rd.request.PullRequest.Fork:
		result.Note = "Policies from a fork do not get to read recent plans."
	case rd.repository.WithholdsSecrets: // recent plans are not evaluated, because a verdict can reveal their values
		result.Note = "Recent plans were not evaluated, because this repository withholds secrets from unreviewed code."
	case rd.request.Kind == v1.RolloutPullRequest:
		replay := policyReplay{reader: rd, out: result, base: base, head: head,
			present: map[string][]run.Policy{}, proposed: map[string][]run.Policy{}}
		return replay.replayRecent(ctx)
	}
	return nil
}

// A policyReplay evaluates recent plans with the policies of both branches.
type policyReplay struct {
	*reader
	out               *v1.PolicyChange
	base, head        repo.Config
	present, proposed map[string][]run.Policy // caches of [reader.policiesOf]
}

// replayRecent evaluates the proposed policies against the newest plans of the stacks whose policies change. The result
// only informs reviewers, so a plan that cannot be read causes a note and not an error.
func (p policyReplay) replayRecent(ctx context.Context) error {
	recent, err := p.Store.RecentPlans(ctx, p.repository.ID)
	if err != nil {
		return err
	}
	if len(recent) == 0 {
		p.out.Note = "No recent plan is stored to try them on."
	}
	bounded, cancel := context.WithTimeout(ctx, replayTime)
	defer cancel()
	for _, plan := range recent {
		if p.out.Replayed == replayedMax {
			break
		}
		err := p.replayPlan(bounded, plan)
		if bounded.Err() != nil {
			p.out.Note = "The time ran out before all recent plans were evaluated."
			break
		}
		if errors.Is(err, control.ErrSecretsWithheld) {
			p.out.Note = "Some recent plans were not evaluated, because they hold secrets that are withheld from unreviewed code."
		} else if err != nil {
			p.Log.Warn("cannot replay a plan", "run", plan.Run, "error", err)
			p.out.Note = "Some recent plans could not be read."
		}
	}
	return ctx.Err()
}

func (p policyReplay) replayPlan(ctx context.Context, plan postgres.RecentPlan) error {
	k, err := stack.ParseKey(plan.Key)
	if err != nil {
		return err
	}
	proposed, err := p.policiesOf(ctx, p.head, k, p.proposed)
	if err != nil {
		return err
	}
	present, errBase := p.policiesOf(ctx, p.base, k, p.present)
	if errBase == nil && reflect.DeepEqual(present, proposed) {
		return nil
	}
	if errBase != nil && control.Retryable(errBase) {
		return errBase
	}
	x, err := p.Control.Run(ctx, postgres.Server(), plan.Run)
	if err == nil && !p.repository.SharesSecrets {
		err = p.Control.CheckUnreviewedReader(ctx, x)
	}
	if err != nil {
		return err
	}
	// The server's policy sets are added to both sides of the comparison. The change cannot edit them, but a plan that
	// they deny is denied with or without the change.
	attached := slices.DeleteFunc(slices.Clone(x.Policies), func(policy run.Policy) bool { return policy.SetName == repo.ConfigName })
	present = slices.Concat(attached, present)
	// If the default branch's policies are broken, the proposed policies are compared with the policies that originally
	// checked the replayed plan.
	if errBase != nil {
		present = x.Policies
	}
	replayed, err := p.Control.ReplayProposedPolicies(ctx, x, present, slices.Concat(attached, proposed))
	if err != nil {
		return err
	}
	current, err := p.Control.HasReportsFor(ctx, x, proposed)
	if err != nil {
		return err
	}
	if !current {
		p.out.Note = cmp.Or(p.out.Note, "New and changed checks did not run on these plans, so they may decide otherwise.")
	}
	p.out.Replayed++
	if replayed.Difference != api.Same {
		added, moreAdded := findingSubjects(replayed.Added)
		removed, moreRemoved := findingSubjects(replayed.Removed)
		p.out.Plans = append(p.out.Plans, v1.PolicyChangePlan{Key: plan.Key, RunURL: p.Control.RunURL(x), Difference: replayed.Difference,
			Added: added, Removed: removed, Omitted: moreAdded + moreRemoved + replayed.MoreAdded + replayed.MoreGone})
	}
	return nil
}

func findingSubjects(findings []api.Finding) (subjects []string, omitted int) {
	findings, omitted = rollout.Limit(findings, replayedFindingsMax)
	for _, f := range findings {
		subjects = append(subjects, report.FindingSubject(f))
	}
	return subjects, omitted
}
