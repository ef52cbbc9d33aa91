package commits

import (
	"context"
	"errors"
	"path"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

// brokenSettings is the error of a checkout whose assize.yaml cannot be read.
type brokenSettings struct {
	error
	checkout *git.Checkout
}

func (b brokenSettings) Unwrap() error { return b.error }

// A settingsFailure says that a commit's assize.yaml cannot be loaded.
type settingsFailure struct {
	Faults strict.Faults // empty if the file itself is unusable, for example because of its name
}

func newSettingsFailure(err error) *settingsFailure {
	faults, _ := errors.AsType[strict.Faults](err)
	return &settingsFailure{Faults: faults}
}

// repeats reports whether f has the same faults as broken, the error of the default branch's assize.yaml. The branch
// has then merely inherited that error. Both f and broken may be nil.
func (f *settingsFailure) repeats(broken error) bool {
	return f != nil && broken != nil && slices.Equal(f.Faults, newSettingsFailure(broken).Faults)
}

// recordSettingsFailure records why the pull request's assize.yaml cannot be loaded. It does so only if the default
// branch's settings are broken too, so that the pull request may be meant to repair them.
func (r *selector) recordSettingsFailure() {
	if !r.Repair {
		return
	}
	if _, err := repo.Settings(r.HeadDir); err != nil {
		r.out.SettingsFailure = newSettingsFailure(err)
	}
}

// checkoutTrusted is like [reader.checkoutBase], but allows for a pull request that repairs the default branch's
// assize.yaml. If that file is broken, it uses the last readable version, and returns the file's error as broken.
func (rd *reader) checkoutTrusted(ctx context.Context, m *mirror, s hosted.Selection) (broken, err error) {
	err = rd.checkoutBase(ctx, m, s.Trusted)
	unreadable, ok := errors.AsType[brokenSettings](err)
	if !ok || !s.Diff {
		return nil, err
	}
	m.baseDir = unreadable.checkout.Dir()
	m.base, err = repo.RestoreSettings(ctx, unreadable.checkout, s.Trusted)
	return unreadable.error, err
}

// acceptRepair lets a change pass although the default branch's settings or policies are broken, if the change corrects
// them and does nothing else. No stack is planned for such a change, because no plan could be checked
// (docs/reference/pull-requests.md#repairing-the-default-branch).
func (rd *reader) acceptRepair(r *hosted.Rollout, found Result, broken error) error {
	if !found.ChangesGate {
		return needsRepair(broken, "")
	}
	if r.EnvBranch.Name != "" {
		return needsRepair(broken, "; this one is for "+r.EnvBranch.Name)
	}
	if found.NoRepair != "" {
		return needsRepair(broken, "; this one "+found.NoRepair)
	}
	r.AcceptRepair(rd.describeMessage(broken))
	return nil
}

func needsRepair(broken error, detail string) error {
	return problem.New(api.Invalid, "%w", broken).
		WithHint("repair it in a pull request that changes only assize.yaml, policies and the broken files%s", detail)
}

// describeGateChange records whether the change edits settings or policies and, if so, any reason why it cannot count
// as a repair of the default branch's broken settings or policies.
func (r *selector) describeGateChange(ctx context.Context) error {
	var other []string
	for _, name := range r.head.ChangedPaths() {
		switch {
		case r.definesPolicies(name):
			r.out.ChangesGate = true
			r.out.ChangesPolicies = true
		case r.repairsDirectory(name):
			r.out.ChangesGate = true
		case !r.base.Config.Ignores(name):
			other = append(other, name)
		}
	}
	if !r.out.ChangesGate {
		return nil
	}
	missing, err := r.head.MissingPaths(ctx, r.Trusted)
	switch broken := r.newlyUnreadable(); {
	case len(other) > 0:
		r.out.NoRepair = "also changes " + stack.Abbreviate(other, 5)
	case slices.ContainsFunc(missing, func(name string) bool { return r.definesPolicies(name) || r.repairsDirectory(name) }):
		r.out.NoRepair = "must first merge or rebase onto the default branch"
	case len(broken) > 0:
		r.out.NoRepair = "leaves errors in " + stack.Abbreviate(broken, 5)
	}
	return err
}

func (r *selector) definesPolicies(name string) bool {
	return r.base.Config.DefinesPolicies(name) || r.head.Config.DefinesPolicies(name)
}

// repairsDirectory reports whether a changed file is a .assize.yaml that is broken on the default branch and readable
// after the change.
func (r *selector) repairsDirectory(name string) bool {
	return path.Base(name) == repo.DirectoryConfigName && r.baseSettingsError(r.head.Graph.In(path.Dir(name))) != nil
}

// baseSettingsError returns the error of a stack whose settings only the default branch cannot read.
func (r *selector) baseSettingsError(keys []stack.Key) error {
	for _, k := range keys {
		if _, err := r.base.Config.Declared(k); err != nil {
			if _, errHead := r.head.Config.Declared(k); errHead == nil {
				return err
			}
		}
	}
	return nil
}
