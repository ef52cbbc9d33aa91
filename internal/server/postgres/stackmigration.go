package postgres

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// checkMigrated refuses to run a stack that assize migrate has not finished: without
// its state, a plan would create everything again.
func (s Stack) checkMigrated() error {
	settings, err := s.RunSettings()
	if err != nil || !settings.MigrationPending {
		return err
	}
	return problem.New(api.Invalid, "the migration of stack %s is incomplete", s.Name).
		WithHint("run assize migrate again, or accept the stack as it is: assize migrate release %s", s.Name)
}
