package v1

// StackDetails name and group a stack.
type StackDetails struct {
	Name        string            `json:"name"`
	Description string            `json:"description"`
	Project     string            `json:"project" doc:"id of the stack's project"`
	Tags        map[string]string `json:"tags" doc:"its own, without those of its project; a value can be empty"`

	BackendResources *int `json:"backend_resources,omitempty" doc:"number of resources that the runs last saw, if the stack has its own backend"`
}

// ShowStackDetails gets a stack's details.
type ShowStackDetails struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
}

// Route returns the method and path.
func (ShowStackDetails) Route() string { return "GET /v1/stacks/{stack}/details" }

// ChangeStackDetails changes the details that it names.
type ChangeStackDetails struct {
	Stack       string            `path:"stack" json:"-" doc:"id of the stack"`
	Name        *string           `json:"name,omitzero"`
	Description *string           `json:"description,omitzero"`
	Project     *string           `json:"project,omitzero" doc:"id of a project"`
	SetTags     map[string]string `json:"set_tags,omitempty" doc:"tags to add or change; a stack has at most 25"`
	RemoveTags  []string          `json:"remove_tags,omitempty" doc:"keys"`
}

// Route returns the method and path.
func (ChangeStackDetails) Route() string { return "PATCH /v1/stacks/{stack}/details" }
