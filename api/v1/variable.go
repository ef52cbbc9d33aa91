package v1

// A Variable is an input variable or environment variable of a stack's remote runs.
type Variable struct {
	Key       string `json:"key"`
	Category  string `json:"category" doc:"terraform or env"`
	Value     string `json:"value" doc:"empty if sensitive"`
	HCL       bool   `json:"hcl"`
	Sensitive bool   `json:"sensitive"`
	Set       string `json:"set,omitempty" doc:"id of the variable set that supplies it"`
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
