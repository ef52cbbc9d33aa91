package control

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// QueueReconcile queues a job that reads the current status of a repository from its forge again, to update the
// repository's rollouts.
func (c *Control) QueueReconcile(ctx context.Context, repository string, h forge.Hint) error {
	return c.store.QueueReconcile(ctx, repository, h)
}

// RolloutURL returns the address of a rollout's page.
func (c *Control) RolloutURL(id string) string { return c.runs.URL + "/rollouts/" + id }

// Rollout returns one rollout, without the stacks that the caller may not see.
func (c *Control) Rollout(ctx context.Context, who identity.Principal, id string) (v1.Rollout, error) {
	shown, err := c.ShownRollout(ctx, who, id)
	return shown.Document, err
}

// ShownRollout is like [Control.Rollout], but also returns the rollout's refusals as structured values.
func (c *Control) ShownRollout(ctx context.Context, who identity.Principal, id string) (shown hosted.Shown, err error) {
	err = c.View(ctx, func(v *postgres.View) error {
		shown, err = v.RolloutDocument(ctx, who, id)
		return err
	})
	group.FillTexts(&shown.Document)
	return shown, err
}

// Rollouts lists rollouts, newest first and without their stacks.
func (c *Control) Rollouts(ctx context.Context, who identity.Principal, q postgres.RolloutQuery) (all []v1.Rollout, err error) {
	statuses := []string{v1.RolloutPlanning, v1.RolloutPlanned, v1.RolloutApplying, v1.RolloutApplied, v1.RolloutFailed, v1.RolloutSuperseded, v1.RolloutClosed}
	kinds := []string{v1.RolloutPullRequest, v1.RolloutPush, v1.RolloutMergeGroup, v1.RolloutDrift, v1.RolloutUpstream}
	if q.Status != "" && !slices.Contains(statuses, q.Status) || q.Kind != "" && !slices.Contains(kinds, q.Kind) {
		return nil, problem.New(api.Invalid, "invalid status or kind").WithHint("use a status of %v and a kind of %v", statuses, kinds)
	}
	err = c.View(ctx, func(v *postgres.View) error {
		all, err = v.Rollouts(ctx, who, q)
		return err
	})
	return all, err
}

// ReplayApprovalRules evaluates the approval rules of an assize.yaml against a pull request's rollout.
func (c *Control) ReplayApprovalRules(ctx context.Context, who identity.Principal, in v1.ReplayApprovalRules) (none v1.RuleDecision, _ error) {
	var r *hosted.Rollout
	var shown hosted.Shown
	err := c.View(ctx, func(v *postgres.View) (err error) {
		if shown, err = v.RolloutDocument(ctx, who, in.Rollout); err == nil {
			r, _, err = v.Rollout(ctx, who, in.Rollout)
		}
		return err
	})
	if err != nil {
		return none, err
	}
	root, err := settings.ParseRoot("assize.yaml", []byte(in.Settings))
	switch {
	case err != nil:
		return none, err
	case len(root.ApprovalRules.Value) == 0:
		return none, problem.New(api.Invalid, "the settings have no approval_rules").WithHint("add a rule to the file, or name another file with --candidate")
	case r.Kind != v1.RolloutPullRequest:
		return none, problem.New(api.Invalid, "approval rules concern only the rollouts of pull requests")
	case len(shown.Document.Stacks) < len(r.Members):
		return v1.RuleDecision{Outcome: v1.RuleUndecided, Reason: "you have no role in the project of one of its stacks"}, nil
	case r.Commit != r.Head:
		return v1.RuleDecision{Outcome: v1.RuleUndecided, Reason: "it was planned only after its merge"}, nil
	case r.Error != "":
		return v1.RuleDecision{Outcome: v1.RuleUndecided, Reason: "it could not be planned"}, nil
	}
	return c.runs.ReplayRules(ctx, r, root.ApprovalRules.Value)
}

// RerunRollout queues a new rollout that supersedes this one.
func (c *Control) RerunRollout(ctx context.Context, who identity.Principal, id string) error {
	return c.Update(ctx, func(u *postgres.Update) error {
		return u.CommandRollout(ctx, who, id, hosted.Command{Verb: "plan"}, "")
	})
}

// UnlockRollout queues the release of a pull request's locks, or of the named ones.
func (c *Control) UnlockRollout(ctx context.Context, who identity.Principal, id string, keys []string, reason string) error {
	if err := run.ValidateText("reason", reason); err != nil {
		return err
	}
	return c.Update(ctx, func(u *postgres.Update) error {
		return u.CommandRollout(ctx, who, id, hosted.Command{Verb: "unlock", Stacks: keys}, reason)
	})
}

// StartDrift queues a drift rollout.
func (c *Control) StartDrift(ctx context.Context, who identity.Principal, repository string) error {
	return c.Update(ctx, func(u *postgres.Update) error { return u.StartDrift(ctx, who, repository) })
}

var (
	checkName = lazy.Regexp(`^[a-z0-9][a-z0-9_-]{0,39}$`)
	checkURL  = lazy.Regexp(`^(https?://[\w.~:/?#@!$&*+,;=%-]+)?$`)
)

// SetNamedCheck records an external tool's result for a stack of a rollout.
func (c *Control) SetNamedCheck(ctx context.Context, who identity.Principal, id string, check v1.NamedCheck) error {
	_, unreadable := c.Rollout(ctx, who, id)
	switch err := cmp.Or(unreadable, run.ValidateText("summary", check.Summary)); {
	case err != nil:
		return err
	case !checkName().MatchString(check.Name) || slices.Contains([]string{"resolve", "plan", "apply"}, check.Name):
		return problem.New(api.Invalid, "invalid check name %.50q: must be 1 to 40 lowercase letters, digits, - or _, and not resolve, plan or apply", check.Name)
	case !slices.Contains([]string{"pass", "warn", "fail"}, check.Status):
		return problem.New(api.Invalid, "invalid check status %.20q: must be pass, warn or fail", check.Status)
	case utf8.RuneCountInString(check.Details) > 10_000 || strings.Contains(check.Details, "\x00"):
		return problem.New(api.Invalid, "invalid check details: must be text of at most 10,000 characters")
	case len(check.URL) > 500 || !checkURL().MatchString(check.URL):
		return problem.New(api.Invalid, "invalid check URL: must be a percent-encoded HTTP or HTTPS URL of at most 500 bytes")
	}
	return c.Update(ctx, func(u *postgres.Update) error { return u.SetNamedCheck(ctx, who, id, check) })
}

// RepositoryGraph returns the graph of a planned commit, or of the default branch if ref is "".
func (c *Control) RepositoryGraph(ctx context.Context, who identity.Principal, repository, ref string) (g v1.RepositoryGraph, err error) {
	err = c.View(ctx, func(v *postgres.View) error {
		g, err = v.RepositoryGraphAt(ctx, who, repository, ref)
		return err
	})
	return g, err
}

// Modules returns the modules whose key contains search, with their consumers in the
// repositories that the caller may see.
func (c *Control) Modules(ctx context.Context, who identity.Principal, organisation, search string) ([]v1.Module, error) {
	modules := map[string]v1.Module{}
	err := c.View(ctx, func(v *postgres.View) error {
		repositories, err := v.Repositories(ctx, who, organisation)
		for i := 0; err == nil && i < len(repositories); i++ {
			var g v1.RepositoryGraph
			g, err = v.RepositoryGraph(ctx, who, repositories[i].ID)
			addConsumers(modules, repositories[i], g.Graph)
		}
		return err
	})
	maps.DeleteFunc(modules, func(key string, _ v1.Module) bool {
		return !strings.Contains(strings.ToLower(key), strings.ToLower(search))
	})
	return slices.SortedFunc(maps.Values(modules), func(a, b v1.Module) int { return cmp.Compare(a.Key, b.Key) }), err
}

func addConsumers(modules map[string]v1.Module, repository forge.Repository, g api.Graph) {
	calls, byKey := map[string][]string{}, map[string]api.StackModule{}
	for _, e := range g.Edges {
		if e.Kind == api.UsesModule {
			calls[e.From] = append(calls[e.From], e.To)
		}
	}
	for _, m := range g.Modules {
		if m.Kind == "local" {
			m.Base = repository.Name + "//" + m.Key
		}
		byKey[m.Key] = m
	}
	for _, s := range g.Stacks {
		seen := map[string]bool{}
		for queue := slices.Clone(calls[s.Key]); len(queue) > 0; queue = queue[1:] {
			if m := byKey[queue[0]]; !seen[m.Key] {
				seen[m.Key], queue = true, append(queue, calls[m.Key]...)
				consumer := v1.ModuleConsumer{Repository: repository.ID, RepositoryName: repository.Name, Key: s.Key, Ref: m.Ref}
				modules[m.Base] = v1.Module{Key: m.Base, Kind: m.Kind, Consumers: append(modules[m.Base].Consumers, consumer)}
			}
		}
	}
}
