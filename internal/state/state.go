// Package state validates state writes against the current version, and extracts
// outputs and resources from streamed state files. See docs/guides/state.md.
package state

import (
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The ID prefixes of state versions, locks, quarantined uploads and surviving states
// (docs/operations/identity.md#names-and-ids).
const (
	VersionID    = "sv_"
	LockID       = "lck_"
	QuarantineID = "qua_"
	SurvivorID   = "sur_"
)

// A Status is a version's stage in its lifecycle.
type Status string

// The statuses of a state version. All but pending are final.
const (
	Pending   Status = "pending"   // announced; the content is not uploaded yet
	Finalized Status = "finalized" // completely uploaded
	Discarded Status = "discarded" // never uploaded, or superseded
)

// A Write is a client's description of a version to write.
type Write struct {
	Serial  int64
	Lineage string // "" if not specified
	MD5     string // of the bytes: 32 hex digits
	Force   bool   // overwrite regardless of the current version
}

// A Head holds the fields of the current version that the next one must match.
type Head struct {
	Serial  int64
	Lineage string // "" if not given
	MD5     string
}

const lineageMax = 255

var hash = lazy.Regexp(`^[0-9a-f]{32}$`)

// Check rejects a malformed write.
func (w Write) Check() error {
	switch {
	case w.Serial < 0:
		return problem.New(api.Invalid, "invalid state serial: must be 0 or greater")
	case !hash().MatchString(w.MD5):
		return problem.New(api.Invalid, "invalid state md5: must be 32 lowercase hex digits")
	case len(w.Lineage) > lineageMax || strings.ContainsFunc(w.Lineage, func(r rune) bool { return r < ' ' || r == 0x7f || r == 0xfffd }):
		return problem.New(api.Invalid, "invalid state lineage: must be at most %d printable characters", lineageMax)
	}
	return nil
}

// A Decision is the decision on a write.
type Decision string

// The possible decisions on a write.
const (
	Accept Decision = "accept"
	Replay Decision = "replay" // a repeat of the current version
	// Override is a deliberate write whose serial or lineage conflicts with the current version. It needs its own
	// permission.
	Override Decision = "override"
	Refuse   Decision = "refuse"
)

// A Reason explains why a write does not follow the current version, or why its content was rejected.
type Reason string

// These are the reasons for rejecting a state write. Their values appear in the database, the audit log and responses.
const (
	Fits    Reason = ""
	Serial  Reason = "serial"  // the serial is not above the current version's
	Lineage Reason = "lineage" // the lineage differs from the current version's
	Hash    Reason = "md5"     // the content does not match the announced hash
	Content Reason = "content" // the content is not a state
	Unheld  Reason = "lock"    // the writer had no lock, or has lost it
	Late    Reason = "late"    // the version was abandoned before the upload, or now belongs to another writer
	Denied  Reason = "denied"  // the writer may not force the write

	OtherProcess Reason = "process"  // another process with the same identity holds the lock
	Doubtful     Reason = "doubtful" // the writer may be a job whose lock was broken
)

// CheckWrite decides on a write on top of head, which is nil if there is no version yet. The caller has
// already checked the lock. Seen means that the holder has read the current version since locking,
// so a conflicting write is deliberate (docs/reference/state.md#writes).
func CheckWrite(head *Head, w Write, seen bool) (Decision, Reason) {
	if head == nil {
		return Accept, Fits
	}
	reason := head.checkSuccessor(w)
	switch {
	case reason == Fits:
		return Accept, Fits
	case reason == Serial && w.Serial == head.Serial && w.MD5 == head.MD5:
		return Replay, Fits
	case w.Force || seen:
		return Override, reason
	}
	return Refuse, reason
}

// checkSuccessor returns the reason why the write w cannot follow the current state version h, or Fits. An empty
// lineage matches any lineage.
func (h Head) checkSuccessor(w Write) Reason {
	switch {
	case w.Lineage != "" && h.Lineage != "" && w.Lineage != h.Lineage:
		return Lineage
	case w.Serial <= h.Serial:
		return Serial
	}
	return Fits
}

// Next returns the lineage of the state after the write w. A write without a lineage keeps the lineage of the current
// version, head.
func (w Write) Next(head *Head) string {
	if w.Lineage == "" && head != nil {
		return head.Lineage
	}
	return w.Lineage
}

// A Refused is wrapped by every error for a rejected write.
type Refused struct{ Reason Reason }

func (r *Refused) Error() string { return "refused: " + string(r.Reason) }

// Refusal returns the error for the writer.
func (r Reason) Refusal(head *Head, w Write) *problem.Error {
	p := r.toError(head, w)
	p.Cause = &Refused{r}
	return p
}

func (r Reason) toError(head *Head, w Write) *problem.Error {
	const retryHint = "plan and apply again from the current state; to overwrite it: state push --force"
	const review = "compare it with the current state (assize state quarantine list, or errored.tfstate); " +
		"to overwrite once the stack is unlocked: assize state push --force"
	switch r {
	case Serial:
		if w.Serial == head.Serial {
			return problem.New(api.Stale, "the current state has the same serial (%d) but different content", w.Serial).WithHint(retryHint)
		}
		return problem.New(api.Stale, "the uploaded state is older (serial %d) than the current one (serial %d)", w.Serial, head.Serial).WithHint(retryHint)
	case Lineage:
		return problem.New(api.Conflict, "lineage mismatch: the uploaded state is unrelated to the current state").
			WithHint("check that this is the right stack; to overwrite its state: state push --force")
	case Hash:
		return problem.New(api.Invalid, "the uploaded state does not match the declared md5").WithHint("retry the upload")
	case Content:
		return problem.New(api.Invalid, "invalid state: must be a JSON object with a valid serial and lineage").
			WithHint("send a state file, such as the output of tofu state pull")
	case Unheld:
		return problem.New(api.Conflict, "cannot write state: this stack is not locked by you").
			WithHint("lock the stack first; remove -lock=false from the tofu or terraform command")
	case OtherProcess:
		return problem.New(api.Conflict, "cannot write state: the lock belongs to another process of the same user or token").WithHint(review)
	case Doubtful:
		return problem.New(api.Conflict, "cannot write state: it may come from a job whose lock was broken").WithHint(review)
	case Late:
		return problem.New(api.Conflict, "the upload has expired: the stack was unlocked, or a newer version was started").
			WithHint("push the state again, with a new lock")
	case Denied:
		return problem.New(api.Forbidden, "the uploaded state conflicts with the current serial or lineage; overwriting requires state:recover").
			WithHint("ask a maintainer of the stack; use force-unlock to release your own lock")
	}
	return problem.New(api.Internal, "state write rejected for an unknown reason")
}

// Over returns the check, of lineage or serial, that a forced write w would override given the current version head. It
// returns "" if w is a valid successor of head.
func (w Write) Over(head *Head) Reason {
	if head == nil {
		return Fits
	}
	return head.checkSuccessor(w)
}
