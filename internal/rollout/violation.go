package rollout

import (
	"fmt"
	"path"
	"strings"

	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The rules of [Check].
const (
	SharedState        problem.NoticeCode = "shared_state"
	LostState          problem.NoticeCode = "lost_state"
	SharedObject       problem.NoticeCode = "shared_object"
	BrokenReader       problem.NoticeCode = "broken_reader"
	RemainingDependent problem.NoticeCode = "remaining_dependent"
	FormerReader       problem.NoticeCode = "former_reader"
	UnreadyDestroy     problem.NoticeCode = "unready_destroy"
	IncompleteMove     problem.NoticeCode = "incomplete_move"
	UnreadableSettings problem.NoticeCode = "unreadable_settings"
	OutdatedPlan       problem.NoticeCode = "outdated_plan"
	UndeclaredMove     problem.NoticeCode = "undeclared_move"
	UnprotectedMove    problem.NoticeCode = "unprotected_move"
)

// A Violation is a reason why a stack's plan must not be applied, and with it the whole rollout.
type Violation struct {
	Code      problem.NoticeCode
	Stack     string
	Others    []string // the stacks that the apply would harm, sorted
	Addresses []string // the addresses of the shared objects in Stack
	Policies  []string // the policies that moved objects would lose
	Files     []string // the unreadable settings files
	State     string   // the ID of the lost state
}

// NamesMax is the number of stacks or addresses that a violation's text lists.
const NamesMax = 5

// Message describes the harm that applying the stack's plan would do.
func (v Violation) Message() string {
	others := stack.Abbreviate(v.Others, NamesMax)
	switch v.Code {
	case SharedState:
		return fmt.Sprintf("%s shares its state with %s, whose resources it would change or destroy", v.Stack, others)
	case LostState:
		return fmt.Sprintf("%s would start from an empty state instead of %s, and create its resources again", v.Stack, v.State)
	case SharedObject:
		return fmt.Sprintf("%s would destroy %s, which %s imports or keeps", v.Stack, stack.Abbreviate(v.Addresses, NamesMax), others)
	case BrokenReader:
		return fmt.Sprintf("%s changes its outputs, and the preview of %s with them did not pass", v.Stack, others)
	case IncompleteMove:
		return fmt.Sprintf("objects move between %s and %s, and the apply has no plan for the other side of that move", v.Stack, others)
	case UndeclaredMove:
		return fmt.Sprintf("%s would destroy resources that %s creates again, and no entry moves them", v.Stack, others)
	case UnreadableSettings:
		return fmt.Sprintf("%s would destroy objects while %s cannot be read, which may declare a move for them", v.Stack, stack.Abbreviate(v.Files, NamesMax))
	case OutdatedPlan:
		return fmt.Sprintf("the plan of %s is outdated", v.Stack)
	case UnprotectedMove:
		return fmt.Sprintf("%s would take objects of %s out of the reach of %s", v.Stack, others, stack.Abbreviate(v.Policies, NamesMax))
	case FormerReader:
		return fmt.Sprintf("%s would destroy objects or remove outputs that %s may still use, because the change that ends that dependency is not applied", v.Stack, others)
	case RemainingDependent:
		return fmt.Sprintf("%s would lose a dependency if %s were destroyed", others, v.Stack)
	}
	return fmt.Sprintf("the destroy cannot finish, because %s has no plan that may be applied", v.Stack)
}

// SharingHint returns the fix for a shared or lost state or a shared or moved object, and the setting that allows it.
// The other violations are resolved with commands, which differ between a local checkout and a server.
func (v Violation) SharingHint() string {
	dir, _, _ := strings.Cut(v.Stack, ":")
	file := path.Join(dir, ".assize.yaml")
	if v.Code == LostState {
		keep := "keep the former address, declare a move, or copy the state and plan again"
		if len(v.Others) > 0 { // Others[0] is the key of the stack that used to have the lost state
			keep = "if the new address is a mistake, keep the former one; to move the state, " + statemove.SuggestRename(v.Others[0], v.Stack)
		}
		return keep + "; to leave its resources behind, list the former address under abandon_states in " + file
	}
	if v.Code == UnreadableSettings {
		return "correct the settings, and plan again"
	}
	if v.Code == UnprotectedMove {
		return "apply those policies to " + v.Stack + " too"
	}
	fix := "give each stack its own backend key, address or workspace in its files or settings, and plan both again"
	if v.Code == SharedObject {
		fix = "keep each object in one stack: give the other a removed block with destroy = false, and plan both again"
	}

	return fmt.Sprintf("%s; if this is intended, add shares_with: [%s] to %s", fix, stack.Abbreviate(v.Others, NamesMax), file)
}
