package repo

import (
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
)

// GraphWithoutEnvironment scans again without the command's options and environment.
func (r *Repository) GraphWithoutEnvironment() (stack.Graph, error) {
	cfg := r.Config
	cfg.local, cfg.External = false, scan.External{}
	scanned, err := cfg.Stacks(r.Scan.Repo)
	if err != nil {
		return stack.Graph{}, err
	}
	return stack.Build(scanned.Scanned)
}
