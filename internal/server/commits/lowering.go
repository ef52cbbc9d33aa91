package commits

import (
	"cmp"
	"context"
	"os"
	"path"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/codeowners"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/stack"
)

// This file finds the stacks whose requirements a pull request lowers.

// listOtherBranches returns stand-ins for the stacks of environment branches that a pull request
// into the default branch affects. They are not planned here.
func (r *selector) listOtherBranches() (members []*hosted.Member) {
	if !r.Open || r.EnvBranch.Name != "" {
		return nil
	}
	for _, key := range r.elsewhere {
		if s, found := findStack(r.head.Graph, key); found && r.mayChangeSettings(key) {
			_, unreadable := r.head.Unreadable(s.Key.Path)
			unreadable = unreadable || r.baseSettingsError([]stack.Key{s.Key}) != nil // this may be its repair
			members = append(members, &hosted.Member{RolloutStack: v1.RolloutStack{Key: key}, State: s.State, Added: true, Unreadable: unreadable})
		}
	}
	return members
}

// mayChangeSettings is false for a stack whose settings differ only because the commit is behind its base.
func (r *selector) mayChangeSettings(key string) bool {
	k, _ := stack.ParseKey(key)
	return !slices.Contains(r.behind, k) || r.head.Changed(repo.ConfigName) || r.head.Changed(path.Join(k.Path, repo.DirectoryConfigName))
}

func (r *selector) noteLowering(key string, choice require.Choice) {
	if r.Open && !choice.Lowers.IsZero() && r.mayChangeSettings(key) {
		r.out.Lowered[key] = choice.ForLowering()
	}
}

// noteRootLowering covers the unaffected stacks that lose a requirement of assize.yaml, which is no reason to
// plan them. The owners of that file stand in for theirs.
func (r *selector) noteRootLowering() {
	if !r.Open || r.EnvBranch.Name != "" || !r.head.Changed(repo.ConfigName) {
		return
	}
	before := r.base.Config
	after := r.base.Config
	after.Settings = r.head.Config.Settings
	var owners [][]string
	if before.Settings.Apply.RequireCodeownerReview.Value {
		owners, _ = codeowners.Read(os.DirFS(r.BaseDir), r.Forge).Owners(repo.ConfigName)
	}

	for _, k := range r.base.Keys() {
		key := k.String()
		if r.via[key] != nil || slices.Contains(r.elsewhere, key) {
			continue
		}
		choice := require.Choice{Requires: readRequirements(before, k)}
		choice.Lowers = choice.Requires.LoweredBy(readRequirements(after, k))
		choice.Requires.Owners = owners
		if !choice.Lowers.IsZero() {
			r.out.Lowered[key] = r.out.Lowered[key].Strictest(choice.ForLowering())
		}
	}
}

// readRequirements gives a stack with unreadable settings those of the root.
func readRequirements(config repo.Config, k stack.Key) require.Set {
	declared, err := config.Declared(k)
	if err != nil {
		return rulesOf(config.Settings).Root
	}
	return require.From(config.Settings, declared)
}

// listUntraceable returns the removed stacks that the server would not recognise if they came back: those
// with an unknown state, and those in a submodule, whose history it does not read.
func (r *selector) listUntraceable(ctx context.Context) (keys []string, _ error) {
	if !r.Open {
		return nil, nil
	}
	for _, old := range r.listRemovedStacks() {
		files, err := git.MirrorCheckout(r.BaseDir).ListAt(ctx, cmp.Or(r.EnvBranch.Base, r.Trusted), old.Key.Path)
		if err != nil {
			return nil, err
		}
		inSubmodule := len(files) == 0 || files[0] == old.Key.Path
		if inSubmodule || isUnlocated(old) {
			keys = append(keys, old.Key.String())
		}
	}
	return keys, nil
}

// noteDeletions compares the requirements of untraceable stacks with those that a new stack would get.
func (r *selector) noteDeletions(sources require.Sources, untraceable []string) {
	for _, key := range untraceable {
		choice, unreadable := require.Choose(sources, key)
		asNew, _, _ := sources.Head(key)
		choice.Lowers = choice.Requires.LoweredBy(asNew)
		if unreadable != nil || !choice.Lowers.IsZero() || choice.Requires.CodeOwner {
			r.out.Lowered[key] = choice.ForLowering()
		}
	}
}
