package commits

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path"
	"reflect"
	"slices"
	"sync"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/codeowners"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// This file finds the stacks whose requirements a pull request lowers.

// listOtherBranches returns placeholder members for the stacks that a pull request into the default branch affects, but
// that an environment branch applies. This rollout does not plan them.
func (r *selector) listOtherBranches() (members []*draft) {
	if !r.Open || r.EnvBranch.Name != "" {
		return nil
	}
	for _, key := range r.elsewhere {
		if s, found := findStack(r.head.Graph, key); found && r.mayChangeSettings(key) {
			_, unreadable := r.head.Unreadable(s.Key.Path)
			// The stack also counts as unreadable if only the default branch cannot read its settings, because this
			// pull request may be the one that repairs them.
			unreadable = unreadable || r.baseSettingsError([]stack.Key{s.Key}) != nil
			members = append(members, &draft{RolloutStack: v1.RolloutStack{Key: key},
				ScanFacts: hosted.ScanFacts{State: s.State, Added: true}, Basis: hosted.Basis{Unreadable: unreadable}})
		}
	}
	return members
}

// mayChangeSettings reports whether the change may edit a stack's settings. It is false for a stack whose settings
// differ only because the commit is behind its base branch.
func (r *selector) mayChangeSettings(key string) bool {
	k, _ := stack.ParseKey(key)
	return !slices.Contains(r.behind, k) || r.head.Changed(repo.ConfigName) || r.head.Changed(path.Join(k.Path, repo.DirectoryConfigName))
}

func (r *selector) noteLowering(key string, choice require.Choice) {
	if r.Open && !choice.Lowers.IsZero() && r.mayChangeSettings(key) {
		r.out.Lowered[key] = choice.ForLowering()
	}
}

// noteRootLowering records the stacks that the change does not otherwise affect, but that lose an approval requirement
// of assize.yaml. Such a stack is not planned. The code owners of assize.yaml approve the change in place of the
// stack's owners.
func (r *selector) noteRootLowering() {
	if !r.Open || r.EnvBranch.Name != "" || !r.head.Changed(repo.ConfigName) {
		return
	}
	before := r.base.Config
	after := r.base.Config
	after.Settings = r.head.Config.Settings
	owners := r.listSettingsOwners()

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

func (r *selector) listSettingsOwners() (owners [][]string) {
	if r.base.Config.Settings.Apply.RequireCodeownerReview.Value {
		owners, _ = codeowners.Read(os.DirFS(r.BaseDir), r.Forge).Owners(repo.ConfigName)
	}
	return owners
}

// noteNewRules treats a stack that gets an automatic approval rule as a stack whose approval requirements the change
// lowers. The rule may be new or edited, or may not have selected the stack before.
func (r *selector) noteNewRules() {
	before := r.base.Config.Settings.ApprovalRules.Value
	after := before
	if r.head.Changed(repo.ConfigName) {
		after = r.head.Config.Settings.ApprovalRules.Value
	}
	if !r.Open || r.EnvBranch.Name != "" || len(after) == 0 {
		return
	}
	isNew := func(rule settings.ApprovalRule) bool {
		return !slices.ContainsFunc(before, func(old settings.ApprovalRule) bool { return reflect.DeepEqual(old, rule) })
	}
	owners := r.listSettingsOwners()
	note := func(key string, need require.Set) {
		if need.Approvals > 0 || need.CodeOwner || need.FourEyes {
			r.out.Lowered[key] = r.out.Lowered[key].Strictest(require.Choice{Requires: need}.ForLowering())
		}
	}

	for _, k := range r.head.Keys() {
		key := k.String()
		isAffected := r.via[key] != nil || slices.Contains(r.elsewhere, key)
		if !isAffected && !slices.ContainsFunc(after, isNew) {
			continue
		}
		_, existed := r.base.Graph.Stack(k)
		was, _ := r.base.Config.Declared(k)
		now, _ := r.head.Config.Declared(k)
		if !slices.ContainsFunc(after, func(rule settings.ApprovalRule) bool {
			hadRule := existed && !isNew(rule) && approvalrule.SelectsStack(rule, key, was.Environment)
			return !hadRule && approvalrule.SelectsStack(rule, key, now.Environment)
		}) {
			continue
		}
		note(key, r.findRequirements(k, owners))
	}

	// A new approval rule can select stacks that do not exist yet, or that exist only on an environment branch, so the
	// change must also meet the requirements of the repository's root.
	if slices.ContainsFunc(after, isNew) {
		need := rulesOf(r.base.Config.Settings).Root
		need.Owners = owners
		if len(r.base.Config.Settings.Branches) > 0 {
			need.Approvals = max(need.Approvals, 1)
		}
		note(repo.ConfigName, need)
	}
}

// noteEscapedPolicies treats a stack that the change takes out of a mandatory policy or check, by a rename or in
// assize.yaml, as a stack whose requirements the change lowers.
func (r *selector) noteEscapedPolicies() {
	if !r.Open {
		return
	}
	before := r.base.Config.Settings
	after := before
	if r.EnvBranch.Name == "" && r.head.Changed(repo.ConfigName) {
		after = r.head.Config.Settings
	}
	escaped := map[string][]string{} // the stacks, by policy or check
	listOwners := sync.OnceValue(r.listSettingsOwners)
	for _, k := range r.head.Keys() {
		key := k.String()
		note := func(name string) {
			escaped[name] = slices.Compact(append(escaped[name], key))
			r.out.Lowered[key] = r.out.Lowered[key].Strictest(require.Choice{Requires: r.findRequirements(k, listOwners())}.ForLowering())
		}
		formerKeys := r.out.FormerKeys[key]
		if _, existed := r.former.Graph.Stack(k); existed {
			formerKeys = append(slices.Clip(formerKeys), key)
		}
		for _, former := range formerKeys {
			from, _ := stack.ParseKey(former) // the scan has made these keys
			policies, checks := before.ListEscaped(from, after, k)
			for _, p := range policies {
				note("policy " + p.Path)
			}
			for _, c := range checks {
				note("check " + c.Name)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(escaped)) {
		r.out.Warnings = append(r.out.Warnings, "the merge needs an approval, because it lifts or weakens the mandatory "+name+" for "+stack.Abbreviate(escaped[name], 10))
	}
}

// noteEditedPolicies makes an edit of a mandatory policy, its data or the exceptions need the approvals of the stacks
// that it covers, because any such edit may let more through. Every change of policies meets the root's requirements anyway.
func (r *selector) noteEditedPolicies() {
	if !r.Open || r.EnvBranch.Name != "" || !r.out.ChangesPolicies {
		return
	}
	root := rulesOf(r.base.Config.Settings).Root
	for _, p := range r.base.Config.ListEditedPolicies(r.head.ChangedPaths()) {
		var guarded []string
		for _, k := range r.base.Keys() {
			if p.Enforcement == api.Advisory || !p.Binds(k.Path) {
				continue
			}
			if need := r.findRequirements(k, nil); need.Approvals > root.Approvals {
				guarded = append(guarded, k.String())
				r.out.Lowered[k.String()] = r.out.Lowered[k.String()].Strictest(require.Set{Approvals: need.Approvals})
			}
		}
		if len(guarded) > 0 {
			r.out.Warnings = append(r.out.Warnings, "the merge needs the approvals of "+stack.Abbreviate(guarded, 10)+", because it edits their mandatory policy "+p.Path+" or its exceptions")
		}
	}
}

// findRequirements returns a stack's requirements on the default branch. If the stack is not planned, owners approve in
// place of its own.
func (r *selector) findRequirements(k stack.Key, owners [][]string) require.Set {
	if i := slices.IndexFunc(r.drafts, func(d *draft) bool { return d.Key == k.String() }); i >= 0 {
		return r.drafts[i].Requires
	}
	need := readRequirements(r.base.Config, k)
	need.Owners = owners
	return need
}

// readRequirements returns a stack's requirements. If the stack's settings cannot be read, it returns the requirements
// of the root settings.
func readRequirements(config repo.Config, k stack.Key) require.Set {
	declared, err := config.Declared(k)
	if err != nil {
		return rulesOf(config.Settings).Root
	}
	return require.From(config.Settings, declared)
}

// listUntraceable returns the removed stacks that the server would not recognise if they came back. Such a stack has an
// unknown state address, or is in a submodule, whose history the server does not read.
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

// noteDeletions handles the removed stacks that the server would not recognise if they came back. It compares their
// approval requirements with those that a new stack would get, and records the stacks whose requirements may be lowered
// that way.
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
