package ci

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci/shown"
	"github.com/assize-iac/assize/internal/ci/workflow"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/support/problem"
)

const approvalPrefix = "approve-"

// A ManualApproval stands in for an approval that the forge has not asked for (docs/reference/ci.md#approvals).
type ManualApproval struct {
	Given  bool   `json:"given,omitempty"`  // a person has started the pipeline for these plans
	Accept string `json:"accept,omitempty"` // the codes with which a manual run would give it
}

// FindManualApproval relates a pipeline's inputs to its plans. A manual run approves the stacks that it names, or the
// changes whose code it has. One that was started for another purpose, such as a repair of dev, approves nothing.
func (j *Job) FindManualApproval(changing []string, changes map[string][]shown.Change, namesStacks bool, accepted []string) ManualApproval {
	var codes []string
	for _, key := range changing {
		codes = append(codes, shown.AcceptCode(key, j.Commit, changes[key]))
	}
	code := approvalPrefix + shown.AcceptCode(strings.Join(codes, " "), j.Commit, nil)
	others := slices.DeleteFunc(slices.Clone(accepted), func(given string) bool { return given == code })
	// Only a reader of the plans has their code, so the code is enough where the service does not say who started the run.
	hasCode := slices.Contains(accepted, code) && (j.ByHand || j.mayBeByHand)
	return ManualApproval{Given: hasCode || j.ByHand && namesStacks, Accept: strings.Join(append(others, code), ",")}
}

// FollowsManualJob reports whether this is an apply job that the generated GitLab pipeline starts only after its manual approval.
func (j *Job) FollowsManualJob() bool {
	pipelines, _ := workflow.FindWritten(os.DirFS(j.Top)) // an unreadable pipeline proves no approval
	waits := func(e workflow.Environment) bool { return j.name == "apply-"+e.Name && !e.Unattended }
	return slices.ContainsFunc(pipelines, func(p workflow.Written) bool { return p.IsGitLab() && slices.ContainsFunc(p.Environments, waits) })
}

// approvalFacts are what a forge says about a job that deploys to an environment.
type approvalFacts struct {
	forge.Environment
	approved bool // in some attempt of the run
	repeated bool // this is not the first attempt
}

// isApproved distrusts the approval of a repeated run if the environment has no reviewers now, because the forge does
// not say which attempt was approved.
func (f approvalFacts) isApproved() bool { return f.approved && (!f.repeated || f.HasReviewers) }

// CheckApproval refuses to apply plans to an environment unless a person has approved the job, or started it for them.
// It also returns a warning about the environment's rules, or "".
func (j *Job) CheckApproval(ctx context.Context, environment string, manual ManualApproval) (warning string, _ error) {
	if manual.Given {
		return "", nil
	}
	way := "read the plans, and start a manual run with accept set to " + manual.Accept
	facts, err := j.readApproval(ctx, environment)
	switch {
	case err != nil:
		return "", problem.New(api.Refused, "cannot tell whether anybody has approved %s: %v", environment, err).
			WithRefusal("unapproved_environment").
			WithHint("%s; or %s", adviseOnFailure(err, "give the job the permission actions: read, and run it again"), way)
	case !facts.isApproved() && facts.HasReviewers:
		return "", problem.New(api.Refused, "no reviewer of the environment %s has approved this job", environment).
			WithRefusal("unapproved_environment").
			WithHint("run the job again, and let a reviewer approve it; or %s", way)
	case !facts.isApproved():
		return "", problem.New(api.Refused, "%s must wait for an approval, but the forge has asked nobody", environment).
			WithRefusal("unapproved_environment").
			WithHint("%s; for later merges, add required reviewers to that environment if your plan allows it", way)
	case !facts.LimitsBranches:
		return describeOpenEnvironment(environment) + "; " + limitBranchesHint, nil
	}
	return "", nil
}

const limitBranchesHint = "limit its deployment branches to those that are applied"

func describeOpenEnvironment(name string) string {
	return "any branch can name the environment " + name + ", and so ask for the credentials of its applies"
}

// readApproval returns no approval for a forge that cannot make a job wait.
func (j *Job) readApproval(ctx context.Context, environment string) (facts approvalFacts, err error) {
	if j.Forge.client == nil {
		return facts, problem.New(api.Invalid, "%s is not set", TokenVariable)
	}
	deployments, canWait := j.Forge.client.(forge.Deployments)
	if !canWait || j.run.id == 0 {
		return facts, nil
	}
	if facts.Environment, err = readPatiently(ctx, deployments.Environment, environment); err != nil {
		return facts, err
	}
	approved, err := readPatiently(ctx, deployments.ApprovedEnvironments, j.run.id)
	facts.approved = slices.ContainsFunc(approved, func(name string) bool { return strings.EqualFold(name, environment) })
	facts.repeated = j.run.attempt != 1
	return facts, err
}
