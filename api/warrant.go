package api

import "encoding/json"

// WarrantFormat is the version of [Warrant] that this build writes.
const WarrantFormat = 4

// A Warrant binds one exact plan to the policies that evaluated it and to everything it was made
// from. An apply needs one, and is refused when anything in Binding has changed. It is written
// beside the plan file.
//
// It is checksummed, not signed: Seal detects damage and careless edits. Anyone with write access
// to the directory can write a new warrant (docs/concepts/warrant.md).
type Warrant struct {
	Format      int          `json:"format"`
	Run         string       `json:"run"`     // "run_" and 32 hexadecimal digits, random for each plan
	Created     string       `json:"created"` // start time, before any input was read: RFC 3339, UTC
	Binding     Binding      `json:"binding"`
	Upstream    []string     `json:"upstream"`    // stacks whose planned outputs it used, which makes it conditional and never applied; never null
	Place       string       `json:"place"`       // the stack's path, relative to the base directory of policy paths
	Verdicts    []Verdict    `json:"verdicts"`    // passed, or soft-failed, in which case an apply needs an override
	Composition *Composition `json:"composition"` // of the verdicts; null if no policy was evaluated
	Summary     Summary      `json:"summary"`
	Seal        string       `json:"seal"` // digest of the RFC 8785 form of the rest
}

// A Binding identifies a plan's inputs. Every digest is "sha256:" and 64 hexadecimal digits.
type Binding struct {
	Plan          string   `json:"plan"`     // digest of the plan file
	Document      string   `json:"document"` // digest of the plan's JSON, as the tool shows it
	Configuration string   `json:"configuration"`
	LockFile      string   `json:"lock_file"` // "" when there is none
	Variables     string   `json:"variables"` // salted, because a variable may be a short secret
	Backend       string   `json:"backend"`   // the state's location; salted, because the address may contain a secret
	Settings      string   `json:"settings"`  // the stack's assize.yaml settings; salted, because a variable may be a short secret
	Mode          string   `json:"mode"`      // the mode whose env values were used: plan, or apply after a replan
	Salt          string   `json:"salt"`
	VarFiles      []string `json:"var_files"` // relative to the stack's directory
	Tool          Tool     `json:"tool"`
	State         State    `json:"state"`
	Workspace     string   `json:"workspace"` // the tool's own, "default" unless chosen
	Flags         []string `json:"flags"`     // -destroy, -target=..., as given to the tool; variables left out
	Commit        string   `json:"commit"`    // of the checkout, "" outside one; shown, not compared

	// Files maps configuration file names to digests, and only serves to report which files
	// changed. It is omitted if there are many files.
	Files map[string]string `json:"files,omitempty"`

	Provenance Provenance `json:"provenance"`

	// The following are bound from format 4 on. All digests but those of modules are salted.
	StateDigest string            `json:"state_digest,omitempty"` // of the state's contents; "" when there is none
	Outputs     map[string]string `json:"outputs,omitempty"`      // of the upstream outputs in use, by reference
	Reads       []FileRead        `json:"reads,omitempty"`
	Inputs      map[string]string `json:"inputs,omitempty"`    // of the files that Reads match, by path
	Modules     map[string]string `json:"modules,omitempty"`   // of remote module packages, by module key
	Generated   []string          `json:"generated,omitempty"` // files that planning wrote into those packages

	// Watched are the paths that providers and programs are given, and those of the watch setting.
	// Inputs has their files too, except those that Git ignores or that match a glob of Written.
	Watched []FileRead `json:"watched,omitempty"`
	Written []string   `json:"written,omitempty"` // by plans and applies; relative to the stack

	// Values describes each declared variable that was set, by name. It is nil in a
	// remote run's warrant.
	Values map[string]BoundVariable `json:"values,omitzero"`
	// Options are those that do not change what is planned, such as -lock=false.
	Options []string `json:"options,omitempty"`

	// Unrefreshed counts the objects that a minimal refresh did not read.
	Unrefreshed int `json:"unrefreshed,omitempty"`
	// ReadOnly lists, by resource type, the attributes that no configuration can set, where the plan's review needs
	// them to tell drift from a refresh. It is shown, not compared.
	ReadOnly map[string][]string `json:"read_only,omitempty"`
	// Ignored lists the entries of ignore_changes, or "*" for all, of the resources that have changed outside the
	// configuration. Its keys are addresses without instance keys. It is shown, not compared.
	Ignored map[string][]string `json:"ignored,omitempty"`
	// SensitiveReads names the sensitive outputs of the states that the plan read, where no code in the repository
	// declares them, and UnknownReads the outputs whose sensitivity could not be found out. Neither is compared.
	SensitiveReads []string `json:"sensitive_reads,omitempty"`
	UnknownReads   []string `json:"unknown_reads,omitempty"`
	// PresumedReads names those among UnknownReads that may hold a sensitive output verbatim. It is not compared.
	PresumedReads []string `json:"presumed_reads,omitempty"`
	// Causes is the evidence for the causes of the plan's changes, in a format of Assize's own. It is not compared.
	Causes json.RawMessage `json:"causes,omitempty"`
	// Moves are those between stacks that the plan takes part in.
	Moves []StateMove `json:"moves,omitempty"`
	// Rollout and RolloutVersion are the ID and [Rollout.Version] of the checkout's last
	// rollout when planning began. They order the plan against that rollout's applies.
	Rollout        string `json:"rollout,omitempty"`
	RolloutVersion int    `json:"rollout_version,omitempty"`

	// Checks is the digest of the stored results of checks, which an apply evaluates again.
	Checks string `json:"checks,omitempty"`

	// Address has a salted digest of each setting of the backend that is not a login, and of the variables
	// that direct the stack's providers. If it is set, an apply compares it instead of Backend.
	Address map[string]string `json:"address,omitempty"`
	// Targets has a salted digest of each provider configuration's cluster, project, region or zone, where that
	// is known. A key names both, as in "helm.west cluster".
	Targets map[string]string `json:"targets,omitempty"`

	Unit *BoundUnit `json:"unit,omitempty"` // nil unless the stack is a Terragrunt unit
}

// A BoundUnit is the Terragrunt configuration that a plan was created with.
type BoundUnit struct {
	Terragrunt string            `json:"terragrunt"`        // digest of the program
	Files      map[string]string `json:"files,omitempty"`   // salted digests, by path from the root
	Unknown    []string          `json:"unknown,omitempty"` // inputs that are unknown in a preview, and so not bound

	FormerInputs []string `json:"former_inputs,omitempty"` // inputs whose former values are masked; "*" is all of them

	Volatile []string `json:"volatile,omitempty"` // inputs that differ on each evaluation, and keep the plan's value
}

// A BoundVariable is an input variable that a plan was created with.
type BoundVariable struct {
	Source VariableSource `json:"source"`
	File   string         `json:"file,omitempty"`   // that set it, relative to the stack
	Digest string         `json:"digest,omitempty"` // salted; "" for an ephemeral variable, whose value is not bound
	Hook   bool           `json:"hook,omitempty"`   // the pre-plan hook put it into the environment
}

// A VariableSource is the origin of a variable's value.
type VariableSource string

// The sources of values.
const (
	FromEnvironment VariableSource = "environment" // TF_VAR_NAME, or a prompt
	FromFile        VariableSource = "file"
	FromArgument    VariableSource = "argument" // -var
)

// A FileRead is a file, or a set of files, that a configuration reads.
type FileRead struct {
	Path    string `json:"path"`              // relative to the stack; absolute outside the repository
	Pattern string `json:"pattern,omitempty"` // a glob below Path
}

// A Provenance is a plan's origin, as asserted by the caller that requested its evaluation
// (docs/reference/decision.md#run-details). Fields are as in [PolicyInput], except RepositoryID, which
// is "" if a manual run names none.
type Provenance struct {
	Kind    RunKind      `json:"kind"` // manual or tracked; other kinds are never applied
	Source  InputSource  `json:"source"`
	Subject InputSubject `json:"subject"`
}

// A Tool identifies the exact binary that created a plan.
type Tool struct {
	Name    string `json:"name"` // tofu or terraform
	Version string `json:"version"`
	Digest  string `json:"digest"` // of the binary
}

// State identifies the state a plan was created from. An empty Lineage means there was none yet.
type State struct {
	Lineage string `json:"lineage"`
	Serial  int64  `json:"serial"`
}
