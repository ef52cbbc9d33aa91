package hosted

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// AwaitSecrets holds back the stack's first plan, because it would get a secret that is withheld until an approval.
// secrets is empty if the repository withholds all of them.
func (m *Member) AwaitSecrets(secrets []run.WithheldSecret) {
	m.Error = ""
	m.NeedsSecrets = true
	m.WithheldSecrets = secrets
}

// ReleaseSecrets lets the plans start that [Member.AwaitSecrets] has held back, except for those that stillWaits selects.
func (r *Rollout) ReleaseSecrets(stillWaits func(*Member) bool) {
	for _, m := range slices.Concat(r.Members, r.DestroyPreview.Members) {
		if !stillWaits(m) {
			m.NeedsSecrets = false
			m.WithheldSecrets = nil
		}
	}
}

// explainSecrets returns the sentences that follow a request for an approval, if plans wait for secrets.
func (r *Rollout) explainSecrets() string {
	var secrets []run.WithheldSecret
	waits := false
	for _, m := range r.Members {
		waits = waits || m.NeedsSecrets
		secrets = append(secrets, m.WithheldSecrets...)
	}
	switch {
	case !waits:
		return ""
	case len(secrets) == 0:
		return " Until the approval, sensitive variables and the states of other stacks are withheld."
	}
	return " Until then, secrets that these plans would get, or could read in a state, are withheld. " +
		"If everyone who can push a branch may have them, run `" + strings.Join(listAllowCommands(secrets), "` and `") + "` in a terminal, then comment `assize plan`. " +
		"Leave out any key that can write: store that with `--apply-only`." + describeFormer(secrets)
}

// describeFormer returns a sentence that names the variables whose earlier values make plans wait, or "".
func describeFormer(secrets []run.WithheldSecret) string {
	var names []string
	for _, s := range secrets {
		if s.Former {
			names = rollout.Union(names, []string{"`" + wordOr(s.Name, "NAME") + "`"})
		}
	}
	if len(names) == 0 {
		return ""
	}
	return " A state may still hold an earlier value of " + stack.Abbreviate(names, rollout.NamesMax) + ", which allowing the name for its stack gives away."
}

const allowCommandsMax = 5

// listAllowCommands returns the commands that give secrets to unapproved pull requests, one for each owner and category.
func listAllowCommands(secrets []run.WithheldSecret) (commands []string) {
	names := map[string][]string{}
	for _, s := range secrets {
		command := describeAllow(s)
		if _, listed := names[command]; !listed {
			commands = append(commands, command)
			names[command] = nil
		}
		if name := wordOr(s.Name, "NAME"); s.Of.Kind != run.OfSSHKey && !slices.Contains(names[command], name) {
			names[command] = append(names[command], name)
		}
	}
	for i, command := range commands {
		commands[i] = strings.Join(append([]string{command}, names[command]...), " ")
	}
	return commands[:min(len(commands), allowCommandsMax)]
}

// describeAllow returns the command that allows a secret, without the variable's name.
func describeAllow(s run.WithheldSecret) string {
	owner := wordOr(s.Of.Name, s.Of.ID)
	switch s.Of.Kind {
	case run.OfSSHKey:
		return "assize ssh-key allow " + owner
	case run.OfStack:
	default:
		owner = "--" + string(s.Of.Kind) + " " + owner
	}
	if plainPattern().MatchString(s.Of.Pattern) {
		owner += " --stacks '" + s.Of.Pattern + "'"
	} else if s.Of.Pattern != "" {
		owner += " --stacks PATTERN"
	}
	if s.Env {
		owner += " --env"
	}
	return "assize variable allow " + owner
}

// These match the texts that mean nothing to Markdown in a code span, or to a shell. A pattern is printed in single quotes.
var (
	plainWord    = lazy.Regexp(`^\w[\w./-]*$`)
	plainPattern = lazy.Regexp(`^[\w./:*?{},\[\] -]+$`)
)

func wordOr(word, otherwise string) string {
	if plainWord().MatchString(word) {
		return word
	}
	return otherwise
}
