package runner

import (
	"context"

	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/runner/checkrun"
)

// RunCheck runs a check in the stack's private directory.
func (s *Stack) RunCheck(ctx context.Context, c checkrun.Check) checkspec.Result {
	p, err := s.Work.NewScratch()
	if err != nil {
		return checkspec.Failure(err)
	}
	defer s.Work.GuardDecrypted(p.Path)()
	defer p.Close()
	s.Work.ReportStep("running the check " + c.Name)
	for _, file := range s.Work.VarFiles() {
		c.VarFiles = append(c.VarFiles, s.Work.ResolvePath(file))
	}
	return c.RunInCheckout(ctx, p.Path)
}
