package v1

import "time"

// An SSHKey is a private key with which runs fetch Git modules. Its value is never returned.
type SSHKey struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Created time.Time `json:"created"`
	Stacks  []string  `json:"stacks,omitempty" doc:"in lists: names of the stacks that use the key and that you can see"`

	PullRequests bool `json:"pull_requests,omitzero" doc:"the plans of unapproved pull requests get it"`
}

// ListSSHKeys lists an organisation's keys.
type ListSSHKeys struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the method and path.
func (ListSSHKeys) Route() string { return "GET /v1/organisations/{organisation}/ssh-keys" }

// CreateSSHKey stores a key.
type CreateSSHKey struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Name         string `json:"name"`
	Value        string `json:"value" max:"65536" doc:"private key in OpenSSH or PEM format, without a passphrase"`
	PullRequests bool   `json:"pull_requests,omitzero" doc:"the plans of unapproved pull requests get it"`
}

// Route returns the method and path.
func (CreateSSHKey) Route() string { return "POST /v1/organisations/{organisation}/ssh-keys" }

// ReplaceSSHKey gives a key a new value. Its stacks keep it.
type ReplaceSSHKey struct {
	Key   string `path:"key" json:"-" doc:"id of the SSH key"`
	Value string `json:"value" max:"65536" doc:"a private key without a passphrase, in OpenSSH or PEM format"`
}

// Route returns the method and path.
func (ReplaceSSHKey) Route() string { return "PUT /v1/ssh-keys/{key}" }

// ChangeSSHKey chooses whether the plans of unapproved pull requests get a key.
type ChangeSSHKey struct {
	Key          string `path:"key" json:"-" doc:"id of the SSH key"`
	PullRequests bool   `json:"pull_requests" doc:"the plans of unapproved pull requests get it"`
}

// Route returns the method and path.
func (ChangeSSHKey) Route() string { return "PATCH /v1/ssh-keys/{key}" }

// DeleteSSHKey deletes a key and removes it from all stacks.
type DeleteSSHKey struct {
	Key string `path:"key" json:"-" doc:"id of the SSH key"`
}

// Route returns the method and path.
func (DeleteSSHKey) Route() string { return "DELETE /v1/ssh-keys/{key}" }
