package rollout

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A checkout enforces what a team has declared, or stops (docs/reference/rollouts.md#protected-stacks). An entry point
// only states an [ApplyRequest], the checkout collects each stack's [AdmissionFacts], and [Admit] decides.
// Here a policy only has to be among those of the command. The gate evaluates it afterwards, and knows nothing of the request.

// An EntryPoint is the kind of caller that asks for an apply in a checkout.
type EntryPoint string

// The entry points.
const (
	Laptop    EntryPoint = "laptop"    // any caller of assize apply or assize destroy
	Assistant EntryPoint = "assistant" // assize mcp
	Pipeline  EntryPoint = "pipeline"  // assize ci apply
)

// An ApplyRequest says who asks for an apply in a checkout.
type ApplyRequest struct {
	From      EntryPoint
	Emergency string // the reason that --emergency gives; it counts only on a laptop

	Approved   bool   // a reviewer of the environment, or a manual run, has approved a pipeline's job
	AcceptCode string // the input with which a manual run would approve it
}

// AdmissionFacts are the protections of one stack.
type AdmissionFacts struct {
	Requirements []settings.Written // those of the checkout, and those of the default branch
	Unreadable   error              // why the default branch's requirements are unknown
	Dropped      []settings.Written // the mandatory policies and checks of either that the command would not evaluate
	Lifted       []settings.Written // the protections that commits have removed since a pipeline last applied the stack

	Outdated string // describes the changes of the base branch that the stack must have and lacks, or is ""
	Retired  bool   // the plan destroys a stack that the default branch has deleted, so only an older commit can make it

	Server       string        // the address of the user's server, if it has the repository
	ServerErr    error         // why Guard is unknown
	Guard        v1.StackGuard // what that server says about the stack
	LocalBackend bool
	RemoteRuns   bool // the stack has a cloud block, so that the server itself checks the run
}

// Admit returns the reasons against applying a stack from a checkout.
func Admit(r ApplyRequest, f AdmissionFacts) []problem.Notice {
	firm := f.listFirmRefusals()
	if r.From == Laptop && r.Emergency != "" {
		return firm
	}
	liftable := f.listLiftableRefusals(r)
	if last := len(liftable) - 1; r.From == Laptop && last >= 0 && len(firm) == 0 {
		for i := range liftable {
			if liftable[i].Hint == liftable[last].Hint { // equal hints stay equal, so that [NotAdmitted] prints them once
				liftable[i].Hint += "; in an emergency, add --emergency REASON, which is logged"
			}
		}
	}
	return append(firm, liftable...)
}

// listFirmRefusals returns the refusals that no emergency lifts.
func (f AdmissionFacts) listFirmRefusals() (refusals []problem.Notice) {
	if len(f.Dropped) > 0 {
		message := "the apply would skip or weaken the mandatory " + settings.DescribeWritten(f.Dropped)
		hint := "keep it for this stack in assize.yaml, and use --add-policy for other policies; to drop it, first commit that change to the default branch, and push it if there is a remote"
		refusals = append(refusals, problem.Notice{What: "dropped_policy", Message: message, Hint: hint})
	}
	if pause := f.Guard.Pause; pause != nil {
		refusals = append(refusals, problem.Notice{What: "runs_paused", Message: "on " + f.Server + ", " + pause.Message, Hint: pause.Hint})
	}
	if lock := f.Guard.Lock; lock != nil {
		refusals = append(refusals, problem.Notice{What: "lock", Message: "on " + f.Server + ", " + lock.Message, Hint: lock.Hint})
	}
	if hold := f.Guard.Hold; hold != nil {
		refusals = append(refusals, problem.Notice{What: "hold", Message: "on " + f.Server + ", " + hold.Message, Hint: hold.Hint})
	}
	if f.Guard.HasState && f.LocalBackend {
		message := f.Server + " holds the stack's state, but the local backend reads this checkout's own file"
		refusals = append(refusals, problem.Notice{What: "server_state", Message: message, Hint: throughPullRequest})
	}
	if f.Guard.PolicySet != "" && !f.RemoteRuns {
		message := "on " + f.Server + ", the mandatory policy set " + f.Guard.PolicySet + " covers the stack, and only that server evaluates it"
		refusals = append(refusals, problem.Notice{What: "server_policy", Message: message, Hint: throughPullRequest})
	}
	return refusals
}

const throughPullRequest = "apply it through a pull request"

// listLiftableRefusals returns the refusals that an emergency lifts.
func (f AdmissionFacts) listLiftableRefusals(r ApplyRequest) (refusals []problem.Notice) {
	if unmet := slices.DeleteFunc(slices.Clone(f.Requirements), r.meets); len(unmet) > 0 {
		message := "a checkout cannot check the stack's requirements: " + settings.DescribeWritten(unmet)
		refusals = append(refusals, problem.Notice{What: "requirement", Message: message, Hint: r.adviseOnUnmet(unmet)})
	}
	if len(f.Lifted) > 0 && !r.meets(settings.Written{Evidence: settings.ByApproval}) {
		message := "the stack's changes need an approval, because since its last apply it has lost " + settings.DescribeWritten(f.Lifted)
		refusals = append(refusals, problem.Notice{What: "lifted_protection", Message: message, Hint: r.adviseOnUnmet(nil)})
	}
	if f.Guard.NeedsApproval && !f.RemoteRuns {
		refusals = append(refusals, problem.Notice{What: "server_approval", Message: "on " + f.Server + ", the stack's runs need approvals", Hint: throughPullRequest})
	}
	if f.Unreadable != nil {
		refusals = append(refusals, problem.Notice{What: "unknown_requirements", Message: f.Unreadable.Error(), Hint: "merge a fix for those settings, and fetch it"})
	}
	// A pipeline compares its commit with the branch's record instead; see [PipelineRecord].
	if f.Outdated != "" && !f.Retired && r.From != Pipeline {
		refusals = append(refusals, problem.Notice{What: "branch", Message: f.Outdated, Hint: "merge or rebase onto the base branch, then plan again"})
	}
	if f.ServerErr != nil {
		message := DescribeSilentServer(f.Server, f.ServerErr)
		refusals = append(refusals, problem.Notice{What: "server_unknown", Message: message, Hint: "check the server and your login with assize doctor"})
	}
	return refusals
}

// DescribeSilentServer says what a checkout cannot check while the repository's server does not answer.
func DescribeSilentServer(address string, cause error) string {
	return fmt.Sprintf("%s has this repository, and its locks, pauses, mandatory policy sets, approvals and stored states cannot be checked: %v", address, cause)
}

// meets reports whether the entry point itself shows that a requirement is met.
func (r ApplyRequest) meets(w settings.Written) bool {
	return r.From == Pipeline && (w.Evidence == settings.ByMerge || w.Evidence == settings.ByApproval && r.Approved)
}

func (r ApplyRequest) adviseOnUnmet(unmet []settings.Written) string {
	switch {
	case r.From != Pipeline:
		return throughPullRequest
	case slices.ContainsFunc(unmet, settings.Written.NeedsServer):
		return "use a server, or replace those settings with the forge's own rules"
	}
	return "read the plans, and start a manual run with accept set to " + r.AcceptCode + "; for an environment's reviewers, see docs/reference/ci.md#approvals"
}

// NotAdmitted returns the refusals of [Admit] as an error, or nil if there are none.
func NotAdmitted(refusals []problem.Notice) error {
	if len(refusals) == 0 {
		return nil
	}
	var hints []string
	for _, r := range refusals {
		// Keep the last of equal hints, so that the emergency is mentioned last.
		hints = append(slices.DeleteFunc(hints, func(hint string) bool { return hint == r.Hint }), r.Hint)
	}
	err := problem.New(api.Refused, "%s", strings.Join(problem.Messages(refusals), "; "))
	return run.RefuseAs(err.WithHint("%s", strings.Join(hints, "; ")), refusals)
}
