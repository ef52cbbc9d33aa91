package web

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A pageHint replaces a suggested CLI command with the web page that does the same.
type pageHint struct {
	verb       problem.Verb
	flag, text string
	// path is the page to link to, relative to the organisation. If it starts with "stack", it is relative to the
	// current page's stack.
	path string
}

var pageHints = []pageHint{
	{problem.SetStack, "--allow-destroy", "Turn on “Allow destroy plans” in the stack’s Settings", "stack/settings"},
	{problem.SetStack, "--execution-mode", "Choose remote execution in the stack’s Settings", "stack/settings"},
	{problem.SetStack, "--working-directory", "Change the working directory in the stack’s Settings", "stack/settings"},
	{problem.SetStack, "--agent-pool", "Choose an agent pool in the stack’s Settings", "stack/settings"},
	{problem.UnlockStack, "", "Wait for the lock’s holder, or unlock the stack in its Settings", "stack/settings#lock"},
	{problem.LinkRepo, "--directory", "Correct the directory in the stack’s Settings", "stack/settings#link"},
	{problem.ListRuns, "", "Wait for the stack’s runs, or discard some", "stack"},
	{problem.StartRun, "", "Choose a configuration under “New run”", "stack"},
	{problem.RecoverRun, "", "Open the stack’s unfinished run to cancel or recover it", "stack"},
	{problem.CancelRun, "", "Cancel the run on its page", "stack"},
	{problem.ShowRun, "", "Review the run’s current plan", ""},
	{problem.ApproveRun, "", "Approve the run on its page", ""},
	{problem.OverrideRun, "", "Override the policy on the run’s page", ""},
	{problem.DetachPolicy, "", "Detach the policy set under the stack’s Policies", "stack/policies"},
	{problem.ListAttachments, "", "Detach the policy set first", "/policy-sets"},
	{problem.ListPolicies, "", "See the versions of the policy set", "/policy-sets"},
	{problem.SetAgentPool, "", "Change the scope of the agent pool", "/agent-pools"},
	{problem.CreateAgentToken, "", "Create a token on the page of the agent pool", "/agent-pools"},
	{problem.ListCredentials, "", "See the cloud credentials", "/credentials"},
	{problem.GiveGrant, "", "Ask an owner of the organisation for a role that allows this", ""},
	{problem.DeleteModule, "", "Publish a new version, or first delete this one from the registry", "/modules/registry"},
	{problem.ListModules, "", "See the private registry", "/modules/registry"},
	{problem.ListProjects, "", "See the projects", "/projects"},
	{problem.ListTeams, "", "See the teams", "/teams"},
	{problem.ListForges, "", "See the forges", "/forges"},
	{problem.ConnectRepo, "", "Check the server’s access to the repository, and connect it", "/repositories"},
	{problem.DisconnectRepo, "", "Disconnect its repositories first", "/repositories"},
	{problem.ListRollouts, "", "Open the latest rollout", "/rollouts"},
	{problem.ShowRollout, "", "Wait for the rollout, then try again", ""},
	{problem.ApproveRollout, "", "Other users can choose Approve on the rollout; then choose Apply", ""},
}

// Hint returns the next step of an error in the terms of the web UI, with its page if it has one.
func (v view) Hint(err *problem.Error) link {
	i := slices.IndexFunc(pageHints, func(h pageHint) bool { return len(err.Actions) > 0 && isAction(err.Actions[0], h.verb, h.flag) })
	if i < 0 {
		return link{Text: toSentence(err.Hint)}
	}
	h := pageHints[i]
	below, ofStack := strings.CutPrefix(h.path, "stack")
	switch {
	case ofStack && v.PathStack() != "":
		return link{h.text, stackPath(v.Org.Name, v.PathStack()) + below}
	case ofStack || h.path == "":
		return link{Text: h.text}
	}
	return link{h.text, v.Base + h.path}
}

// rewordRefusals rewrites the reasons that block a rollout, so that their hints name the web UI's buttons instead of
// CLI commands.
func rewordRefusals(x v1.Rollout, refusals []problem.Notice) []api.Refusal {
	reworded := problem.Refusals(refusals)
	for i, n := range refusals {
		r := &reworded[i]
		switch verb := n.Action.Verb; {
		case verb == problem.ApproveRun && x.Kind == v1.RolloutPush:
			r.Message, r.Hint = cmp.Or(n.Summary, n.Message), "an eligible user can choose Approve here, or on the stack’s run"
		case verb == problem.ApproveRun:
			r.Message, r.Hint = cmp.Or(n.Summary, n.Message), "open the stack’s run below and approve it"
		case verb == problem.OverrideRun:
			r.Message, r.Hint = cmp.Or(n.Summary, n.Message), "open the stack’s run below to override it"
		case isAction(n.Action, problem.SetStack, "--allow-destroy"):
			r.Message, r.Hint = cmp.Or(n.Summary, n.Message), "turn on “Allow destroy plans” in the stack’s Settings, or start a normal run of it"
		case verb == problem.ApproveRollout:
			r.Hint = "other users can choose Approve here; then choose Apply"
		}
	}
	return reworded
}

// rewordLinkProblem rewrites a problem with a stack's repository link, so that it names a web form instead of a CLI
// command.
func rewordLinkProblem(n problem.Notice) string {
	switch a := n.Action; {
	case isAction(a, problem.LinkRepo, "--branch"):
		return n.Summary + "push it, or choose another in the stack’s Settings"
	case isAction(a, problem.LinkRepo, "--directory"):
		return n.Summary + "push it, or correct it in the stack’s Settings"
	case isAction(a, problem.LinkRepo, "--stack"):
		return n.Summary + "choose “Save repository” in the stack’s Settings"
	case a.Verb == problem.ConnectRepo:
		return n.Summary + "check the server’s access, and connect it under Repositories"
	case isAction(a, problem.SetStack, "--execution-mode"):
		return n.Summary + "choose remote execution in the stack’s Settings"
	}
	return n.Message
}

// isAction reports whether the action a has the given verb and flag. An empty flag matches any action with the verb.
func isAction(a problem.Action, verb problem.Verb, flag string) bool {
	return a.Verb == verb && (flag == "" || slices.Contains(a.Flags, flag))
}
