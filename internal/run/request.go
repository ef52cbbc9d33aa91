package run

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Source identifies the trigger of a remote run.
type Source string

// The sources from which a run can be started.
const (
	FromAPI     Source = "api"
	FromCLI     Source = "cli" // the run was started by the tofu or terraform command
	FromUI      Source = "ui"
	FromUpload  Source = "upload"
	FromTrigger Source = "trigger"
	FromDrift   Source = "drift"
	FromRollout Source = "rollout"
	FromPush    Source = "push" // a push to the repository of a linked stack
)

// A Request holds the options of a remote run.
type Request struct {
	Configuration string `json:"configuration"` // the ID of the uploaded configuration to run; "" selects the stack's current configuration
	Source        Source `json:"source"`
	Message       string `json:"message,omitempty"`

	// Commit and Repository name the source of the run's configuration. A run that has them is a tracked run of that
	// commit or, with PlanOnly, a speculative run.
	Commit     string `json:"commit,omitempty"`
	Repository string `json:"repository,omitempty"`

	PlanOnly        bool     `json:"plan_only,omitempty"`
	SavePlan        bool     `json:"save_plan,omitempty"`
	Destroy         bool     `json:"destroy,omitempty"`
	RefreshOnly     bool     `json:"refresh_only,omitempty"`
	SkipRefresh     bool     `json:"skip_refresh,omitempty"`
	AllowEmptyApply bool     `json:"allow_empty_apply,omitempty"`
	GenerateConfig  bool     `json:"generate_config,omitempty"`
	HasVariables    bool     `json:"has_variables,omitempty"`
	Targets         []string `json:"targets,omitempty"`
	Replace         []string `json:"replace,omitempty"`

	// AfterRestore means that the server was restored from a backup, and may have applied this request since that
	// backup. The run therefore needs a new confirmation.
	AfterRestore bool `json:"after_restore,omitempty"`

	// Only the runs of a rollout set Imports, Remove and ForceUnlock; see [Request.WithOperation].
	Imports     []api.Import `json:"imports,omitempty"`
	Remove      []string     `json:"remove,omitempty"`
	ForceUnlock string       `json:"force_unlock,omitempty"`
	// MinimalRefresh is copied from the settings on the repository's default branch.
	MinimalRefresh bool `json:"minimal_refresh,omitempty"`

	// The following fields are set by [Remote.RecordFlags], from the options that the plan was really made with.
	Exclude     []string            `json:"exclude,omitempty"`
	Options     []string            `json:"options,omitempty"`
	Unrefreshed int                 `json:"unrefreshed,omitempty"`
	Moves       []api.StateMove     `json:"moves,omitempty"`
	Reads       secret.Declarations `json:"reads,omitzero"`

	AutoApply   *bool  `json:"auto_apply,omitempty"`   // nil uses the stack's setting
	ToolVersion string `json:"tool_version,omitempty"` // replaces the stack's tool version in a PlanOnly run
	CLI         string `json:"cli,omitempty"`          // tofu or terraform, if one of them started the run
	Renderer    string `json:"renderer,omitempty"`     // the version of the CLI that started the run, if it asks to display the plan itself
}

const (
	textMax      = 2_000 // characters in a message, comment or address
	addressesMax = 500
)

var (
	commitPattern     = lazy.Regexp(`^[0-9a-f]{40}$`)
	repositoryPattern = lazy.Regexp(`^[\w./:@-]+$`)
)

// Validate rejects options that conflict or exceed a limit.
func (q Request) Validate() error {
	invalid := func(why string) error { return problem.New(api.Invalid, "invalid run: %s", why) }
	addresses := slices.Concat(q.Targets, q.Replace, q.Exclude, q.Options)
	switch {
	case q.RefreshOnly && (q.Destroy || q.SkipRefresh):
		return invalid("a refresh-only run cannot destroy or skip the refresh")
	case q.PlanOnly && q.SavePlan:
		return invalid("a speculative plan cannot be saved")
	case q.ToolVersion != "" && !q.PlanOnly || len(q.ToolVersion) > 100:
		return invalid("only a plan-only run can select a tool version, of at most 100 characters")
	case q.Commit+q.Repository != "" && (!commitPattern().MatchString(q.Commit) || !repositoryPattern().MatchString(q.Repository) || len(q.Repository) > 128):
		return invalid("a tracked run needs a 40-digit commit and a repository ID of at most 128 characters")
	case len(addresses) > addressesMax:
		return invalid("at most 500 addresses can be targeted, excluded or replaced")
	case slices.Contains(addresses, ""):
		return invalid("a target or replace address is empty")
	}
	for _, address := range addresses {
		if err := ValidateText("address", address); err != nil {
			return err
		}
	}
	return ValidateText("message", q.Message)
}

// ValidateText rejects text that is too long or could control a terminal.
func ValidateText(field, text string) error {
	control := func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\r\n\t", r) }
	if !utf8.ValidString(text) || utf8.RuneCountInString(text) > textMax || strings.ContainsFunc(text, control) {
		return problem.New(api.Invalid, "invalid %s: must be at most 2,000 printable characters", field)
	}
	return nil
}

// Flags returns the options that policies see.
func (q Request) Flags() plan.Flags {
	return plan.Flags{Destroy: q.Destroy, RefreshOnly: q.RefreshOnly, Targets: q.Targets, Replace: q.Replace,
		Exclude: q.Exclude, SkipRefresh: q.SkipRefresh, Options: q.Options, MinimalRefresh: q.MinimalRefresh, Unrefreshed: q.Unrefreshed, Moves: q.Moves, Reads: q.Reads}
}

// Provenance returns the run's origin in the terms of the policy input.
func (q Request) Provenance(directory string, subject api.InputSubject) api.Provenance {
	p := api.Provenance{Kind: api.ManualRun, Subject: subject, Source: api.InputSource{RepositoryID: q.Configuration, WorkingDirectory: directory}}
	if q.Commit != "" {
		p.Kind, p.Source.CommitSHA, p.Source.RepositoryID = api.TrackedRun, &q.Commit, q.Repository
		if q.PlanOnly {
			p.Kind = api.SpeculativeRun
		}
	}
	return p
}

// Operation classifies the run for lists, with the names of the Terraform Cloud API.
func (q Request) Operation() string {
	switch {
	case q.PlanOnly:
		return "plan_only"
	case q.SavePlan:
		return "save_plan"
	case q.Destroy:
		return "destroy"
	case q.RefreshOnly:
		return "refresh_only"
	case q.AllowEmptyApply:
		return "empty_apply"
	}
	return "plan_and_apply"
}

// IsPartial reports whether the options leave changes of the configuration out of the plan.
func (q Request) IsPartial() bool { return q.RefreshOnly || len(q.Targets)+len(q.Exclude) > 0 }
