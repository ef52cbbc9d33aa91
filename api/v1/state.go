package v1

import (
	"io"
	"time"
)

// A StateVersion is the metadata of one version of a stack's state.
type StateVersion struct {
	ID        string    `json:"id"`
	Stack     string    `json:"stack" doc:"id of the stack"`
	Status    string    `json:"status" doc:"pending, finalized or discarded"`
	Sequence  int64     `json:"sequence" doc:"version number, starting at 1; 0 if not finalized"`
	Serial    int64     `json:"serial"`
	Lineage   string    `json:"lineage"`
	MD5       string    `json:"md5" doc:"MD5 of the state, 32 hex digits"`
	Size      int64     `json:"size" doc:"size in bytes"`
	Resources int       `json:"resources"`
	Outputs   int       `json:"outputs"`
	Tool      string    `json:"tool,omitempty" doc:"version of the tool that wrote it"`
	Encrypted bool      `json:"encrypted" doc:"whether OpenTofu state encryption is used, so the server cannot read the state"`
	Forced    string    `json:"forced,omitempty" doc:"check that a forced write bypassed: serial or lineage"`
	CopyOf    string    `json:"copy_of,omitempty" doc:"id of the version restored by a rollback"`
	Writer    Principal `json:"writer"`
	Created   time.Time `json:"created"`
}

// ListStateVersions lists a stack's state versions, newest first.
type ListStateVersions struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
	Paging
}

// Route returns the request's method and path pattern.
func (ListStateVersions) Route() string { return "GET /v1/stacks/{stack}/state-versions" }

// ShowStateVersion requests one state version.
type ShowStateVersion struct {
	Version string `path:"version" json:"-" doc:"id of the version"`
}

// Route returns the request's method and path pattern.
func (ShowStateVersion) Route() string { return "GET /v1/state-versions/{version}" }

// CurrentState requests a stack's current state version.
type CurrentState struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
}

// Route returns the request's method and path pattern.
func (CurrentState) Route() string { return "GET /v1/stacks/{stack}/state-versions/current" }

// DownloadState downloads the content of a state version.
type DownloadState struct {
	Version string `path:"version" json:"-" doc:"id of the version"`
}

// Route returns the request's method and path pattern.
func (DownloadState) Route() string { return "GET /v1/state-versions/{version}/state" }

// PushState uploads a new version. It needs the caller's own lock, the lineage of the current
// version, and a higher serial; resending identical content returns the existing version
// (docs/guides/state.md).
type PushState struct {
	Stack string    `path:"stack" json:"-" doc:"id of the stack"`
	Key   string    `query:"key" json:"-" doc:"lock key, if the lock has one"`
	MD5   string    `query:"md5" json:"-" max:"32" doc:"MD5 of the state, 32 hex digits; verified if set"`
	Force bool      `query:"force" json:"-" doc:"write even if the serial or lineage conflicts with the current version"`
	Body  io.Reader `stream:"application/octet-stream" json:"-" doc:"state file"`
}

// Route returns the request's method and path pattern.
func (PushState) Route() string { return "POST /v1/stacks/{stack}/state-versions" }

// ImportState uploads a state from another backend. It acquires and releases its own lock.
// Importing a state that is already present succeeds.
type ImportState struct {
	Stack  string    `path:"stack" json:"-" doc:"id of the stack"`
	Source string    `query:"source" json:"-" max:"300" doc:"source to record in the audit log"`
	MD5    string    `query:"md5" json:"-" max:"32" doc:"MD5 of the state, 32 hex digits; verified if set"`
	Force  bool      `query:"force" json:"-" doc:"import even if the serial or lineage conflicts with the current version"`
	Body   io.Reader `stream:"application/octet-stream" json:"-" doc:"state file"`
}

// Route returns the request's method and path pattern.
func (ImportState) Route() string { return "POST /v1/stacks/{stack}/import" }

// RollbackState restores an earlier version by creating a new one with the same content. It needs
// the caller's own lock.
type RollbackState struct {
	Version string `path:"version" json:"-" doc:"id of the version to restore"`
	Key     string `query:"key" json:"-" doc:"lock key, if the lock has one"`
}

// Route returns the request's method and path pattern.
func (RollbackState) Route() string { return "POST /v1/state-versions/{version}/rollback" }

// A Quarantined is a state upload that was rejected but retained.
type Quarantined struct {
	ID      string    `json:"id"`
	Stack   string    `json:"stack" doc:"id of the stack"`
	Reason  string    `json:"reason" doc:"rejection reason code"`
	Serial  int64     `json:"serial" doc:"serial declared by the client"`
	Lineage string    `json:"lineage"`
	Size    int64     `json:"size" doc:"size in bytes"`
	Writer  Principal `json:"writer"`
	At      time.Time `json:"at"`
}

// ListQuarantine lists a stack's rejected uploads, newest first.
type ListQuarantine struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
	Paging
}

// Route returns the request's method and path pattern.
func (ListQuarantine) Route() string { return "GET /v1/stacks/{stack}/quarantine" }

// ShowQuarantined requests one rejected upload.
type ShowQuarantined struct {
	Quarantined string `path:"quarantined" json:"-" doc:"id of the quarantined upload"`
}

// Route returns the request's method and path pattern.
func (ShowQuarantined) Route() string { return "GET /v1/quarantine/{quarantined}" }

// DownloadQuarantined downloads the content of a rejected upload.
type DownloadQuarantined struct {
	Quarantined string `path:"quarantined" json:"-" doc:"id of the quarantined upload"`
}

// Route returns the request's method and path pattern.
func (DownloadQuarantined) Route() string { return "GET /v1/quarantine/{quarantined}/state" }

// ImportQuarantined makes a rejected upload the current version. It needs the caller's own lock.
type ImportQuarantined struct {
	Quarantined string `path:"quarantined" json:"-" doc:"id of the quarantined upload"`
	Key         string `query:"key" json:"-" doc:"lock key, if the lock has one"`
}

// Route returns the request's method and path pattern.
func (ImportQuarantined) Route() string { return "POST /v1/quarantine/{quarantined}/import" }

// DeleteStateVersion deletes an earlier version for good.
type DeleteStateVersion struct {
	Version string `path:"version" json:"-" doc:"id of the version"`
}

// Route returns the method and path.
func (DeleteStateVersion) Route() string { return "DELETE /v1/state-versions/{version}" }
