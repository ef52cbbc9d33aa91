package flow

import "strings"

// In these texts, ' stands for a backtick.
const (
	shortUsage = "Commands: 'plan', 'apply', 'cancel', 'approve', 'skip', 'unlock', 'destroy', 'import', 'state rm', 'reset', 'override' and 'force-unlock'. " +
		"Comment 'assize help' for details."

	fullUsage = `Commands:

| Comment | Effect |
|---|---|
| 'assize plan [STACK...]' | Plans again, and adds the named stacks |
| 'assize apply [STACK...]' | Applies all plans, or the named ones |
| 'assize cancel' | Drops waiting plans and applies, and interrupts the running ones |
| 'assize approve' | Approves the plans after the merge, with 'apply.mode: on_merge' |
| 'assize skip STACK... --reason "TEXT"' | Leaves stacks unapplied. After the merge they are held, until 'assize apply' here promotes the change. For a deleted stack, leaves its resources behind |
| 'assize unlock [STACK...]' | Releases the locks of this pull request |
| 'assize plan STACK -target=ADDRESS' | Plans only part of a stack |
| 'assize plan STACK -replace=ADDRESS' | Plans to replace a resource |
| 'assize destroy STACK...' | Plans to destroy stacks, also deleted ones |
| 'assize import STACK ADDRESS ID' | Plans an import |
| 'assize state rm STACK ADDRESS...' | Plans to remove resources from the state without destroying them |
| 'assize reset [STACK...]' | Withdraws named stacks, operations and skips |
| 'assize override [STACK...] --reason "TEXT"' | Waives soft-mandatory policy failures |
| 'assize force-unlock STACK LOCK_ID' | Releases a stale lock of the state backend |

'STACK' is a key, a directory or a glob, and '--skip STACK' leaves stacks out of one command. '-d DIR', '-w WORKSPACE' and '-p PROJECT' select one stack, as in Atlantis.
A command is the first line of a new comment.`
)

// helpText returns the reply to assize help, or to a comment that is not a valid command.
func helpText(invalid error) string {
	if invalid == nil {
		return strings.ReplaceAll(fullUsage, "'", "`")
	}
	return "**Not a command:** " + explainError(invalid) + "\n\n" + strings.ReplaceAll(shortUsage, "'", "`")
}
