package settings

import (
	"slices"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/strict"
)

// A Root is a parsed assize.yaml with defaults applied. Its templates are not yet rendered.
type Root struct {
	Layer             // backend_config, var_files, env, plan_output, apply.allowed_teams and the requirements
	Tool         Text // "" means auto-detect
	ToolVersion  Text
	ProviderHost Text // the provider_host setting: auto, on or off
	Stacks       Stacks
	ModulePaths  []string      // globs of directories that are never stacks
	Environments []Environment // the environments setting, if it is a map
	Stages       []Stage       // the environments setting, if it is a list
	Apply        ApplyPolicy
	Branches     []Branch
	TrustedBots  Positioned[[]string]
	Propagate    Propagate
	Drift        DriftChecks
	HooksSource  Text // where hooks are read from: pull_request or default_branch
	Terragrunt   Terragrunt
	Policies     []Policy
	PolicyOwners PolicyOwners
	Checks       []Check
	Exceptions   Text // path of a file, relative to the root; "" is none

	ApprovalRules Positioned[[]ApprovalRule]
}

// Stacks defines which directories are stacks. Paths and globs are relative to the root.
type Stacks struct {
	Discover     []string // directory globs; nil if unset, which selects the default rule
	Include      []string // directories that are stacks regardless of content
	Exclude      []string // directory globs; overrides Discover and Include
	Ignore       []string // globs of files whose change affects nothing
	FromVarFiles Text     // a glob relative to a stack's directory; "" derives no instances
}

// An ApplyPolicy is the apply section of assize.yaml, without the keys that are part of the Layer.
type ApplyPolicy struct {
	Mode                   Text // when pull requests are applied: before_merge or on_merge
	AutoMerge              Text // see [ApplyPolicy.MergeMethod]
	RequireCodeownerReview Positioned[bool]
	RequireUpToDate        Positioned[bool]
	KeepApprovals          Positioned[bool]
	FourEyes               Positioned[bool]
	FromPlan               Positioned[bool]
	MaxParallel            Positioned[int] // at least 1
}

// InsistsOnUpdate reports whether a file turns apply.require_up_to_date on. Its default asks less: a server may plan the
// merge with the base, and a checkout goes on if the base is unknown.
func (a ApplyPolicy) InsistsOnUpdate() bool {
	return a.RequireUpToDate.Value && a.RequireUpToDate.At != Position{}
}

// Propagate is the propagate section of assize.yaml.
type Propagate struct {
	Dependents Positioned[bool]
	CrossRepo  Text // off or plan
}

// DriftChecks are the drift section of assize.yaml.
type DriftChecks struct {
	Schedule  Text // cron, five fields, UTC unless it starts with CRON_TZ=; "" is never
	OpenIssue Positioned[bool]
}

// A Policy names one policy and the stacks it binds.
type Policy struct {
	Path        string // relative to the root
	Enforcement api.Enforcement
	Stacks      []string // globs of stack directories; empty means all

	ExcludeStacks []string // globs as in Stacks; an exclusion wins

	At Position

	// Options of Rego policies. Zero values mean that the key is not set.
	Data          []string // files or directories, relative to the root
	Facts         []string // files merged into the input, relative to the root
	Namespaces    []string
	AllNamespaces bool
	InputShape    string // auto, root, plan, tfplan or terraform
	BuiltinErrors string // error or warn
}

// Binds reports whether the policy binds the stacks of a directory.
func (p Policy) Binds(path string) bool {
	matches := func(glob string) bool { return doublestar.MatchUnvalidated(glob, path) }
	return !slices.ContainsFunc(p.ExcludeStacks, matches) && (len(p.Stacks) == 0 || slices.ContainsFunc(p.Stacks, matches))
}

var providerHostModes = []string{"auto", "on", "off"}

// lockfiles is the glob that stacks.ignore_lockfile adds to stacks.ignore.
const lockfiles = "**/.terraform.lock.hcl"

// hint is attached to every error in a settings file.
const hint = "correct the file; see docs/reference/configuration.md"

// ParseRoot parses an assize.yaml; file is its name in errors. Empty data gives the defaults. All
// problems are returned as one error.
func ParseRoot(file string, data []byte) (*Root, error) {
	var c strict.Diagnostics
	root := &Root{}
	if node, ok := c.ReadSparse(file, data); ok {
		r := newReader(&c, file, "", node)
		if r.IsObject() {
			r.Fields([]string{
				"version", "stacks", "modules", "tool", "tool_version", "environments", "backend_config", "var_files", "env",
				"plan_output", "apply", "propagate", "drift", "policies", "exceptions", "watch", "tool_options", "provider_host",
				"plan", "branches", "trusted_bots", "terragrunt", "hooks", "checks", "policy_owners", "approval_rules",
			})
			root = r.readRoot()
		}
	}
	c.Sort(0)
	if err := c.Err(hint); err != nil {
		return nil, err
	}
	return root, nil
}

// RootSchema returns the JSON Schema of an assize.yaml, for editors. Globs, templates and schedules
// are plain strings in it; the parser is stricter.
func RootSchema() []byte {
	r := newReader(&strict.Diagnostics{}, "", "", strict.Node{}).withShape("")
	r.readRoot()
	return r.shape.Document("assize.yaml", "Settings of the stacks in a repository (docs/reference/configuration.md).")
}

func (r *reader) readRoot() *Root {
	root := &Root{}
	r.readVersion()
	root.Tool = r.readWord("tool", "", tools...)
	root.ToolVersion = r.readOptional("tool_version")
	root.ProviderHost = r.readWord("provider_host", "auto", providerHostModes...)
	root.PlanOutput = r.readWord("plan_output", "", planOutputs...)
	r.readShared(&root.Layer)
	root.Stacks = r.readStacks()
	root.ModulePaths = r.childReader("modules", "paths").readGlobs("paths", "modules/**")
	r.readEnvironments(root)
	root.Apply = r.readApplyPolicy(&root.Layer)
	root.ApprovalRules = r.readApprovalRules(root.Apply)
	root.Branches = r.readBranches()
	root.TrustedBots = r.trustedBots()
	root.PolicyOwners = r.readPolicyOwners()
	propagate := r.childReader("propagate", "dependents", "cross_repo")
	root.Propagate = Propagate{Dependents: propagate.readFlag("dependents", true), CrossRepo: propagate.readWord("cross_repo", "off", "off", "plan")}
	drift := r.childReader("drift", "schedule", "open_issue")
	root.Drift = DriftChecks{Schedule: drift.readSchedule("schedule"), OpenIssue: drift.readFlag("open_issue", false)}
	root.HooksSource = r.childReader("hooks", "source").readWord("source", "pull_request", "pull_request", "default_branch")
	root.Terragrunt = r.readTerragrunt()
	root.Policies = r.readPolicies()
	root.Checks = r.readChecks(root.Policies)
	r.shape.Set("exceptions", map[string]any{"type": "string", "minLength": 1})
	if v, ok := r.Got["exceptions"]; ok {
		root.Exceptions = Text{Value: r.Prose(v, "exceptions"), At: r.positionOf(v)}
	}
	return root
}

func (r *reader) readVersion() {
	r.shape.Set("version", map[string]any{"const": 1})
	if v, ok := r.Got["version"]; ok && (v.Kind != strict.Number || v.Text != "1") {
		r.Fault(v, "version must be the number 1")
	}
}

func (r *reader) readStacks() Stacks {
	s := r.childReader("stacks", "discover", "include", "exclude", "ignore", "ignore_lockfile", "instances")
	stacks := Stacks{Discover: s.readGlobs("discover"), Exclude: s.readGlobs("exclude"), Include: s.readPaths("include")}
	stacks.Ignore = s.readGlobs("ignore", "**/*.md", "**/README", "**/README.{adoc,rst,txt}")
	if v, ok := s.Got["ignore"]; ok && v.Kind == strict.List && len(v.Items) == 0 {
		stacks.Ignore = nil // an empty list ignores nothing, although for other keys it selects the default
	}
	if s.readFlag("ignore_lockfile", false).Value {
		stacks.Ignore = append(stacks.Ignore, lockfiles)
	}
	instances := s.childReader("instances", "from_var_files")
	stacks.FromVarFiles = instances.readOptional("from_var_files")
	if glob := stacks.FromVarFiles.Value; glob != "" {
		if wrong := wrongGlob(glob); wrong != "" {
			instances.Fault(instances.Got["from_var_files"], "from_var_files: %s", wrong)
		}
	}
	return stacks
}

func (r *reader) readApplyPolicy(layer *Layer) ApplyPolicy {
	a := r.childReader("apply", layerApplyKeys("mode", "auto_merge", "require_codeowner_review", "four_eyes", "from_plan", "keep_approvals", "max_parallel", "require_up_to_date")...)
	layer.AllowedTeams, layer.Requirements = a.readTexts("allowed_teams", nil), r.readRequirements(a)
	mode := a.readWord("mode", "before_merge", "before_merge", "on_merge")
	return ApplyPolicy{
		Mode:                   mode,
		AutoMerge:              a.autoMerge(mode),
		RequireCodeownerReview: a.readFlag("require_codeowner_review", false),
		RequireUpToDate:        a.readFlag("require_up_to_date", true),
		KeepApprovals:          a.readFlag("keep_approvals", false),
		FourEyes:               a.readFlag("four_eyes", false),
		FromPlan:               a.readFlag("from_plan", true),
		MaxParallel:            a.readCount("max_parallel", 6, 1),
	}
}

// readPolicies reads the policy bindings. An invalid entry is never dropped, since that would disable a
// policy.
func (r *reader) readPolicies() []Policy {
	var out []Policy
	for i, item := range r.readItems("policies") {
		entry := r.entryReader("policies", i, item, "path", "enforcement", "stacks", "exclude_stacks", "data", "facts", "namespaces", "all_namespaces", "input_shape", "builtin_errors")
		out = append(out, entry.readPolicy(item))
	}
	if r.shape != nil {
		e := r.withShape("policies")
		e.readPolicy(strict.Node{})
		e.shape.Schema["required"] = []string{"path"}
		r.shape.Set("policies", map[string]any{"type": "array", "items": e.shape.Schema})
	}
	return out
}

func (r *reader) readPolicy(item strict.Node) Policy {
	policy := Policy{At: r.positionOf(item)}
	r.shape.Set("path", map[string]any{"type": "string", "minLength": 1})
	if v, ok := r.Got["path"]; ok {
		policy.Path = r.Prose(v, "path")
	} else {
		r.Fault(item, "path is required")
	}
	policy.Enforcement = api.Enforcement(r.readWord("enforcement", string(api.HardMandatory),
		string(api.Advisory), string(api.SoftMandatory), string(api.HardMandatory)).Value)
	policy.Stacks, policy.ExcludeStacks = r.readGlobs("stacks"), r.readGlobs("exclude_stacks")
	policy.Data = r.readLiterals("data")
	policy.Facts = r.readLiterals("facts")
	policy.Namespaces = r.readLiterals("namespaces")
	policy.AllNamespaces = r.readFlag("all_namespaces", false).Value
	if policy.AllNamespaces && len(policy.Namespaces) > 0 {
		r.Fault(r.Got["all_namespaces"], "namespaces and all_namespaces cannot be combined; remove one")
	}
	policy.InputShape = r.readWord("input_shape", "", "auto", "root", "plan", "tfplan", "terraform").Value
	policy.BuiltinErrors = r.readWord("builtin_errors", "", "error", "warn").Value
	return policy
}
