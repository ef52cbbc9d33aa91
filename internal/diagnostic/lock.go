package diagnostic

import "github.com/assize-iac/assize/api"

// IsLockConflict reports whether the tool failed to lock the state.
func IsLockConflict(d api.Diagnostic) bool { return d.Summary == "Error acquiring the state lock" }
