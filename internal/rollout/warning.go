package rollout

import (
	"slices"

	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The codes of warnings.
const (
	NoMatch       problem.NoticeCode = "no_match"       // a requested pattern matches no stack; the notice's Subject is the pattern
	Claimed       problem.NoticeCode = "claimed"        // a linked stack's settings exclude the change; Subject is that stack's directory
	PassesExpired problem.NoticeCode = "passes_expired" // a stack's plan has changed since its named checks passed; Subject is the stack's key
	UndoesApply   problem.NoticeCode = "undoes_apply"   // a plan would undo an unmerged pull request's apply; Subject is the stack's key
	LeavesState   problem.NoticeCode = "leaves_state"   // the change gives a stack another state; Subject is the stack's key
	Cutover       problem.NoticeCode = "cutover"        // a stack's former readers must be applied before it; Subject is the stack's key
	MayMove       problem.NoticeCode = "may_move"       // a stack may create resources that another destroys; Subject is the first stack's key
)

// ListRisks returns the warnings about changes that may lose resources, or lose track of them.
func ListRisks(notices []problem.Notice) (messages []string) {
	for _, n := range notices {
		if slices.Contains([]problem.NoticeCode{UndoesApply, LeavesState, MayMove, stack.Deleted}, n.Code) {
			messages = append(messages, n.Message)
		}
	}
	return messages
}
