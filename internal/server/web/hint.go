package web

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/problem"
)

// A pageHint replaces the hints that name a command with the page that does the same.
type pageHint struct {
	command, text string
	path          string // below the organisation, or with "stack" in front below the page's stack
}

var pageHints = []pageHint{
	{"--allow-destroy", "Turn on “Allow destroy plans” in the stack’s Settings", "stack/settings"},
	{"--execution-mode", "Choose remote execution in the stack’s Settings", "stack/settings"},
	{"--working-directory", "Change the working directory in the stack’s Settings", "stack/settings"},
	{"--agent-pool", "Choose an agent pool in the stack’s Settings", "stack/settings"},
	{"assize stack unlock", "Wait for the lock’s holder, or unlock the stack in its Settings", "stack/settings#lock"},
	{"assize repo link --directory", "Correct the directory in the stack’s Settings", "stack/settings#link"},
	{"assize run list", "Wait for the stack’s runs, or discard some", "stack"},
	{"assize run start", "Choose a configuration under “New run”", "stack"},
	{"assize run recover", "Open the stack’s unfinished run to cancel or recover it", "stack"},
	{"assize run cancel", "Cancel the run on its page", "stack"},
	{"assize run show", "Review the run’s current plan", ""},
	{"assize run approve", "Approve the run on its page", ""},
	{"assize run override", "Override the policy on the run’s page", ""},
	{"assize policy detach", "Detach the policy set under the stack’s Policies", "stack/policies"},
	{"assize policy attachments", "Detach the policy set first", "/policy-sets"},
	{"assize policy list", "See the versions of the policy set", "/policy-sets"},
	{"assize agent pool set", "Change the scope of the agent pool", "/agent-pools"},
	{"assize agent token create", "Create a token on the page of the agent pool", "/agent-pools"},
	{"assize credential list", "See the cloud credentials", "/credentials"},
	{"assize grant give", "Ask an owner of the organisation for a role that allows this", ""},
	{"assize module delete", "Publish a new version, or first delete this one from the registry", "/modules/registry"},
	{"assize module list", "See the private registry", "/modules/registry"},
	{"assize project list", "See the projects", "/projects"},
	{"assize team list", "See the teams", "/teams"},
	{"assize forge list", "See the forges", "/forges"},
	{"assize repo connect", "Check the server’s access to the repository, and connect it", "/repositories"},
	{"assize repo disconnect OWNER/NAME", "Disconnect its repositories first", "/repositories"},
	{"assize rollout list", "Open the latest rollout", "/rollouts"},
	{"wait for it: assize rollout show", "Wait for the rollout, then try again", ""},
	{"assize rollout approve", "Other users can choose Approve on the rollout; then choose Apply", ""},
}

// Hint returns the next step of an error in the terms of the web UI, with its page if it has one.
func (v view) Hint(hint string) link {
	i := slices.IndexFunc(pageHints, func(h pageHint) bool { return strings.Contains(hint, h.command) })
	if i < 0 {
		return link{Text: toSentence(hint)}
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

// rewordRefusals replaces the commands in a rollout's blockers with the buttons that do the same.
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
		case verb == problem.SetStack && slices.Contains(n.Action.Flags, "--allow-destroy"):
			r.Message, r.Hint = cmp.Or(n.Summary, n.Message), "turn on “Allow destroy plans” in the stack’s Settings, or start a normal run of it"
		case verb == problem.ApproveRollout:
			r.Hint = "other users can choose Approve here; then choose Apply"
		}
	}
	return reworded
}

// linkRemedies replace the commands in a link's problem with the forms that do the same.
var linkRemedies = []struct {
	command func() *regexp.Regexp
	text    string
}{
	{lazy.Regexp(`( with)?: assize repo link --(branch|directory)$`), " in the stack’s Settings"},
	{lazy.Regexp(`run: assize repo link \S+ --stack \S+$`), "choose “Save repository” in the stack’s Settings"},
	{lazy.Regexp(`run: assize repo connect \S+$`), "connect it under Repositories"},
	{lazy.Regexp(`run: assize stack set \S+ --execution-mode remote$`), "choose remote execution in the stack’s Settings"},
}

func rewordLinkProblem(text string) string {
	for _, remedy := range linkRemedies {
		text = remedy.command().ReplaceAllLiteralString(text, remedy.text)
	}
	return text
}
