package vcslink

import (
	"encoding/json"
	"maps"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// repoKey is the attribute of the Terraform Cloud API that names the repository.
const repoKey = "vcs-repo"

// attributes are the stored Terraform Cloud API settings that describe the link of a stack, policy set or module.
type attributes struct {
	Repo *struct {
		Identifier      string `json:"identifier"`
		Branch          string `json:"branch"`
		TagsRegex       string `json:"tags-regex"`
		TagPrefix       string `json:"tag-prefix"`
		SourceDirectory string `json:"source-directory"`
		Submodules      *bool  `json:"ingress-submodules"`
	} `json:"vcs-repo"`
	WorkingDirectory string   `json:"working-directory"`
	FileTriggers     *bool    `json:"file-triggers-enabled"`
	TriggerPatterns  []string `json:"trigger-patterns"`
	TriggerPrefixes  []string `json:"trigger-prefixes"`
	PoliciesPath     string   `json:"policies-path"`
	UpdatePatterns   []string `json:"policy-update-patterns"`
}

func invalidRepo() error {
	return problem.New(api.Invalid, "invalid vcs-repo: must be an object with an identifier, whose members have their documented types")
}

// FromSettings returns the link that the settings of a stack, policy set or module
// describe, or nil.
func FromSettings(kind Kind, settings []byte) (*Link, error) {
	var a attributes
	if len(settings) > 0 && json.Unmarshal(settings, &a) != nil {
		return nil, invalidRepo()
	}
	if a.Repo == nil {
		return nil, nil
	}
	l := &Link{Repository: a.Repo.Identifier, Branch: a.Repo.Branch, TagsRegex: a.Repo.TagsRegex, TagPrefix: a.Repo.TagPrefix}
	l.SkipSubmodules = a.Repo.Submodules != nil && !*a.Repo.Submodules
	switch kind {
	case Stack:
		l.Directory, l.Patterns, l.Prefixes = a.WorkingDirectory, a.TriggerPatterns, a.TriggerPrefixes
		l.Always = a.FileTriggers != nil && !*a.FileTriggers
	case PolicySet:
		l.Directory, l.Patterns = a.PoliciesPath, a.UpdatePatterns
	case Module:
		l.Directory = a.Repo.SourceDirectory
	}
	l.Directory = CleanPath(l.Directory)
	return l, nil
}

// WriteSettings stores a link in the JSON settings of a stack, policy set or module, and keeps all other settings. It is the
// inverse of [FromSettings]. A nil link removes the repository.
func WriteSettings(kind Kind, settings []byte, l *Link) ([]byte, error) {
	all := map[string]any{}
	if err := json.Unmarshal(settings, &all); err != nil {
		return nil, err
	}
	if l == nil {
		delete(all, repoKey)
		return json.Marshal(all)
	}
	repo, linked := all[repoKey].(map[string]any)
	if !linked {
		repo = map[string]any{}
	}
	repo["identifier"], repo["display-identifier"], repo["branch"] = l.Repository, l.Repository, l.Branch
	repo["ingress-submodules"] = !l.SkipSubmodules
	all[repoKey] = repo
	directory, patterns := l.Directory, append([]string{}, l.Patterns...)
	if directory == "." {
		directory = ""
	}
	switch kind {
	case Stack:
		repo["tags-regex"] = l.TagsRegex
		if !linked {
			all["queue-all-runs"] = true
		}
		maps.Copy(all, map[string]any{"working-directory": directory, "file-triggers-enabled": !l.Always,
			"trigger-patterns": patterns, "trigger-prefixes": append([]string{}, l.Prefixes...)})
	case PolicySet:
		all["policies-path"], all["policy-update-patterns"] = directory, patterns
	case Module:
		repo["tags"], repo["tag-prefix"], repo["source-directory"] = true, l.TagPrefix, directory
	}
	return json.Marshal(all)
}

// MergeRepo returns a vcs-repo attribute after an update. Members that the update omits
// keep their values, and null removes the attribute.
func MergeRepo(stored, sent json.RawMessage) (json.RawMessage, error) {
	if len(sent) == 0 {
		return stored, nil
	}
	var changes, merged map[string]any
	if json.Unmarshal(sent, &changes) != nil {
		return nil, invalidRepo()
	}
	if changes == nil {
		return nil, nil
	}
	if json.Unmarshal(stored, &merged) != nil || merged == nil {
		merged = map[string]any{}
	}
	// A repository has either an OAuth token or a GitHub App installation, so setting either ID clears both stored IDs.
	if changes["oauth-token-id"] != nil || changes["github-app-installation-id"] != nil {
		delete(merged, "oauth-token-id")
		delete(merged, "github-app-installation-id")
	}
	maps.Copy(merged, changes)
	if changes["identifier"] != nil && changes["display-identifier"] == nil {
		merged["display-identifier"] = changes["identifier"]
	}
	return json.Marshal(merged)
}
