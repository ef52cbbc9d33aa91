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

// addSensitiveReads records, for each selected stack, the names of its dependencies' sensitive outputs, because
// terraform_remote_state does not keep them marked as sensitive.
func (r *selector) addSensitiveReads() {
	byDirectory := map[string][]string{}
	for _, m := range r.drafts {
		var names []string
		for _, upstream := range r.out.Upstream[m.Key] {
			k, err := stack.ParseKey(upstream.Key)
			if err != nil {
				continue
			}
			if _, read := byDirectory[k.Path]; !read {
				byDirectory[k.Path] = rootmodule.SensitiveOutputs(filepath.Join(r.HeadDir, k.Path))
			}
			names = append(names, byDirectory[k.Path]...)
		}
		names = slices.Compact(slices.Sorted(slices.Values(names)))
		m.SensitiveReads = names[:min(len(names), sensitiveReadsMax)]
	}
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
