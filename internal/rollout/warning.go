package rollout

import (
	"slices"

	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The codes of warnings.
const (
	NoMatch       problem.NoticeCode = "no_match"       // the subject is a requested pattern
	Claimed       problem.NoticeCode = "claimed"        // the subject is the directory of a linked stack
	PassesExpired problem.NoticeCode = "passes_expired" // the subject is a stack's key
	UndoesApply   problem.NoticeCode = "undoes_apply"   // the subject is a stack's key
	LeavesState   problem.NoticeCode = "leaves_state"   // the subject is a stack's key
	Cutover       problem.NoticeCode = "cutover"        // the subject is a stack's key
	MayMove       problem.NoticeCode = "may_move"       // the subject is a stack's key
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
