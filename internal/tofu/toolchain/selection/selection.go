// Package selection decides whether a stack runs with OpenTofu or Terraform, and with
// which versions. Local commands, remote runs and CI jobs all call [Select]
// (docs/reference/tools.md#precedence). It runs no program.
package selection

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The names of the tools.
const (
	Tofu      = "tofu"
	Terraform = "terraform"
)

// Product returns the name under which a tool is published.
func Product(tool string) string {
	if tool == Tofu {
		return "OpenTofu"
	}
	return "Terraform"
}

// A Claim is a tool or a version, and the setting or file that names it.
type Claim struct {
	Value  string `json:"value,omitempty"`
	Source string `json:"source,omitempty"`
}

// OverridesMarker precedes, in a run's log, the name of a file such as .terraform-version whose tool version the server
// has not used. A checkout that started a remote run receives only that log, and looks for these words.
// They are a protocol between releases, and must not change.
const OverridesMarker = "which overrides "

// Input is everything that can select a stack's tool. All fields are optional.
type Input struct {
	Files Files
	Dir   string // the stack's directory in Files, slash-separated

	Tool    Claim // the tool that a setting names, which overrides all other evidence
	Version Claim // the version that a setting names, which overrides version files

	DefaultVersion Claim // applies if no setting or version file restricts the version

	CLI      string // the tool that started a remote run
	State    State
	Fallback Claim // the tool to use if nothing else indicates one

	// SetTool is the hint that tells the user how to set the tool, with %s for the tool's name. The default hint
	// names .assize.yaml.
	SetTool string
}

// A Choice lists the tools that may run a stack.
type Choice struct {
	Candidates []Candidate `json:"candidates"`       // OpenTofu and Terraform, if nothing selects either
	Reason     string      `json:"reason,omitempty"` // why there is only one candidate
	Explicit   bool        `json:"explicit,omitempty"`
	SetTool    string      `json:"set_tool,omitempty"`
	Refusal    string      `json:"refusal,omitempty"`    // the error of [Select], which the server sends to an executor
	Overridden string      `json:"overridden,omitempty"` // a version file, such as .terraform-version, that a setting overrides

	StateVersion string `json:"state_version,omitempty"` // the version of the tool that wrote the state
	// Qualified lists the provider addresses that the stack spells out with their registry. Both tools record such
	// addresses unchanged, so the addresses do not show which tool wrote a state or a lock file.
	Qualified []string `json:"qualified,omitempty"`
}

// Select returns the tool and the version requirements of a stack. Unless a setting names the tool, all other evidence,
// such as version files, the lock file and the state, must point to the same tool.
func Select(in Input) (Choice, error) {
	if in.Tool.Value != "" && in.Tool.Value != Tofu && in.Tool.Value != Terraform {
		return Choice{}, problem.New(api.Invalid, "invalid %s %.40q: must be tofu or terraform", cmp.Or(in.Tool.Source, "tool"), in.Tool.Value)
	}
	r := newReader(in.Files, in.Dir)
	c := Choice{Reason: in.Tool.Source, Explicit: in.Tool.Value != "", SetTool: in.SetTool, StateVersion: in.State.Version}
	tool := in.Tool.Value
	if tool == "" {
		claim, err := c.weighEvidence(r, in)
		if err != nil {
			return Choice{}, err
		}
		tool, c.Reason = claim.Value, claim.Source
	}
	tools := []string{Tofu, Terraform}
	if tool != "" {
		tools = []string{tool}
	}
	var failure error
	for _, tool := range tools {
		switch candidate, err := r.candidateFor(tool, in); {
		case err == nil:
			c.Candidates = append(c.Candidates, candidate)
		// The version requirements for this tool (OpenTofu or Terraform) contradict each other, but the other tool may
		// fit.
		case problem.Code(err) == api.Conflict:
			failure = cmp.Or(failure, err)
		default:
			return Choice{}, err
		}
	}
	if len(c.Candidates) == 0 {
		return Choice{}, failure
	}
	c.Overridden = r.overriddenFile(c.Candidates[0])
	return c, nil
}

// weighEvidence returns the tool that the stack's files, its state and the CLI that started the run all point to. It
// fails if they disagree.
func (c *Choice) weighEvidence(r *reader, in Input) (Claim, error) {
	versionFile, err := r.versionFileTool()
	if err != nil {
		return Claim{}, err
	}
	lock, foreign, err := r.lockFileTool()
	if err != nil {
		return Claim{}, err
	}
	c.Qualified = append(foreign, r.qualifiedProviders()...)
	evidence := []Claim{{in.CLI, "the CLI that started the run"}, versionFile, r.tofuFile(), r.encryptionBlock(), lock, c.stateTool(in.State)}
	evidence = slices.DeleteFunc(evidence, func(e Claim) bool { return e.Value == "" })
	if len(evidence) == 0 {
		return cmp.Or(in.Fallback, r.predatesTofu()), nil
	}
	for _, other := range evidence[1:] {
		if other.Value != evidence[0].Value {
			return Claim{}, c.conflictError(evidence[0], other)
		}
	}
	return evidence[0], nil
}

func (c Choice) conflictError(a, b Claim) error {
	return problem.New(api.Conflict, "cannot select the tool: %s indicates %s, but %s indicates %s", a.Source, Product(a.Value), b.Source, Product(b.Value)).
		WithHint("choose one: %s", c.HowToSet("tofu|terraform"))
}

// HowToSet tells the user how to select a tool.
func (c Choice) HowToSet(tool string) string {
	return strings.Replace(cmp.Or(c.SetTool, "set `tool: %s` in the stack's .assize.yaml"), "%s", tool, 1)
}

// Tool returns the selected tool, or "" if either may run the stack.
func (c Choice) Tool() string {
	if len(c.Candidates) != 1 {
		return ""
	}
	return c.Candidates[0].Tool
}

// Explain says why a tool and its version were selected. It returns "" if the stack
// asks for nothing.
func (c Choice) Explain(tool string) string {
	var parts []string
	if c.Reason != "" {
		parts = append(parts, "tool from "+c.Reason)
	}
	for _, candidate := range c.Candidates {
		if r := candidate.Requirements; candidate.Tool == tool && len(r) > 0 {
			kind := "version"
			if r[0].Kind == FromTerraformFile {
				kind = "preferred version"
			}
			parts = append(parts, fmt.Sprintf("%s %s from %s", kind, r[0].Text, r[0].Source))
		}
	}
	if c.Overridden != "" && c.Candidates[0].Tool == tool {
		parts = append(parts, OverridesMarker+c.Overridden)
	}
	return strings.Join(parts, ", ")
}

// overriddenFile returns the version file, such as .terraform-version, that is overridden because a setting names
// another version of the tool. It returns "" if there is none.
func (r *reader) overriddenFile(c Candidate) string {
	if len(c.Requirements) == 0 || c.Requirements[0].Kind != FromSetting {
		return ""
	}
	setting := c.Requirements[0].Text
	file, err := r.versionFileRequirement(c.Tool, c.Requirements[1:])
	// Ignore an invalid version file, because a setting is the user's way around such a file.
	if err != nil || file.Text == "" || file.Text == setting || file.matchesVersion(setting) {
		return ""
	}
	return file.Source
}

// candidateFor returns the version requirements that hold for one tool.
func (r *reader) candidateFor(tool string, in Input) (Candidate, error) {
	required := r.requiredVersions(tool)
	pin, err := parseSetting(in.Version)
	if err == nil && pin.Text == "" {
		pin, err = r.versionFileRequirement(tool, required)
	}
	if err == nil && pin.Text == "" {
		pin, err = parseSetting(in.DefaultVersion)
	}
	if err != nil || pin.Text == "" {
		return Candidate{tool, required}, err
	}
	c := Candidate{tool, append([]Requirement{pin}, required...)}
	if !IsExact(pin.Text) {
		return c, nil
	}
	if unmet, ok := c.Unmet(pin.Text); ok {
		return Candidate{}, problem.New(api.Conflict, "%s asks for %s %s, but %s requires %s", pin.Source, Product(tool), pin.Text, unmet.Source, unmet.Text).
			WithHint("change one of them")
	}
	return c, nil
}
