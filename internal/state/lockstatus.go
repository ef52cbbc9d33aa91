package state

// A LockStatus tells a client, before it starts the tool, what the tool can do about a stack's lock.
type LockStatus string

// The statuses of a lock.
const (
	LockRequired LockStatus = "required" // the server refuses a write unless the tool takes the lock
	LockShared   LockStatus = "shared"   // the client holds a manual lock, under which all its processes can write
	LockPaused   LockStatus = "paused"   // a pause refuses the lock to every command that may write
)

// LockStatusHeader asks the server to add the [LockStatus] to a workspace's document.
const LockStatusHeader = "Assize-Lock-Status"
