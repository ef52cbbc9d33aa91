package approvalrule

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

const valuesMax = 100 // the most edited values of one resource

// Inputs are the sources of a stack's values other than its configuration. The paths start at the repository's root.
type Inputs struct {
	VarFiles     []string `json:"var_files,omitempty"`
	BackendFiles []string `json:"backend_files,omitempty"`
	Variables    []string `json:"variables,omitempty"` // the variables that get the outputs of other stacks
	Generated    bool     `json:"generated,omitempty"` // Terragrunt supplies the configuration

	// Changed lists the changed files that the stack, a hook or one of its checks reads, and its changed local modules.
	// It is empty if they are unknown.
	Changed []string `json:"changed,omitempty"`
	// ValueFiles are those of a unit's changed files whose values reach only the variables of its module.
	ValueFiles []string `json:"value_files,omitempty"`
	// Local means that the plan was made in a checkout, whose providers say nothing about those of a server.
	Local bool `json:"-"`
}

// InputsOf returns the inputs that a stack's settings declare. The caller sets those that a scan finds.
func InputsOf(e settings.Effective) (in Inputs) {
	for _, name := range e.VarFiles {
		in.VarFiles = append(in.VarFiles, path.Join(e.Path, name))
	}
	for _, entry := range e.BackendConfig {
		if !strings.Contains(entry, "=") {
			in.BackendFiles = append(in.BackendFiles, path.Clean(entry))
		}
	}
	for _, input := range e.Inputs {
		in.Variables = append(in.Variables, input.Variable)
	}
	return in
}

// An Outline holds what rules need to know about one plan. It has no values, and its JSON is stored.
type Outline struct {
	Obstacle string           `json:"obstacle,omitempty"` // why no rule approves the plan
	Changes  []ResourceChange `json:"changes,omitempty"`
	Causes   Causes           `json:"causes,omitzero"`

	Files      []string `json:"files,omitempty"`       // the edited files that the plan was made from
	HiddenEdit string   `json:"hidden_edit,omitempty"` // names an edit whose effect the plan does not show
	HiddenRead string   `json:"hidden_read,omitempty"` // names code that the plan hides, and that reads the outputs of other stacks

	Outputs  []OutputChange `json:"outputs,omitempty"`
	Modules  ModuleFacts    `json:"modules,omitzero"`
	UnitEdit string         `json:"unit_edit,omitempty"` // an edited file with values for a Terragrunt unit
	// Unverified says why the package of an updated provider cannot be trusted.
	Unverified string `json:"unverified,omitempty"`
}

// A ResourceChange is the change of one managed resource.
type ResourceChange struct {
	Address string      `json:"address"`
	Type    string      `json:"type"`
	Action  plan.Action `json:"action"`
	Values  []Value     `json:"values,omitempty"`
}

// A Value is an attribute that a plan edits. It is the stored form of a [compare.AttributeEdit].
type Value struct {
	Path      string `json:"path"`
	Unknown   bool   `json:"unknown,omitempty"`
	Sensitive bool   `json:"sensitive,omitempty"`
	Step      Step   `json:"step,omitempty"` // set if the value is a version
}

// NoPlan is the reason why no rule can approve a stack whose stored plan has expired. It is used in an [Outline].
const NoPlan = "the plan is no longer stored"

// Untraced is the value of Outline.HiddenRead when the plan has no [plan.HiddenCode], so that it is unknown whether
// code that the plan does not show reads other stacks' outputs.
const Untraced = "code that could not be traced"

// Size counts the outline's changes and values.
func (o *Outline) Size() (n int) {
	n = len(o.Outputs)
	for _, c := range o.Changes {
		n += 1 + len(c.Values)
	}
	return n
}

// Describe returns the outline of a stack's plan, which was made with the edits in code.
func Describe(p *plan.Plan, key string, in Inputs, code Code) Outline {
	return DescribeWithBase(p, nil, key, in, code)
}

// DescribeWithBase is [Describe] with the base branch's plan of the stack, which has the old versions of its modules. base may be nil.
func DescribeWithBase(p, base *plan.Plan, key string, in Inputs, code Code) Outline {
	dir, _, _ := strings.Cut(key, ":")
	var o Outline
	if o.Obstacle = findPlanObstacle(p); o.Obstacle != "" {
		return o
	}
	configuration := p.Configuration()
	for i := range p.Changes {
		c := &p.Changes[i]
		address := p.RedactAddress(c.Address)
		if obstacle := findChangeObstacle(p, configuration, c); obstacle != "" {
			return Outline{Obstacle: address + " " + obstacle}
		}
		if c.Mode != "managed" || c.Action == plan.NoOp {
			continue
		}
		change := ResourceChange{Address: address, Type: c.Type, Action: c.Action, Values: listValues(p, c)}
		if len(change.Values) > valuesMax || len(o.Changes) == settings.RuleChangesMax {
			return Outline{Obstacle: "the plan has too many changes"}
		}
		o.Changes = append(o.Changes, change)
	}

	o.Causes = describeCauses(p)
	o.describeEdits(p, base, path.Clean(dir), in, code)
	return o
}

// describeEdits adds what the edits in code mean for the plan of the stack in dir.
func (o *Outline) describeEdits(p, base *plan.Plan, dir string, in Inputs, code Code) {
	var unitObstacle string
	if in.Generated {
		o.Files = listUnitFiles(dir, in, code.Files)
		o.UnitEdit, unitObstacle = checkUnitFiles(o.Files, in, code)
	} else {
		o.Files = listOwnFiles(p, dir, in, code.Files)
	}
	// The stack may read another stack's file through a link.
	own := slices.DeleteFunc(slices.Clone(code.Edits), func(e Edit) bool { return !slices.Contains(o.Files, e.File) && !callsRemote(p, e.Block) })
	modules := compareModules(p, base, own)
	o.Modules = modules.ModuleFacts
	o.Outputs = listOutputChanges(p, in, slices.Concat(code.Edits, modules.edits))
	if !in.Local {
		updates := slices.DeleteFunc(slices.Clone(code.Providers), func(u ProviderUpdate) bool { return !slices.Contains(o.Files, u.File) })
		o.Unverified = findUnverified(p.Supplement.Installed, updates)
	}

	o.HiddenEdit, o.HiddenRead = findHidden(p.Supplement.Hidden, in, code)
	o.HiddenEdit = cmp.Or(unitObstacle, o.HiddenEdit, modules.hiddenEdit, findReadMarkdown(in, code))
}

func findPlanObstacle(p *plan.Plan) string {
	f := p.Flags
	isPartial := len(f.Targets)+len(f.Exclude)+len(p.Deferred) > 0 || (p.Complete != nil && !*p.Complete)
	switch {
	case isPartial || f.RefreshOnly:
		return "the plan leaves out changes"
	case f.Destroy || len(f.Replace) > 0:
		return "the plan has a destroy or replacement that was requested with an option"
	case len(f.Moves) > 0:
		return "objects move between stacks"
	case len(p.Invocations) > 0:
		return "the plan invokes " + p.RedactAddress(p.Invocations[0].Address)
	}
	for _, o := range p.Outputs {
		if o.Action == plan.Create || o.Action == plan.Delete {
			return "the output " + p.Redact(o.Name) + " is added or removed"
		}
	}
	return ""
}

func findChangeObstacle(p *plan.Plan, configuration plan.Configuration, c *plan.Change) string {
	switch {
	case c.Importing != nil:
		return "is imported"
	case c.PreviousAddress != "" && c.PreviousAddress != c.Address:
		return "is moved"
	case c.Has("forget"):
		return "is removed from the state"
	case c.Deposed != "":
		return "has a deposed object"
	}
	runsProvisioner := (c.Has("create") || c.Has("delete")) && configuration.HasProvisioners(c)
	for _, call := range p.Modules {
		if runsProvisioner && strings.HasPrefix(c.BlockAddress(), call.Address+".") && !isPinned(call) {
			return "runs a provisioner, and " + call.Address + " has no exact version"
		}
	}
	return ""
}

var exactVersion = lazy.Regexp(`^=?\s*v?\d+\.\d+\.\d+[\w.+-]*$`)

// isPinned reports whether a module's code changes only with an edit of the repository.
func isPinned(call plan.ModuleCall) bool {
	return tfconfig.IsLocalSource(call.Source) || gitRef().MatchString(call.Source) || exactVersion().MatchString(call.Version)
}

func listValues(p *plan.Plan, c *plan.Change) (values []Value) {
	if c.Action == plan.Delete {
		return nil
	}
	for _, e := range compare.ListEdits(p, c) {
		values = append(values, Value{Path: e.Path.String(), Unknown: e.Unknown, Sensitive: e.Sensitive, Step: measureValueStep(e)})
	}
	return values
}

// listOwnFiles returns the files that are part of the stack's local modules, that give values to its variables, or
// that lock its providers.
func listOwnFiles(p *plan.Plan, dir string, in Inputs, files []string) []string {
	dirs := map[string]string{"": path.Clean(dir)} // the directory of each local module, by module address
	for _, call := range p.Modules {               // p.Modules lists a parent module before the modules that it calls
		parent := call.Address[:max(strings.LastIndex(call.Address, ".module."), 0)]
		if from, isLocal := dirs[parent]; isLocal && tfconfig.IsLocalSource(call.Source) {
			dirs[call.Address] = path.Join(from, call.Source)
		}
	}
	modules := slices.Collect(maps.Values(dirs))
	return slices.DeleteFunc(slices.Clone(files), func(name string) bool {
		if tfconfig.IsNative(name) {
			return !slices.Contains(modules, path.Dir(name))
		}
		isAutomatic := path.Dir(name) == dirs[""] && (tfconfig.IsAutoVarFile(path.Base(name)) || isLockFile(name))
		return !isAutomatic && (path.Ext(name) != ".tfvars" || !slices.Contains(in.VarFiles, name))
	})
}
