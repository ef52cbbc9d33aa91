package rollout

import (
	"slices"

	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/stack"
)

// The codes of warnings.
const (
	NoMatch       problem.NoticeCode = "no_match"       // its subject is a requested pattern
	Claimed       problem.NoticeCode = "claimed"        // its subject is the directory of a linked stack
	PassesExpired problem.NoticeCode = "passes_expired" // its subject is a stack's key
	UndoesApply   problem.NoticeCode = "undoes_apply"   // likewise
	LeavesState   problem.NoticeCode = "leaves_state"   // likewise
	MayMove       problem.NoticeCode = "may_move"       // likewise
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
