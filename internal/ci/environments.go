package ci

import (
	"context"
	"path"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// EnvironmentAt returns the environment that a commit's settings give a stack, or "" if that commit lists no environment for it.
func (j *Job) EnvironmentAt(ctx context.Context, commit string, k stack.Key) (string, error) {
	text, err := j.Checkout.ReadIfPresent(ctx, commit, path.Join(j.Dir, repo.ConfigName))
	if err != nil {
		return "", err
	}
	// Nothing can have been applied with invalid settings, so they give no environment.
	root, invalid := settings.ParseRoot(repo.ConfigName, text)
	if invalid != nil {
		return "", nil
	}
	if len(root.Stages) == 0 {
		return "", nil
	}

	if text, err = j.Checkout.ReadIfPresent(ctx, commit, path.Join(j.Dir, k.Path, repo.DirectoryConfigName)); err != nil {
		return "", err
	}
	directory, invalid := settings.ParseDirectory(repo.DirectoryConfigName, text)
	if invalid != nil {
		return "", nil
	}
	e, _ := settings.Resolve(root, k.Path, directory, k.Instance, "") // after an error, e has no stage
	if e.Stage.Position == 0 {
		return "", nil
	}
	return e.Environment, nil
}

// checkEnvironment holds the changes of a stack that has left an environment since its last apply, because they would
// skip that environment's approval. A move without changes is recorded as applied, which ends the hold.
func (h *Holds) checkEnvironment(ctx context.Context, k stack.Key) error {
	s, _ := h.Repository.Graph.Stack(k)
	base := h.History.Base(k.String())
	if s.Stage.Position == 0 || base == "" || h.History.Record.Of(k.String()).IsNew() || slices.Contains(h.Named, k) {
		return nil
	}
	former, err := h.Job.EnvironmentAt(ctx, base, k)
	if err != nil {
		return err
	}
	if former == s.Environment || h.Repository.Config.Settings.StagePosition(former) == 0 {
		return nil
	}
	return problem.New(api.Refused, "it has changes, and has moved from the environment %s to %s since its last apply", former, s.Environment).
		WithRefusal("changed_environment").
		WithHint("once the reviewers of %s agree, start a manual run with stacks set to %s", former, k)
}
