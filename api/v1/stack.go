package v1

import "time"

// A Stack is a unit of infrastructure with its own state.
type Stack struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Project string    `json:"project" doc:"id of the stack's project"`
	Created time.Time `json:"created"`
	Updated time.Time `json:"updated"`
}

// ListStacks lists the stacks of an organisation that the caller may see, sorted by name.
type ListStacks struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Search       string `query:"search" json:"-" doc:"case-insensitive substring of the name"`
	Project      string `query:"project" json:"-" doc:"id of a project"`
	Tags         string `query:"tags" json:"-" max:"10240" doc:"comma-separated KEY or KEY=VALUE, which must all match; quote a tag as in CSV"`
	Pattern      string `query:"pattern" json:"-" doc:"glob for the stack's name or its key in a repository"`
	Environment  string `query:"environment" json:"-" doc:"name of the stack's environment"`
	Paging
}

// Route returns the request's method and path pattern.
func (ListStacks) Route() string { return "GET /v1/organisations/{organisation}/stacks" }

// CreateStack creates a stack.
type CreateStack struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Name         string `json:"name" doc:"1 to 90 letters, digits, - and _"`
	Project      string `json:"project,omitempty" doc:"id of the project; omit for the default project"`

	ExecutionMode string `json:"execution_mode,omitempty" doc:"local or remote; omit for the default"`
}

// Route returns the request's method and path pattern.
func (CreateStack) Route() string { return "POST /v1/organisations/{organisation}/stacks" }

// FindStack looks up a stack by its name or, if none has that name, by its key in a connected repository. A key
// that several stacks have is a conflict.
type FindStack struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Name         string `path:"name" json:"-" max:"1000" doc:"name of the stack, or its key: PATH[:INSTANCE] or OWNER/NAME//PATH[:INSTANCE], with each slash as %2F"`
}

// Route returns the request's method and path pattern.
func (FindStack) Route() string { return "GET /v1/organisations/{organisation}/stacks/{name}" }

// ShowStack requests one stack.
type ShowStack struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
}

// Route returns the request's method and path pattern.
func (ShowStack) Route() string { return "GET /v1/stacks/{stack}" }

// DeleteStack deletes a stack and all its state versions.
type DeleteStack struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
	Force bool   `query:"force" json:"-" doc:"delete even if the state has resources, leaving them unmanaged"`
}

// Route returns the request's method and path pattern.
func (DeleteStack) Route() string { return "DELETE /v1/stacks/{stack}" }
