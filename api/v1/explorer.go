package v1

import (
	"cmp"
	"time"
)

// The sources of an Explorer result (docs/reference/explorer.md).
const (
	SourceState = "state"
	SourceRun   = "run"
)

// A StackRef names a stack in an Explorer result.
type StackRef struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Key  string `json:"key,omitempty" doc:"in its repository"`

	Deleted bool `json:"deleted,omitempty" doc:"only its changes remain"`
}

// Label returns the key of a repository's stack, or else the name. It marks a deleted stack.
func (s StackRef) Label() string {
	label := cmp.Or(s.Key, s.Name)
	if s.Deleted {
		label += " (deleted)"
	}
	return label
}

// An Observation gives the source and age of a result.
type Observation struct {
	Source string    `json:"source" doc:"state or run"`
	ID     string    `json:"id" doc:"of the state version or the run"`
	At     time.Time `json:"at"`
}

// An IndexedResource is one instance of a managed resource. Sensitive values are omitted.
type IndexedResource struct {
	Stack    StackRef          `json:"stack"`
	Address  string            `json:"address"`
	Type     string            `json:"type"`
	ID       string            `json:"id,omitempty" doc:"at its provider"`
	ARN      string            `json:"arn,omitempty"`
	Name     string            `json:"name,omitempty"`
	Tags     map[string]string `json:"tags,omitempty"`
	Observed Observation       `json:"observed"`
}

// SearchResources finds resources in the stacks whose state the caller may read, by stack name and address.
type SearchResources struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Query        string `query:"q" json:"-" max:"2048" doc:"terms that must all occur in the address, ID, ARN, name or tags"`
	Stack        string `query:"stack" json:"-" doc:"id of the only stack to search"`
	StackFilter
	Paging
}

// Route returns the method and path.
func (SearchResources) Route() string {
	return "GET /v1/organisations/{organisation}/explorer/resources"
}

// A VersionUse is one provider, module or tool that a stack uses.
type VersionUse struct {
	Stack    StackRef    `json:"stack"`
	Kind     string      `json:"kind" doc:"provider, module or tool"`
	Name     string      `json:"name" doc:"source address, or the tool's name"`
	Version  string      `json:"version" doc:"or Git ref; empty if unknown or not pinned"`
	Observed Observation `json:"observed"`
}

// SearchVersions finds the stacks that use a provider, module or tool, by name and version.
type SearchVersions struct {
	Organisation   string `path:"organisation" json:"-" doc:"name of the organisation"`
	Query          string `query:"q" json:"-" max:"2048" doc:"terms that must all occur in the name or version"`
	Kind           string `query:"kind" json:"-" doc:"provider, module or tool"`
	Version        string `query:"version" json:"-" doc:"a version, or its first components such as 5 or 5.31"`
	UnknownVersion bool   `query:"unknown_version" json:"-" doc:"instead of the matches, list the uses whose version is unknown or cannot be compared"`
	Stack          string `query:"stack" json:"-" doc:"id of the only stack to search"`
	StackFilter
	Paging
}

// Route returns the method and path.
func (SearchVersions) Route() string { return "GET /v1/organisations/{organisation}/explorer/versions" }

// A ResourceChange is one change that an apply or a state write made.
type ResourceChange struct {
	Stack          StackRef    `json:"stack"`
	Address        string      `json:"address"`
	MovedFrom      string      `json:"moved_from,omitempty" doc:"its previous address"`
	Action         string      `json:"action" doc:"create, update, replace, destroy, import, move or forget"`
	Imported       bool        `json:"imported,omitempty" doc:"the object was imported before this update or replacement"`
	Forgotten      bool        `json:"forgotten,omitempty" doc:"the replaced object was forgotten, not destroyed"`
	Result         string      `json:"result" doc:"done, failed or unknown"`
	ID             string      `json:"id,omitempty" doc:"at its provider; requires state:read"`
	Observed       Observation `json:"observed"`
	By             string      `json:"by" doc:"who started the run, asked for its apply or wrote the state"`
	ApprovedBy     []string    `json:"approved_by,omitempty" doc:"users of the server and reviewers on the forge"`
	PullRequest    int         `json:"pull_request,omitempty"`
	PullRequestURL string      `json:"pull_request_url,omitempty"`
}

// Alternative returns the other action that could explain the change, or "". A state that no
// run wrote shows only that an object appeared or disappeared.
func (c ResourceChange) Alternative() string {
	if c.Observed.Source != SourceState {
		return ""
	}
	switch c.Action {
	case "create":
		return "import"
	case "destroy":
		return "forget"
	}
	return ""
}

// Actions names everything that the change did, such as "import, update".
func (c ResourceChange) Actions() string {
	all := c.Action
	if other := c.Alternative(); other != "" {
		all += " or " + other
	}
	if c.Forgotten {
		all = "forget, " + all
	}
	if c.MovedFrom != "" && c.Action != "move" {
		all = "move, " + all
	}
	if c.Imported {
		all = "import, " + all
	}
	return all
}

// SearchChanges lists the changes to resources, newest first.
type SearchChanges struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Query        string `query:"q" json:"-" max:"2048" doc:"terms that must all occur in the address or, with state:read, the ID, ARN, name or tags"`
	Stack        string `query:"stack" json:"-" doc:"id of the only stack to search, or the name or key of deleted ones"`
	Address      string `query:"address" json:"-" max:"2048" doc:"exact address of one resource"`
	Since        string `query:"since" json:"-" doc:"a date in UTC, an RFC 3339 time, or an age such as 12h or 7d"`
	Until        string `query:"until" json:"-" doc:"like since; a date includes that day"`
	StackFilter
	Paging
}

// Route returns the method and path.
func (SearchChanges) Route() string { return "GET /v1/organisations/{organisation}/explorer/changes" }

// A Duplicate is a cloud object that several stacks manage.
type Duplicate struct {
	Type        string            `json:"type"`
	ID          string            `json:"id" doc:"at its provider"`
	Resources   []IndexedResource `json:"resources" doc:"at most 20, in the stacks whose state the caller may read"`
	OtherStacks int               `json:"other_stacks" doc:"further stacks that manage it, including those hidden from the caller"`
}

// ListDuplicates lists the cloud objects that several stacks manage.
type ListDuplicates struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	StackFilter
	Paging
}

// Route returns the method and path.
func (ListDuplicates) Route() string {
	return "GET /v1/organisations/{organisation}/explorer/duplicates"
}

// An IndexStatus reports which of the caller's stacks may be missing from Explorer results.
type IndexStatus struct {
	Stacks     int        `json:"stacks"`
	Restricted int        `json:"restricted" doc:"stacks whose resources are hidden, because the caller lacks state:read"`
	Pending    int        `json:"pending" doc:"stacks that wait to be indexed"`
	Incomplete int        `json:"incomplete" doc:"stacks that could not be indexed completely"`
	Gaps       []IndexGap `json:"gaps,omitempty" doc:"the first 20 of those"`
}

// An IndexGap says why a stack is not indexed completely.
type IndexGap struct {
	Stack  StackRef `json:"stack"`
	Reason string   `json:"reason"`
}

// ShowIndexStatus gets the status of the Explorer's index.
type ShowIndexStatus struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
}

// Route returns the method and path.
func (ShowIndexStatus) Route() string { return "GET /v1/organisations/{organisation}/explorer/status" }
