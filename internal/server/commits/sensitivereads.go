package commits

import (
	"context"
	"path"
	"strings"

	"github.com/assize-iac/assize/internal/repo/outputindex"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
)

// addSensitiveReads records, for each selected stack, the names of the sensitive outputs of its present and former
// dependencies, before and after the change. terraform_remote_state does not keep them marked as sensitive.
func (r *selector) addSensitiveReads() {
	head := outputindex.New(r.head.Graph, r.head.Config.UnitOptions(), nil)
	base := outputindex.New(r.former.Graph, r.former.Config.UnitOptions(), nil)
	for _, m := range r.drafts {
		var upstreams []stack.Key
		for _, upstream := range r.out.Upstream[m.Key] {
			if k, err := stack.ParseKey(upstream.Key); err == nil {
				upstreams = append(upstreams, k)
			}
		}
		own, _ := stack.ParseKey(m.Key)
		former := base.Declare(own, r.former.Graph.Dependencies(own))
		m.SetDeclarations(head.Declare(own, upstreams).WithFormer(former))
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
