package v1

// A Link is a stack, policy set or module that follows a repository.
type Link struct {
	Kind       string `json:"kind" doc:"stack, policy-set or module"`
	Target     string `json:"target" doc:"id of the stack, policy set or module"`
	Name       string `json:"name"`
	Repository string `json:"repository" doc:"owner/name"`
	Branch     string `json:"branch,omitempty" doc:"omitted for the default branch"`
	Directory  string `json:"directory"`

	TriggerPatterns []string `json:"trigger_patterns,omitempty"`
	TriggerPrefixes []string `json:"trigger_prefixes,omitempty"`
	AlwaysTrigger   bool     `json:"always_trigger,omitempty"`
	TagsRegex       string   `json:"tags_regex,omitempty"`
	TagPrefix       string   `json:"tag_prefix,omitempty"`
	SkipSubmodules  bool     `json:"skip_submodules,omitempty"`

	Active  bool   `json:"active" doc:"the server follows the repository"`
	Pending bool   `json:"pending,omitempty" doc:"the server has not read the repository for it yet"`
	Commit  string `json:"commit,omitempty" doc:"of the newest configuration or version"`
	Problem string `json:"problem,omitempty" doc:"why it is not active, or why the last change had no effect"`
}

// ListLinks lists the links of an organisation by kind and name.
type ListLinks struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the method and path.
func (ListLinks) Route() string { return "GET /v1/organisations/{organisation}/links" }

// SaveLink creates or changes a link. Omitted settings keep their values. It creates a
// missing policy set or module.
type SaveLink struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Kind         string `json:"kind" doc:"stack, policy-set or module"`
	Name         string `json:"name" doc:"for a module, NAME/PROVIDER"`
	Repository   string `json:"repository" doc:"owner/name; it can be connected later"`

	Branch          *string   `json:"branch,omitzero" doc:"empty for the default branch"`
	Directory       *string   `json:"directory,omitzero"`
	TriggerPatterns *[]string `json:"trigger_patterns,omitzero" doc:"at most 200 globs; they replace the prefixes"`
	TriggerPrefixes *[]string `json:"trigger_prefixes,omitzero" doc:"at most 200 paths; they replace the patterns"`
	AlwaysTrigger   *bool     `json:"always_trigger,omitzero"`
	TagsRegex       *string   `json:"tags_regex,omitzero" doc:"a stack runs on matching tags instead of pushes"`
	TagPrefix       *string   `json:"tag_prefix,omitzero" doc:"precedes the version in a module's tags"`
	SkipSubmodules  *bool     `json:"skip_submodules,omitzero" doc:"leave the repository's submodules out"`
}

// Route returns the method and path.
func (SaveLink) Route() string { return "PUT /v1/organisations/{organisation}/links" }

// DeleteLink removes a link. State, configurations and versions remain.
type DeleteLink struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Kind         string `query:"kind" json:"-" doc:"stack, policy-set or module"`
	Name         string `query:"name" json:"-" doc:"for a module, NAME/PROVIDER"`
}

// Route returns the method and path.
func (DeleteLink) Route() string { return "DELETE /v1/organisations/{organisation}/links" }
