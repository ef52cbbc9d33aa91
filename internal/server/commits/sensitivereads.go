package commits

import (
	"context"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
)

// sensitiveReadsMax limits the names of sensitive upstream outputs that a rollout stores for one stack.
const sensitiveReadsMax = 200

// addSensitiveReads records, for each selected stack, the names of the sensitive outputs of its present and former
// dependencies, before and after the change. terraform_remote_state does not keep them marked as sensitive.
func (r *selector) addSensitiveReads() {
	byDirectory := map[string]secret.Declarations{}
	declare := func(root, path string) secret.Declarations {
		dir := filepath.Join(root, path)
		if _, read := byDirectory[dir]; !read {
			byDirectory[dir] = rootmodule.OutputSensitivity(dir)
		}
		return byDirectory[dir]
	}
	for _, m := range r.drafts {
		var declared secret.Declarations
		for _, upstream := range r.out.Upstream[m.Key] {
			if k, err := stack.ParseKey(upstream.Key); err == nil {
				declared = declared.With(declare(r.HeadDir, k.Path))
			}
		}
		own, _ := stack.ParseKey(m.Key)
		for _, k := range r.former.Graph.Dependencies(own) {
			declared.Sensitive = append(declared.Sensitive, declare(r.former.Config.Root, k.Path).Sensitive...)
		}
		m.SensitiveReads = limitReads(declared.Sensitive)
		m.PublicReads = limitReads(declared.Public)
	}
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
