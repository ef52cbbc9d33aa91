package v1

import "time"

// A Restore lists the work that a lost server may have done after its backup.
type Restore struct {
	Paused       bool                 `json:"paused" doc:"the server applies nothing and writes to no forge until the launch controls are cleared; otherwise the lists are empty"`
	BackupTime   time.Time            `json:"backup_time,omitzero" doc:"unknown after a restore with other tools"`
	Repositories []RestoredRepository `json:"repositories,omitempty" doc:"those that have changed or could not be read"`
	Runs         []RestoredRun        `json:"runs,omitempty" doc:"the oldest 1,000 unfinished runs that hold or wait for a stack's lock, or plan a branch's unapplied changes"`
	States       []SurvivingState     `json:"states,omitempty" doc:"the latest states that are newer than the database"`
}

// A RestoredRepository compares a repository with the backup.
type RestoredRepository struct {
	Organisation string       `json:"organisation" doc:"name"`
	Name         string       `json:"name"`
	Refs         []ChangedRef `json:"refs,omitempty"`
	Error        string       `json:"error,omitempty" doc:"why the list may be incomplete"`
}

// A ChangedRef is a branch, tag or pull request that the server follows, and that has changed since the backup.
type ChangedRef struct {
	Ref    string   `json:"ref" doc:"refs/heads/NAME, refs/tags/NAME, refs/pull/NUMBER/head or refs/merge-requests/NUMBER/head"`
	Change string   `json:"change" doc:"new, moved or deleted; a pull request can also be updated or closed"`
	Before string   `json:"before,omitempty" doc:"commit in the backup"`
	After  string   `json:"after,omitempty" doc:"commit on the forge"`
	Links  []string `json:"links,omitempty" doc:"names of the stacks, policy sets and modules that follow it"`
}

// A RestoredRun is an unfinished run of a restored server.
type RestoredRun struct {
	ID     string `json:"id"`
	Stack  string `json:"stack" doc:"ORGANISATION/NAME"`
	Status string `json:"status"`
}

// ShowRestore returns the [Restore]. It searches the artifact store, and reads the forges for up to 20 seconds.
type ShowRestore struct {
	Repository string `query:"repository" json:"-" doc:"compare only this OWNER/NAME"`
}

// Route returns the method and path.
func (ShowRestore) Route() string { return "GET /v1/restore" }
