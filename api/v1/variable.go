package v1

// A Variable is an input variable or environment variable of a stack's remote runs.
type Variable struct {
	Key       string `json:"key"`
	Category  string `json:"category" doc:"terraform or env"`
	Value     string `json:"value" doc:"empty if sensitive"`
	HCL       bool   `json:"hcl"`
	Sensitive bool   `json:"sensitive"`
	Set       string `json:"set,omitempty" doc:"id of the variable set that supplies it"`

	Project    string `json:"project,omitempty" doc:"id of the project that supplies it"`
	Repository string `json:"repository,omitempty" doc:"id of the repository that supplies it"`
	Stacks     string `json:"stacks,omitempty" doc:"the pattern of the repository's stacks that get it"`
	ApplyOnly  bool   `json:"apply_only,omitzero" doc:"only applies get it; plans can have another value"`
	Missing    bool   `json:"missing,omitzero" doc:"it awaits a value after a migration; runs that would get it are refused"`

	PullRequests bool `json:"pull_requests,omitzero" doc:"it is sensitive, and the plans of unapproved pull requests get it"`
}

// ListVariables lists a stack's effective variables.
type ListVariables struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
	Paging
}

// Route returns the method and path.
func (ListVariables) Route() string { return "GET /v1/stacks/{stack}/variables" }

// SetVariable creates or replaces a stack's variable.
type SetVariable struct {
	Stack     string `path:"stack" json:"-" doc:"id of the stack"`
	Key       string `path:"key" json:"-" doc:"name of the variable"`
	Env       bool   `query:"env" json:"-" doc:"an environment variable, not an input variable"`
	Value     string `json:"value" max:"262144"`
	HCL       bool   `json:"hcl,omitzero"`
	Sensitive bool   `json:"sensitive,omitzero" doc:"a sensitive variable stays sensitive"`

	Readable     bool  `json:"readable,omitzero" doc:"do not make it sensitive, although it is named like a secret"`
	PullRequests *bool `json:"pull_requests,omitempty" doc:"the plans of unapproved pull requests get it, although it is sensitive; if omitted, it keeps its choice"`
}

// Route returns the method and path.
func (SetVariable) Route() string { return "PUT /v1/stacks/{stack}/variables/{key}" }

// DeleteVariable deletes a stack's variable.
type DeleteVariable struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
	Key   string `path:"key" json:"-" doc:"name of the variable"`
	Env   bool   `query:"env" json:"-" doc:"an environment variable, not an input variable"`
}

// Route returns the method and path.
func (DeleteVariable) Route() string { return "DELETE /v1/stacks/{stack}/variables/{key}" }

// A VariableName identifies a variable of one stack, project, repository or pattern.
type VariableName struct {
	Key       string `json:"key"`
	Env       bool   `json:"env,omitzero" doc:"an environment variable, not an input variable"`
	ApplyOnly bool   `json:"apply_only,omitzero" doc:"the value that only applies get; plans can have another"`
}

// A VariableValue creates or replaces a variable.
type VariableValue struct {
	VariableName
	Value     string `json:"value" doc:"at most 256 KiB"`
	HCL       bool   `json:"hcl,omitzero"`
	Sensitive bool   `json:"sensitive,omitzero" doc:"a sensitive variable stays sensitive"`

	Readable     bool  `json:"readable,omitzero" doc:"do not make it sensitive, although it is named like a secret"`
	PullRequests *bool `json:"pull_requests,omitempty" doc:"the plans of unapproved pull requests get it, although it is sensitive; if omitted, it keeps its choice"`
}

// VariableChanges are 1 to 200 changes, applied atomically.
type VariableChanges struct {
	Set    []VariableValue `json:"set,omitempty"`
	Delete []VariableName  `json:"delete,omitempty"`

	Allow    []VariableName `json:"allow,omitempty" doc:"sensitive variables to give to the plans of unapproved pull requests"`
	Disallow []VariableName `json:"disallow,omitempty" doc:"sensitive variables to withhold from those plans"`
}

// ChangedVariables is the result of [VariableChanges].
type ChangedVariables struct {
	Variables []Variable `json:"variables" doc:"those that were set, allowed or disallowed"`
}

// ChangeStackVariables sets and deletes a stack's own variables.
type ChangeStackVariables struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
	VariableChanges
}

// Route returns the method and path.
func (ChangeStackVariables) Route() string { return "PATCH /v1/stacks/{stack}/variables" }

// ListProjectVariables lists the variables that a project gives its stacks.
type ListProjectVariables struct {
	Project string `path:"project" json:"-" doc:"id of the project"`
	Paging
}

// Route returns the method and path.
func (ListProjectVariables) Route() string { return "GET /v1/projects/{project}/variables" }

// ChangeProjectVariables sets and deletes variables for a project's present and future stacks.
type ChangeProjectVariables struct {
	Project string `path:"project" json:"-" doc:"id of the project"`
	VariableChanges
}

// Route returns the method and path.
func (ChangeProjectVariables) Route() string { return "PATCH /v1/projects/{project}/variables" }

// ListRepositoryVariables lists the variables that a repository gives all or some of its stacks.
type ListRepositoryVariables struct {
	Repository string `path:"repository" json:"-" doc:"id of the repository"`
	Paging
}

// Route returns the method and path.
func (ListRepositoryVariables) Route() string { return "GET /v1/repositories/{repository}/variables" }

// ChangeRepositoryVariables sets and deletes variables for a repository's present and future stacks.
type ChangeRepositoryVariables struct {
	Repository string `path:"repository" json:"-" doc:"id of the repository"`
	Stacks     string `json:"stacks,omitempty" doc:"a key, directory or glob; all stacks if omitted"`
	VariableChanges
}

// Route returns the method and path.
func (ChangeRepositoryVariables) Route() string {
	return "PATCH /v1/repositories/{repository}/variables"
}

// ShowSecretReaders asks who could read a secret of a stack, project, repository or variable set that is not apply-only,
// even if nobody has chosen it for pull requests.
type ShowSecretReaders struct {
	Of string `query:"of" json:"-" doc:"id of the stack, project, repository or variable set"`
}

// Route returns the method and path.
func (ShowSecretReaders) Route() string { return "GET /v1/secret-readers" }

// SecretReaders are the repositories whose pull requests get every secret without an approval.
type SecretReaders struct {
	Repositories []string `json:"repositories" doc:"as owner/name; everyone who can push a branch to one can read the secret"`
	Hidden       int      `json:"hidden" doc:"number of further repositories, which the caller may not see"`
}
