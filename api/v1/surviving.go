package v1

import "time"

// A SurvivingState is in the artifact store, but not in the restored database. Its stack is held
// until it is adopted or discarded.
type SurvivingState struct {
	ID            string    `json:"id"`
	Name          string    `json:"name" doc:"ORGANISATION/NAME of the stack that wrote it, or its id if the name is unknown"`
	LaterName     string    `json:"later_name,omitempty" doc:"name that the stack got after the backup"`
	Stack         string    `json:"stack,omitempty" doc:"id of the held stack; absent if the database lacks it"`
	Readable      bool      `json:"readable" doc:"false if it is damaged or its key is missing; serial, lineage and resources are then unknown"`
	Serial        int64     `json:"serial"`
	Lineage       string    `json:"lineage"`
	Resources     int       `json:"resources"`
	Written       time.Time `json:"written" doc:"by the artifact store; a copy or a key rotation renews it"`
	CurrentSerial *int64    `json:"current_serial,omitempty" doc:"of the held stack, if it has a state"`
	Superseded    bool      `json:"superseded,omitzero" doc:"a later surviving state continues it"`
}

// ListSurvivingStates lists the undecided states of the stacks that the caller sees, or all for a site administrator.
type ListSurvivingStates struct {
	Paging
}

// Route returns the method and path.
func (ListSurvivingStates) Route() string { return "GET /v1/surviving-states" }

// DownloadSurvivingState downloads a surviving state, also for 30 days after the decision.
type DownloadSurvivingState struct {
	State string `path:"state" json:"-" doc:"id of the surviving state"`
}

// Route returns the method and path.
func (DownloadSurvivingState) Route() string { return "GET /v1/surviving-states/{state}/state" }

// AdoptSurvivingState makes a state current, and discards the others that its stack wrote.
type AdoptSurvivingState struct {
	State string `path:"state" json:"-" doc:"id of the surviving state"`
	Stack string `json:"stack,omitempty" doc:"id of the stack that takes the state of a lost one; defaults to the held stack"`
	Force bool   `json:"force,omitzero" doc:"adopt it although it does not follow the current state, or its stack has a later name"`
}

// Route returns the method and path.
func (AdoptSurvivingState) Route() string { return "POST /v1/surviving-states/{state}/adopt" }

// DiscardSurvivingState discards a state and those that it supersedes.
type DiscardSurvivingState struct {
	State string `path:"state" json:"-" doc:"id of the surviving state"`
}

// Route returns the method and path.
func (DiscardSurvivingState) Route() string { return "DELETE /v1/surviving-states/{state}" }
