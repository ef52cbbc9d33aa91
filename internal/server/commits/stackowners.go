package commits

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/codeowners"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/stack"
)

// readCodeOwners returns the default branch's code owners if the settings require their review. It warns about invalid
// owners, and about CODEOWNERS files that are not read.
func (r *selector) readCodeOwners() codeowners.File {
	if !r.base.Config.Settings.Apply.RequireCodeownerReview.Value || r.Drift {
		return codeowners.File{}
	}

	owners := codeowners.Read(os.DirFS(r.base.Config.Root), r.Forge)
	if len(owners.Invalid) > 0 {
		r.out.Warnings = append(r.out.Warnings, "invalid code owners, to be corrected on the default branch: "+stack.Abbreviate(owners.Invalid, 10))
	}
	for _, name := range owners.Ignored {
		r.out.Warnings = append(r.out.Warnings, name+" is not read; keep all code owners in "+cmp.Or(owners.Name, "CODEOWNERS"))
	}
	return owners
}

// noteReplacedOwners treats a change that replaces a stack's code owners as lowering that stack's approval
// requirements. As on the forges, an owner of the CODEOWNERS file itself can also approve such a change, so that an
// owner who has left can be replaced.
func (r *selector) noteReplacedOwners() {
	edited := slices.ContainsFunc(r.head.ChangedPaths(), func(name string) bool { return filepath.Base(name) == "CODEOWNERS" })
	governs := r.base.Config.Settings.Apply.RequireCodeownerReview.Value && r.EnvBranch.Name == ""
	if !r.Open || !edited || !governs {
		return
	}

	before := codeowners.Read(os.DirFS(r.BaseDir), r.Forge)
	after := codeowners.Read(os.DirFS(r.HeadDir), r.Forge)
	lists, _ := before.Owners(before.Name)
	var ofFile []string
	for _, list := range lists {
		_, owners := forge.SplitQuorum(list)
		ofFile = append(ofFile, owners...)
	}
	for _, k := range r.head.Keys() {
		if _, existed := r.base.Graph.Stack(k); !existed {
			continue
		}
		kept := r.ownersOf(after, k).Owners
		for _, list := range r.ownersOf(before, k).Owners {
			if slices.ContainsFunc(kept, func(other []string) bool { return slices.Equal(list, other) }) {
				continue
			}
			needed, owners := forge.SplitQuorum(list)
			either := forge.WithQuorum(needed, rollout.Union(owners, ofFile))
			r.out.Lowered[k.String()] = r.out.Lowered[k.String()].Strictest(require.Set{CodeOwner: true, Owners: [][]string{either}})
		}
	}
}

// ownersOf returns the owners of the file that defines a stack and of its changed files,
// and the position of an invalid line that may cover one of those files.
func (r *selector) ownersOf(owners codeowners.File, k stack.Key) require.Set {
	if owners.Name == "" {
		return require.Set{}
	}
	s, _ := r.head.Graph.Stack(k)
	definition, _, _ := strings.Cut(cmp.Or(s.Position, filepath.Join(k.Path, "main.tf")), ":")
	files := []string{definition}
	moduleFiles := sync.OnceValue(func() []string { return r.changedModuleFiles(k) })
	for _, v := range r.via[k.String()] {
		switch v.Reason {
		case api.ReasonChanged, api.ReasonWatchPath:
			files = append(files, v.From)
		case api.ReasonModule:
			files = append(files, moduleFiles()...)
		}
	}
	lists, invalid := owners.Owners(files...)
	return require.Set{Owners: lists, InvalidLine: invalid}
}

// changedModuleFiles returns the changed files of the local modules that a stack calls, directly or not.
func (r *selector) changedModuleFiles(k stack.Key) []string {
	used := map[string]bool{k.String(): true}
	for grew := true; grew; {
		grew = false
		for _, e := range r.out.Graph.Edges {
			if e.Kind == api.UsesModule && used[e.From] && !used[e.To] {
				used[e.To] = true
				grew = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(r.head.ChangedPaths()), func(name string) bool {
		return r.base.Config.Ignores(name) || !slices.ContainsFunc(r.out.Graph.Modules, func(m api.StackModule) bool {
			return used[m.Key] && strings.HasPrefix(name, m.Key+"/")
		})
	})
}
