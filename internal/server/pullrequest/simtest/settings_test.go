package simtest

import (
	"time"

	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/settings"
)

// This file presents the model's commits as settings. The server's own code chooses the requirements from them.

func (s source) addRequirements(q commits.Request, m *hosted.Member) {
	trusted := s.lookUp(q.Trusted)
	sources := require.Sources{Default: s.describeBranch(trusted), Head: s.describeBranch(s.lookUp(q.Commit)).Tip}
	if q.EnvBranch.Name != "" {
		sources.Environment = new(s.describeBranch(s.lookUp(q.EnvBranch.Base)))
	}

	sources.Retired = map[string][]string{m.Key: m.RetiredKeys(trusted.listStates(), q.States)}
	choice, err := require.Choose(sources, m.Key, m.OtherKeys(trusted.listStates(), q.States)...)
	must(err)
	m.Requires, m.Lowers = choice.Requires, choice.Lowers
	m.HasHistory = choice.HasHistory
}

func (s source) describeBranch(tip *commit) require.Branch {
	search := func(end *commit) require.Lookup {
		return func(key string) (require.Set, bool, error) {
			for c := tip; c != end; c = c.parent {
				if files := c.stacks[slotOf(key)]; files.key == key {
					return s.declare(tip.rules, files.approvals), true, nil
				}
			}
			return s.declare(tip.rules, 0), false, nil
		}
	}
	return require.Branch{Tip: search(tip.parent), Last: search(nil)}
}

// declare returns the requirements of a stack whose own file asks for further approvals.
func (s source) declare(q rules, further int) require.Set {
	var root settings.Root
	root.Apply.FourEyes.Value = q.FourEyes
	root.Apply.RequireCodeownerReview.Value = q.Owners

	var stack settings.Effective
	stack.Requirements.Approvals.Value = q.Approvals + further
	if !q.Mergeable || !s.OmitsDefaults {
		stack.Requirements.Mergeable.Value = q.Mergeable
		stack.Requirements.Mergeable.At = settings.Position{File: "assize.yaml", Line: 1}
	}
	stack.Requirements.AllChecks.Value = q.AllChecks
	if q.Checks {
		stack.Requirements.Checks.Value = []string{"ci"}
	}
	if s.WaitForChecks {
		stack.Requirements.ChecksWait.Value = time.Hour
	}
	if q.Teams {
		stack.AllowedTeams = []string{"platform"}
	}

	declared := require.From(&root, stack)
	if q.Owners {
		declared.Owners = [][]string{codeOwners}
	}
	return declared
}
