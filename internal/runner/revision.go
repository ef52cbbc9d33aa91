package runner

import (
	"context"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/tofu"
)

// A Revision is the commit and branch that a stack's files come from. Either can be "".
type Revision struct{ Commit, Branch string }

// revisionEnv returns the variables that describe the revision to hooks (docs/guides/configuration.md#hooks).
func (s *Stack) revisionEnv(ctx context.Context) []string {
	r := s.Revision
	if r == nil {
		r = &Revision{Commit: disk.Commit(s.root), Branch: git.At(s.root).Branch(ctx, tofu.Tool{Env: s.process}.Getenv)}
	}
	return []string{"ASSIZE_COMMIT=" + r.Commit, "ASSIZE_BRANCH=" + r.Branch}
}
