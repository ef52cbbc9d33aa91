package servercmd

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestLockHintOffersForceExceptForRuns(t *testing.T) {
	for _, c := range []struct {
		name       string
		err        problem.Error
		offerForce bool
	}{
		{"a run", problem.Error{Code: api.Locked, LockHolder: "runner", Message: "reworded"}, false},
		{"a user", problem.Error{Code: api.Locked, LockHolder: "user", Message: `the stack is locked by Run "x"`}, true},
		{"another error", problem.Error{Code: api.Conflict, Message: "the stack is not locked"}, false},
	} {
		got := addLockHint(&c.err, v1.Stack{Name: "app"})
		if offered := strings.HasSuffix(problem.Hint(got), "assize stack unlock app --force"); offered != c.offerForce || got.Error() != c.err.Message {
			t.Errorf("%s: got %q", c.name, problem.Line(got))
		}
	}
}
