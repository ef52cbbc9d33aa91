package v1

import "time"

// The IDs of the pauses that [CreatePause] does not make.
const (
	RestorePause = "restore" // follows a restore
	DefaultPause = "default" // that of [SetLaunchControls]
)

// A Pause stops runs from starting, whatever happens to other pauses.
type Pause struct {
	ID string `json:"id"`
	LaunchControls
	SetBy string    `json:"set_by,omitempty" doc:"user name; absent after a restore, or if the author was not recorded"`
	SetAt time.Time `json:"set_at,omitzero"`

	Selection *PauseSelection `json:"selection,omitempty" doc:"absent if the pause is for the whole server"`
}

// A PauseSelection limits a pause to some stacks of one organisation. A stack that joins the selection is paused too,
// and a stack that leaves it stays paused.
type PauseSelection struct {
	Organisation string `json:"organisation" doc:"id"`
	StackSelection
	ProjectName string `json:"project_name,omitempty" doc:"in responses: the project's name when the pause was set"`
	Stacks      int    `json:"stacks,omitzero" doc:"in responses: how many stacks matched when the pause was set"`
}

// Pauses are the pauses in force, oldest first.
type Pauses struct {
	Items []Pause `json:"items"`
}

// ListPauses lists the pauses that concern the caller's organisations, or all for a site administrator.
type ListPauses struct{}

// Route returns the method and path.
func (ListPauses) Route() string { return "GET /v1/pauses" }

// CreatePause adds a pause, or replaces the caller's pause that has the same reason and selection. It can also
// replace the caller's pause without a reason (docs/reference/runs.md#launch-controls). There can be 50.
type CreatePause struct {
	LaunchControls
	Selection *PauseSelection `json:"selection,omitempty" doc:"limits pause_runs and pause_applies to these stacks"`
}

// Route returns the method and path.
func (CreatePause) Route() string { return "POST /v1/pauses" }

// EndPause ends one pause.
type EndPause struct {
	Pause string `path:"pause" json:"-" doc:"id of the pause"`
}

// Route returns the method and path.
func (EndPause) Route() string { return "DELETE /v1/pauses/{pause}" }
