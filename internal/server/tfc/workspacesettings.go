package tfc

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

// workspaceSettings are a stack's client-editable settings. docs/reference/protocol.md lists those
// that take effect.
type workspaceSettings struct {
	run.Settings
	Description                string          `json:"description"`
	AutoDestroyAt              *time.Time      `json:"auto-destroy-at"`
	AutoDestroyActivity        *string         `json:"auto-destroy-activity-duration"`
	InheritsProjectAutoDestroy bool            `json:"inherits-project-auto-destroy"`
	FileTriggersEnabled        bool            `json:"file-triggers-enabled"`
	MigrationEnvironment       string          `json:"migration-environment"`
	SourceName                 string          `json:"source-name"`
	SourceURL                  string          `json:"source-url"`
	StructuredRunOutputEnabled bool            `json:"structured-run-output-enabled"`
	TriggerPrefixes            []string        `json:"trigger-prefixes"`
	TriggerPatterns            []string        `json:"trigger-patterns"`
	VCSRepo                    json.RawMessage `json:"vcs-repo"`
}

// settingsOf returns a stack's settings, with defaults for unset ones.
func settingsOf(s postgres.Stack) (workspaceSettings, error) {
	w := workspaceSettings{Settings: run.DefaultSettings(), FileTriggersEnabled: true,
		StructuredRunOutputEnabled: true, TriggerPrefixes: []string{}, TriggerPatterns: []string{}}
	err := json.Unmarshal(s.Settings, &w)
	return w, err
}

// A workspaceChange is a requested update to a workspace.
type workspaceChange struct {
	ID       string        `jsonapi:"primary,workspaces"`
	Name     *string       `jsonapi:"attr,name"`
	Project  *projectRef   `jsonapi:"relation,project"`
	Tags     []*tagDoc     `jsonapi:"relation,tags"`
	Bindings []*bindingDoc `jsonapi:"relation,tag-bindings"`
	settings change
	cli      string // tofu or terraform if that CLI sent the request, and otherwise ""
}

// A projectRef points to a project.
type projectRef struct {
	ID string `jsonapi:"primary,projects"`
}

func (r *request) workspaceChange() (workspaceChange, error) {
	c := workspaceChange{cli: r.cliName()}
	var err error
	c.settings, err = r.decodeChange(&c)
	return c, err
}

// applyTo applies the change to a stack without validating the result.
func (c workspaceChange) applyTo(s *postgres.Stack) error {
	if c.Name != nil {
		s.Name = *c.Name
	}
	if c.Project != nil {
		s.Project = c.Project.ID
	}
	was, err := settingsOf(*s)
	if err != nil {
		return err
	}
	w := was
	w.AgentPool, w.VCSRepo, w.TriggerPatterns, w.TriggerPrefixes = "", nil, nil, nil
	if err := c.settings.applyTo(&w); err != nil {
		return err
	}
	if w.VCSRepo, err = vcslink.MergeRepo(was.VCSRepo, w.VCSRepo); err != nil {
		return err
	}
	w.SSHKey = was.SSHKey // keep the SSH key, which has its own API endpoint
	w.completeTriggers(was)
	w.ExecutionMode, w.LocalChosen = was.ExecutionMode, was.LocalChosen
	if err := c.chooseMode(&w.Settings); err != nil {
		return err
	}
	w.AgentPool = execution{w.ExecutionMode, w.AgentPool}.keepPool(was.AgentPool).pool
	w.VersionFromInit = was.VersionFromInit
	if w.TerraformVersion != was.TerraformVersion {
		w.VersionFromInit = c.cli != ""
	}
	if w.Tool == "" && w.TerraformVersion != was.TerraformVersion {
		// A CLI sends its own version, and the number alone does not tell OpenTofu from Terraform, so record which CLI
		// it is.
		w.Tool = c.cli
		w.TerraformRelease = c.cli == "" && w.TerraformVersion != "latest"
	}
	s.Settings, err = json.Marshal(w)
	return err
}

// completeTriggers fills in the triggers that a request has omitted. One kind replaces the
// other: the tfe provider removes patterns by sending only prefixes.
func (w *workspaceSettings) completeTriggers(was workspaceSettings) {
	switch {
	case w.TriggerPatterns == nil && w.TriggerPrefixes != nil:
		w.TriggerPatterns = []string{}
	case w.TriggerPatterns == nil:
		w.TriggerPatterns, w.TriggerPrefixes = was.TriggerPatterns, was.TriggerPrefixes
	case len(w.TriggerPatterns) > 0 && !slices.Equal(was.TriggerPatterns, w.TriggerPatterns):
		w.TriggerPrefixes = []string{}
	case w.TriggerPrefixes == nil:
		w.TriggerPrefixes = was.TriggerPrefixes
	}
}

// chooseMode sets the execution mode, if the request has one or asks to inherit the project's. Older clients send
// "operations" instead.
func (c workspaceChange) chooseMode(s *run.Settings) error {
	var wanted struct {
		Operations        *bool   `json:"operations"`
		ExecutionMode     *string `json:"execution-mode"`
		SettingOverwrites struct {
			ExecutionMode *bool `json:"execution-mode"`
		} `json:"setting-overwrites"`
	}
	if err := c.settings.applyTo(&wanted); err != nil {
		return err
	}
	switch {
	case wanted.Operations != nil && wanted.ExecutionMode != nil:
		return problem.New(api.Invalid, "operations and execution-mode cannot both be set").WithHint("send only execution-mode")
	case wanted.SettingOverwrites.ExecutionMode != nil && !*wanted.SettingOverwrites.ExecutionMode:
		s.ChooseMode("")
	case wanted.Operations != nil && *wanted.Operations:
		s.ChooseMode(run.ModeRemote)
	case wanted.Operations != nil:
		s.ChooseMode(run.ModeLocal)
	case wanted.ExecutionMode != nil:
		s.ChooseMode(*wanted.ExecutionMode)
	}
	return nil
}
