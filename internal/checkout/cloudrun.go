package checkout

import (
	"context"
	"fmt"
	"os"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/cloudrun"
)

// If a stack's cloud block uses remote execution, the saved plan only refers to a run on a server. When the
// checkout drops the plan, it must end that run too, or the run could still be approved and applied on the
// server (docs/reference/runs.md#starting-a-run).

// endCloudRun discards the server's run for a plan that the checkout has dropped. It works after an interrupt too.
func (j *Job) endCloudRun(b cloudrun.Bookmark) {
	const reason = "Its plan was replaced, denied or discarded in its author's checkout."
	if err := b.Discard(context.Background(), j.findCloudToken(b.Host), reason); err != nil {
		j.warn(fmt.Sprintf("a dropped plan remains on the server, where it can be applied (%v); remove it with assize run discard %s", err, b.Run))
	}
}

// describeCloudRun tells the server the branch and commit of a plan, which the tool does not send.
// The server titles the run with them.
func (j *Job) describeCloudRun(ctx context.Context, planned *runner.Planned) {
	b := planned.CloudRun()
	if b.Run == "" {
		return
	}
	checkout, err := git.Open(ctx, j.Stack.Dir())
	if err != nil {
		return
	}
	head, err := checkout.Head(ctx)
	if err != nil {
		return
	}
	text := fmt.Sprintf("Checkout of %.8s", head)
	if branch := checkout.Branch(ctx, os.Getenv); branch != "" {
		text = fmt.Sprintf("Checkout of %.200s at %.8s", branch, head)
	}
	if changes, err := checkout.Changes(ctx, git.Base{Commits: []string{head}}); err == nil && len(changes.Paths) > 0 {
		text += ", with uncommitted changes"
	}
	_ = b.Comment(ctx, j.findCloudToken(b.Host), text) // if the comment fails, the run keeps its default title
}

func (j *Job) findCloudToken(host string) string {
	if j.driver.FindToken == nil {
		return ""
	}
	return j.driver.FindToken(host, j.Stack.Work.Tool().Getenv)
}

// reportPhases passes the activities of a rollout's stack to phase, including the waits of its run on a server.
func (j *Job) reportPhases(phase func(string)) {
	var activity string
	j.Stack.Step = func(doing string) {
		if doing != "" {
			activity = doing
			phase(doing)
		}
	}
	j.Stack.ReportWait = func(w cloudrun.Wait) {
		switch {
		case w.Reason == "":
			phase(activity)
			return
		case w.ForApproval:
			phase("waiting for approval")
		default:
			phase("waiting on the server")
		}
		_ = j.Emit(Waiting(w)) // a notice that cannot be printed must not stop the run
	}
}
