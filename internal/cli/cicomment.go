package cli

import (
	"context"
	"os"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/report/page"
)

// comment reports on the job's pull requests. It returns an error only if the job must fail for lack of a review record.
func (c *ciCommand) comment(ctx context.Context) error {
	cause := c.job.Comment(context.WithoutCancel(ctx), c.report)
	switch {
	case cause == nil:
		return nil
	case c.job.Branch != "":
		c.g.printWarnings("cannot comment on the pull request: " + cause.Error())
		return nil
	}
	warning, err := c.job.JudgeUnrecorded(cause, c.report, c.holds.RequireReview)
	if err == nil {
		c.g.printWarnings(warning)
	}
	return err
}

// noteSubject gives the job's OIDC subject if a stack has failed, because a refused login is only a failure of the tool.
func (c *ciCommand) noteSubject() {
	hasFailed := func(s v1.RolloutStack) bool { return s.Status == api.StackFailed && !s.GateRefused }
	if subject := os.Getenv(ci.SubjectVariable); subject != "" && slices.ContainsFunc(c.report.Stacks, hasFailed) {
		c.addNote("if a cloud has refused the login, let its identity trust this job's OIDC subject: " + page.Visible(subject))
	}
}
