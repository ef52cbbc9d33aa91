package commits

import (
	"context"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
)

// sensitiveReadsMax limits the names of sensitive upstream outputs that a rollout stores for one stack.
const sensitiveReadsMax = 200

// addSensitiveReads records, for each selected stack, the names of the sensitive outputs of its present and former
// dependencies, before and after the change. terraform_remote_state does not keep them marked as sensitive.
func (r *selector) addSensitiveReads() {
	index := rootmodule.OutputIndex{}
	for _, m := range r.drafts {
		var upstreams []stack.Key
		for _, upstream := range r.out.Upstream[m.Key] {
			if k, err := stack.ParseKey(upstream.Key); err == nil {
				upstreams = append(upstreams, k)
			}
		}
		declared := index.Declare(stackDirs(r.HeadDir, upstreams), stackDirs(r.HeadDir, r.head.Graph.Dependencies(upstreams...)))

		own, _ := stack.ParseKey(m.Key)
		former := index.Declare(stackDirs(r.former.Config.Root, r.former.Graph.Dependencies(own)), nil)
		m.SensitiveReads = limitReads(slices.Concat(declared.Sensitive, former.Sensitive))
		m.PassedReads = limitReads(slices.Concat(declared.Passed, former.Passed))
		m.PublicReads = limitReads(declared.Public)
	}
}

func stackDirs(root string, keys []stack.Key) (dirs []string) {
	for _, k := range keys {
		dirs = append(dirs, filepath.Join(root, k.Path))
	}
	return dirs
}

func limitReads(names []string) []string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	return names[:min(len(names), sensitiveReadsMax)]
}

// addFormerInputs records, for each selected Terragrunt unit, the inputs that got a sensitive output in earlier
// commits, because the unit's state may still hold those secrets.
func (r *selector) addFormerInputs(ctx context.Context) {
	var dirs []string
	for _, m := range r.drafts {
		if m.Unit != "" {
			dirs = append(dirs, path.Dir(m.Unit))
		}
	}
	inputs := r.head.FormerSecretInputs(ctx, rollout.Union(dirs, nil))
	for _, m := range r.drafts {
		dir, _, _ := strings.Cut(m.Key, ":")
		m.FormerInputs = inputs[dir]
	}
}
