package problem

import "strings"

// A Verb names a command, as it is typed after "assize".
type Verb string

// These verbs name the commands that the command line completes in a hint, or that the web UI replaces with a page.
const (
	Plan     Verb = "plan"
	Apply    Verb = "apply"
	Override Verb = "override"

	ApproveRun  Verb = "run approve"
	CancelRun   Verb = "run cancel"
	ListRuns    Verb = "run list"
	OverrideRun Verb = "run override"
	RecoverRun  Verb = "run recover"
	ShowRun     Verb = "run show"
	StartRun    Verb = "run start"

	ApproveRollout Verb = "rollout approve"
	ListRollouts   Verb = "rollout list"
	ShowRollout    Verb = "rollout show"

	SetStack    Verb = "stack set"
	UnlockStack Verb = "stack unlock"

	ConnectRepo    Verb = "repo connect"
	DisconnectRepo Verb = "repo disconnect"
	LinkRepo       Verb = "repo link"

	DetachPolicy    Verb = "policy detach"
	ListAttachments Verb = "policy attachments"
	ListPolicies    Verb = "policy list"

	CreateAgentToken Verb = "agent token create"
	DeleteModule     Verb = "module delete"
	GiveGrant        Verb = "grant give"
	ListCredentials  Verb = "credential list"
	ListForges       Verb = "forge list"
	ListModules      Verb = "module list"
	ListProjects     Verb = "project list"
	ListTeams        Verb = "team list"
	SetAgentPool     Verb = "agent pool set"
)

// An Action is a suggested next step, which the command line, pull request comments and web pages each render in their own
// way. An Action without a verb is only prose.
type Action struct {
	Verb   Verb     `json:"verb,omitempty"`
	Target string   `json:"target,omitempty"` // the stack, run or other operand
	Flags  []string `json:"flags,omitempty"`  // the remaining words, unquoted

	// Before and After are the prose around the command in a hint.
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}

// Action returns an action that runs the verb's command with these flags, and without a target.
func (v Verb) Action(flags ...string) Action { return Action{Verb: v, Flags: flags} }

// For returns an action that runs the verb's command on a target, such as a stack or a run.
func (v Verb) For(target string, flags ...string) Action {
	return Action{Verb: v, Target: target, Flags: flags}
}

// Between returns the action with prose before and after its command.
func (a Action) Between(before, after string) Action {
	a.Before, a.After = before, after
	return a
}

// Command returns the command, ready to be typed.
func (a Action) Command() string {
	if a.Verb == "" {
		return ""
	}

	words := []string{"assize", string(a.Verb)}
	if a.Target != "" {
		words = append(words, ShellWord(a.Target))
	}
	for _, flag := range a.Flags {
		words = append(words, ShellWord(flag))
	}
	return strings.Join(words, " ")
}

// String returns the action as a hint.
func (a Action) String() string { return a.Before + a.Command() + a.After }
