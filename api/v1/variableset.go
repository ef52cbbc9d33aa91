package v1

// A VariableSet gives the same variables to several stacks.
type VariableSet struct {
	ID          string   `json:"id"`
	Name        string   `json:"name"`
	Description string   `json:"description"`
	Project     string   `json:"project,omitempty" doc:"id of the project that owns it; omitted if the organisation does"`
	Global      bool     `json:"global" doc:"all stacks of its owner get it"`
	Priority    bool     `json:"priority" doc:"its values win over those of a stack"`
	Stacks      []string `json:"stacks" doc:"ids of the stacks that it is attached to"`
	Projects    []string `json:"projects" doc:"ids of the projects that it is attached to"`
	Variables   int      `json:"variables" doc:"number of variables"`
}

// VariableSetTargets are the stacks and projects that get a set.
type VariableSetTargets struct {
	Stacks   []string `json:"stacks,omitempty" doc:"ids of stacks"`
	Projects []string `json:"projects,omitempty" doc:"ids of projects"`
}

// ListVariableSets lists the sets of an organisation that the caller may read.
type ListVariableSets struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the method and path.
func (ListVariableSets) Route() string { return "GET /v1/organisations/{organisation}/variable-sets" }

// CreateVariableSet creates an empty set.
type CreateVariableSet struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Name         string `json:"name"`
	Description  string `json:"description,omitempty" max:"4096"`
	Project      string `json:"project,omitempty" doc:"id of the project that owns it; omit for the organisation"`
	Global       bool   `json:"global,omitzero" doc:"all stacks of its owner get it"`
	Priority     bool   `json:"priority,omitzero" doc:"its values win over those of a stack"`
	VariableSetTargets
}

// Route returns the method and path.
func (CreateVariableSet) Route() string { return "POST /v1/organisations/{organisation}/variable-sets" }

// ChangeVariableSet changes the settings that it names.
type ChangeVariableSet struct {
	VariableSet string  `path:"set" json:"-" doc:"id of the variable set"`
	Name        *string `json:"name,omitzero"`
	Description *string `json:"description,omitzero" max:"4096"`
	Global      *bool   `json:"global,omitzero"`
	Priority    *bool   `json:"priority,omitzero"`
}

// Route returns the method and path.
func (ChangeVariableSet) Route() string { return "PATCH /v1/variable-sets/{set}" }

// AttachVariableSet attaches a set to more stacks and projects.
type AttachVariableSet struct {
	VariableSet string `path:"set" json:"-" doc:"id of the variable set"`
	VariableSetTargets
}

// Route returns the method and path.
func (AttachVariableSet) Route() string { return "POST /v1/variable-sets/{set}/attach" }

// DetachVariableSet reverses [AttachVariableSet].
type DetachVariableSet struct {
	VariableSet string `path:"set" json:"-" doc:"id of the variable set"`
	VariableSetTargets
}

// Route returns the method and path.
func (DetachVariableSet) Route() string { return "POST /v1/variable-sets/{set}/detach" }

// DeleteVariableSet deletes a set and its variables.
type DeleteVariableSet struct {
	VariableSet string `path:"set" json:"-" doc:"id of the variable set"`
}

// Route returns the method and path.
func (DeleteVariableSet) Route() string { return "DELETE /v1/variable-sets/{set}" }

// ListSetVariables lists a set's variables.
type ListSetVariables struct {
	VariableSet string `path:"set" json:"-" doc:"id of the variable set"`
	Paging
}

// Route returns the method and path.
func (ListSetVariables) Route() string { return "GET /v1/variable-sets/{set}/variables" }

// ChangeSetVariables sets and deletes a set's variables. None can be apply-only.
type ChangeSetVariables struct {
	VariableSet string `path:"set" json:"-" doc:"id of the variable set"`
	VariableChanges
}

// Route returns the method and path.
func (ChangeSetVariables) Route() string { return "PATCH /v1/variable-sets/{set}/variables" }
