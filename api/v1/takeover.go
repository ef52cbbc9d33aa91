package v1

// A Takeover is a repository's request to plan and apply a stack that already exists.
type Takeover struct {
	Stack      string `json:"stack" doc:"id"`
	StackName  string `json:"stack_name"`
	Repository string `json:"repository" doc:"OWNER/NAME"`
	Key        string `json:"key" doc:"the repository's stack that last named it, on the default branch or in a pull request"`
}

// ListTakeovers lists the waiting requests for the stacks that the caller can see.
type ListTakeovers struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the method and path.
func (ListTakeovers) Route() string { return "GET /v1/organisations/{organisation}/takeovers" }

// AllowTakeover lets a repository of the stack's project plan and apply it, also ahead of a request.
type AllowTakeover struct {
	Stack      string `path:"stack" json:"-" doc:"id of the stack"`
	Repository string `json:"repository" doc:"OWNER/NAME"`
}

// Route returns the method and path.
func (AllowTakeover) Route() string { return "PUT /v1/stacks/{stack}/takeover" }

// DenyTakeover dismisses a repository's request, or takes the stack back from it.
type DenyTakeover struct {
	Stack      string `path:"stack" json:"-" doc:"id of the stack"`
	Repository string `query:"repository" json:"-" doc:"OWNER/NAME"`
}

// Route returns the method and path.
func (DenyTakeover) Route() string { return "DELETE /v1/stacks/{stack}/takeover" }
