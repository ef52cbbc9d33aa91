package api

import (
	"slices"
	"strings"
)

// An Import adopts an existing object as the resource instance with an address.
type Import struct {
	Address string `json:"address"`
	ID      string `json:"id,omitempty" doc:"left out of responses, because it can be a secret"`
}

// An Operation holds the plan options that comments have requested for one stack.
type Operation struct {
	Targets     []string `json:"targets,omitempty"`
	Replace     []string `json:"replace,omitempty"`
	Destroy     bool     `json:"destroy,omitempty"`
	Imports     []Import `json:"imports,omitempty"`
	Remove      []string `json:"remove,omitempty" doc:"addresses to remove from the state without destroying their objects"`
	ForceUnlock string   `json:"force_unlock,omitempty" doc:"id of a backend lock that is released before the plan"`

	BaseCommit  string   `json:"base_commit,omitempty" doc:"that has the configuration of a stack which the pull request deletes"`
	RequestedBy []string `json:"requested_by,omitempty" doc:"forge logins; their approvals do not count"`
}

// HasOptions reports whether the plan gets -target, -replace or -destroy.
func (o Operation) HasOptions() bool { return o.Destroy || len(o.Targets)+len(o.Replace) > 0 }

// EditsState reports whether the plan imports or removes resources.
func (o Operation) EditsState() bool { return len(o.Imports)+len(o.Remove) > 0 }

// DestroysAll reports whether the plan destroys the whole stack.
func (o Operation) DestroysAll() bool { return o.Destroy && len(o.Targets) == 0 }

// Options returns the plan's options as the tools take them.
func (o Operation) Options() (options []string) {
	if o.Destroy {
		options = append(options, "-destroy")
	}
	for _, address := range o.Targets {
		options = append(options, "-target="+address)
	}
	for _, address := range o.Replace {
		options = append(options, "-replace="+address)
	}
	return options
}

// Parts returns the options, then each import, removal and unlock, in the tools' words.
// It leaves out an import's ID, which can be a secret.
func (o Operation) Parts() []string {
	parts := o.Options()
	for _, i := range o.Imports {
		parts = append(parts, "import "+i.Address)
	}
	for _, address := range o.Remove {
		parts = append(parts, "state rm "+address)
	}
	if o.ForceUnlock != "" {
		parts = append(parts, "force-unlock "+o.ForceUnlock)
	}
	return parts
}

// HasRequester reports whether a forge user asked for the operation.
func (o Operation) HasRequester(login string) bool {
	return slices.ContainsFunc(o.RequestedBy, func(other string) bool { return strings.EqualFold(login, other) })
}
