package v1

import "time"

// A DeletedStack is the temporary record of a stack that had a state when it was deleted
// (docs/reference/state.md#deleted-stacks).
type DeletedStack struct {
	Stack   string    `json:"stack" doc:"id of the deleted stack"`
	Name    string    `json:"name"`
	Serial  int64     `json:"serial" doc:"serial of the last state"`
	Lineage string    `json:"lineage"`
	Size    int64     `json:"size" doc:"size in bytes"`
	Deleted time.Time `json:"deleted"`
}

// ListDeleted lists an organisation's deleted stacks that had a state, newest first.
type ListDeleted struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the request's method and path pattern.
func (ListDeleted) Route() string { return "GET /v1/organisations/{organisation}/deleted" }

// DownloadDeleted downloads the last state of a deleted stack. The download is audited.
type DownloadDeleted struct {
	Stack string `path:"deleted" json:"-" doc:"id of the deleted stack"`
}

// Route returns the request's method and path pattern.
func (DownloadDeleted) Route() string { return "GET /v1/deleted/{deleted}/state" }
