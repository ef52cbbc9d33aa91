package v1

import "time"

// A Lock gives its holder the exclusive right to write a stack's state.
type Lock struct {
	ID      string    `json:"id"`
	Holder  Principal `json:"holder"`
	Reason  string    `json:"reason"`
	Since   time.Time `json:"since"`
	Expires time.Time `json:"expires,omitzero" doc:"end of a reservation; omitted for other locks"`
	Command bool      `json:"command,omitzero" doc:"a client's command, such as tofu apply, holds it while it runs"`
}

// A Locking is a stack's lock status.
type Locking struct {
	Lock *Lock `json:"lock,omitempty" doc:"omitted when the stack is unlocked"`
}

// ShowLock requests a stack's lock status.
type ShowLock struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
}

// Route returns the request's method and path pattern.
func (ShowLock) Route() string { return "GET /v1/stacks/{stack}/lock" }

// TakeLock acquires a stack's lock.
type TakeLock struct {
	Stack   string `path:"stack" json:"-" doc:"id of the stack"`
	Reason  string `json:"reason,omitempty" max:"500" doc:"reason for the lock, visible to other users"`
	Key     string `json:"key,omitempty" doc:"key required to use the lock; distinguishes processes of the same user"`
	Reserve string `json:"reserve,omitempty" doc:"duration from 1s to 168h, such as 30m: take an expiring reservation, which only excludes other users"`
}

// Route returns the request's method and path pattern.
func (TakeLock) Route() string { return "POST /v1/stacks/{stack}/lock" }

// ReleaseLock releases the caller's own lock.
type ReleaseLock struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
	Key   string `query:"key" json:"-" doc:"lock key, if the lock has one"`
}

// Route returns the request's method and path pattern.
func (ReleaseLock) Route() string { return "DELETE /v1/stacks/{stack}/lock" }

// BreakLock force-unlocks a stack, regardless of the holder. The response is the broken lock.
type BreakLock struct {
	Stack  string `path:"stack" json:"-" doc:"id of the stack"`
	Reason string `json:"reason,omitempty" max:"300" doc:"reason to record in the audit log"`
}

// Route returns the request's method and path pattern.
func (BreakLock) Route() string { return "POST /v1/stacks/{stack}/lock/break" }
