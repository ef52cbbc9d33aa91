package hosted

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/support/problem"
)

// DecodeLegacy completes a rollout that an older release stored, and adds codes, stacks and actions to the refusals and
// warnings that have only text. The wording in this file is the wording of those releases, so it must never change.
func (r *Rollout) DecodeLegacy() {
	r.decodeRequirements()
	if r.Typed {
		return
	}
	r.Typed = true

	for _, stored := range [][]problem.Notice{r.Blockers, r.Refusals, r.Reviews} {
		for i := range stored {
			r.decodeRefusal(&stored[i])
		}
	}
	for _, m := range r.Members {
		for i, b := range m.RunBlockers {
			m.RunBlockers[i].Action = decodeRunCommand(b.Hint)
		}
	}
	for _, text := range r.Warnings {
		if n, ok := r.decodeWarning(text); ok {
			r.Notices = append(r.Notices, n)
		}
	}
}

func (r *Rollout) decodeRefusal(n *problem.Notice) {
	n.Stacks = r.Members.keysIn(n.Message + " " + n.Hint)
	if summary, command, ok := strings.Cut(n.Message, "; run: "); ok && n.What == LayerCheck {
		key, _, _ := strings.Cut(summary, ": ")
		n.Stacks = []string{key}
		n.Summary = summary
		n.Action = decodeRunCommand(command)
	} else if strings.Contains(n.Hint, "`assize rollout approve ") {
		n.Action = r.approveAction()
	}
}

func decodeRunCommand(command string) problem.Action {
	for _, verb := range []problem.Verb{problem.ApproveRun, problem.OverrideRun, problem.SetStack} {
		rest, ok := strings.CutPrefix(command, "assize "+string(verb)+" ")
		if words := strings.Fields(rest); ok && len(words) > 0 {
			return verb.For(words[0], words[1:]...)
		}
	}
	return problem.Action{}
}

// decodeWarning recognises the warnings of older releases that the server still needs to find in a stored rollout.
func (r *Rollout) decodeWarning(text string) (problem.Notice, bool) {
	if pattern, ok := strings.CutPrefix(text, "no stack matches "); ok {
		return problem.Notice{Code: rollout.NoMatch, Subject: pattern, Message: text}, true
	}

	rest, ok := strings.CutPrefix(text, "the plan of ")
	if !ok {
		return problem.Notice{}, false
	}
	n := problem.Notice{Stacks: r.Members.keysIn(rest), Message: text}
	if key, ok := strings.CutSuffix(rest, " has changed since its named checks passed; report them again"); ok {
		n.Code = rollout.PassesExpired
		n.Subject = key
	}
	return n, true
}

// keysIn returns the keys of the stacks that a message may name. A key that is also an ordinary word of the
// message counts, so that users without access to a stack see too little rather than too much.
func (members Members) keysIn(text string) []string {
	text = " " + text + " "
	return members.matchingKeys(func(m *Member) bool {
		return strings.Contains(text, m.Key) &&
			slices.ContainsFunc([]string{" ", ", ", ": ", "; "}, func(end string) bool { return strings.Contains(text, " "+m.Key+end) })
	})
}
