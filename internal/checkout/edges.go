package checkout

import (
	"fmt"
	"path"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// checkEdges compares the dependency graph with the states that the plans really read. A dependency that the graph lacks is a
// warning, with two exceptions: both stacks change and could be applied out of order, or the reader was planned against outputs
// that will change. In those cases, the stack that must go second is refused (docs/reference/rollouts.md#planning).
func (r *Rollout) checkEdges(observed map[stack.Key]stack.Observed, pending preview.Pending, results []api.StackResult) {
	byKey := map[string]*api.StackResult{}
	for i := range results {
		byKey[results[i].Stack] = &results[i]
	}
	missing, refuted := stack.CheckEdges(r.Repository.Graph, observed)
	for _, d := range refuted {
		if reader := byKey[d.From.String()]; reader != nil {
			reader.Warnings = append(reader.Warnings, fmt.Sprintf("the graph has a probable dependency on %s, but the plan does not read that state; set backend_config or var_files so that its address is known", d.To))
		}
	}
	for _, d := range missing {
		reader, owner := byKey[d.From.String()], byKey[d.To.String()]
		message := fmt.Sprintf("%s reads the state of %s, but the graph has no such dependency", d.From, d.To)
		hint := fmt.Sprintf("add depends_on: [%s] to %s", d.To, path.Join(d.From.Path, repo.DirectoryConfigName))
		first, second, key := owner, reader, d.From
		if r.record.isDestroy() {
			first, second, key = reader, owner, d.To
		}
		_, outputsChange := pending[d.To.String()] // a destroy has no pending outputs, so this is false there
		switch {
		case reader == nil:
		case owner != nil && rollout.Unfinished(*first) && (outputsChange || rollout.Unfinished(*second)):
			if _, err := r.voidPlans([]stack.Key{key}); err != nil {
				second.Warnings = append(second.Warnings, err.Error())
			}
			second.Run, second.Warrant, second.Upstream = "", "", nil
			*second = r.Driver.concludeStack(*second, problem.New(api.Conflict, "%s", message).WithHint("%s", hint))
		default:
			reader.Warnings = append(reader.Warnings, message+"; "+hint)
		}
	}
}
