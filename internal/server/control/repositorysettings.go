package control

import (
	"context"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// DescribeUnusedSettings returns a sentence for each of a stack's settings x that the rollouts of its repository cannot
// use. Such settings are not refused, because released clients send them, and a stack may have had them before it
// joined the repository.
func (c *Control) DescribeUnusedSettings(ctx context.Context, who identity.Principal, stack string, x run.Settings) (string, error) {
	var sentences []string
	if x.ExecutionMode == run.ModeLocal {
		sentences = append(sentences, "They fail in local execution mode: select remote or an agent pool.")
	}
	if x.Directory() != "." {
		sentences = append(sentences, "They ignore the working directory, and use the stack's directory in the repository.")
	}
	if x.AutoApply || x.AutoApplyRunTrigger {
		sentences = append(sentences, "They ignore auto-apply: set apply.mode: on_merge in assize.yaml.")
	}
	if x.AssessmentsEnabled {
		sentences = append(sentences, "They ignore the drift checks setting: set drift.schedule in assize.yaml.")
	}
	if len(sentences) == 0 {
		return "", nil
	}
	inRepository, err := Read(ctx, c, who, (*postgres.View).InRepository, stack)
	if err != nil || !inRepository {
		return "", err
	}
	return "The rollouts of a repository run this stack. " + strings.Join(sentences, " "), nil
}

// AddRunTrigger adds a run trigger to a stack. It refuses a stack that belongs to a repository, because the triggered
// runs would have no configuration. The server's Terraform Cloud API only warns in that case, because released clients
// create such triggers.
func AddRunTrigger(ctx context.Context, u *postgres.Update, who identity.Principal, stack, source string) (postgres.RunTrigger, error) {
	t, err := u.CreateRunTrigger(ctx, who, stack, source)
	if err == nil && t.InRepository {
		return t, problem.New(api.Invalid, "a run trigger cannot plan stack %s, which belongs to a repository", t.StackName).
			WithHint("set depends_on in the repository instead")
	}
	return t, err
}
