// Package planjson parses the output of show -json in one strict pass, keeping
// numbers exact, and explains why other input is not a plan. Package plan
// interprets the result.
package planjson

// A Plan is a plan as the tools write it. Unknown keys are skipped: both tools add keys within a
// major version, and promise that ignoring them is safe.
type Plan struct {
	FormatVersion string
	ToolVersion   string
	Timestamp     string
	Errored       bool
	Complete      *bool
	Variables     map[string]struct {
		Value any `json:"value"`
	}
	Changes  []Change
	Drift    []Change
	Deferred []struct {
		Reason string `json:"reason"`
		Change Change `json:"resource_change"`
	}
	Invocations   []Invocation // Terraform 1.14 and later
	Outputs       map[string]Delta
	Checks        []Check
	Configuration struct {
		Providers map[string]Provider `json:"provider_config"`
		Root      Module              `json:"root_module"`
	}

	planned  state
	deferred []struct {
		Action concealed `json:"action_invocation"`
	}
	prior struct {
		Values state `json:"values"`
	}
}

// topLevelFields maps the relevant top-level keys to their destinations.
func (p *Plan) topLevelFields() map[string]any {
	return map[string]any{
		"format_version":              &p.FormatVersion,
		"terraform_version":           &p.ToolVersion,
		"timestamp":                   &p.Timestamp,
		"errored":                     &p.Errored,
		"complete":                    &p.Complete,
		"variables":                   &p.Variables,
		"resource_changes":            &p.Changes,
		"resource_drift":              &p.Drift,
		"deferred_changes":            &p.Deferred,
		"output_changes":              &p.Outputs,
		"checks":                      &p.Checks,
		"planned_values":              &p.planned,
		"action_invocations":          &p.Invocations,
		"deferred_action_invocations": &p.deferred,
		"prior_state":                 &p.prior,
		"configuration":               &p.Configuration,
	}
}

// A Change is one element of resource_changes.
type Change struct {
	Address         string `json:"address"`
	PreviousAddress string `json:"previous_address"`
	Deposed         string `json:"deposed"`
	ModuleAddress   string `json:"module_address"`
	Mode            string `json:"mode"`
	Type            string `json:"type"`
	Name            string `json:"name"`
	Index           any    `json:"index"`
	ProviderName    string `json:"provider_name"`
	ActionReason    string `json:"action_reason"`
	Change          Delta  `json:"change"`
}

// A Delta is the change to one resource or output value. Nothing is assumed of the values: a
// deleted object has null, an empty object or no after at all, depending on the version of the
// tool.
type Delta struct {
	Actions         []string `json:"actions"`
	Before          any      `json:"before"`
	After           any      `json:"after"`
	AfterUnknown    any      `json:"after_unknown"`
	BeforeSensitive any      `json:"before_sensitive"`
	AfterSensitive  any      `json:"after_sensitive"`
	ReplacePaths    [][]any  `json:"replace_paths"`
	Importing       any      `json:"importing"`
	BeforeIdentity  any      `json:"before_identity"`
}

// An Invocation is one element of action_invocations.
type Invocation struct {
	Address      string `json:"address"`
	Type         string `json:"type"`
	Name         string `json:"name"`
	ProviderName string `json:"provider_name"`
	Config       any    `json:"config_values"`
	Unknown      any    `json:"config_unknown"`
	Sensitive    any    `json:"config_sensitive"`
	Trigger      struct {
		Resource string `json:"triggering_resource_address"`
		Event    string `json:"action_trigger_event"`
	} `json:"lifecycle_action_trigger"`
}

// A Check is one element of checks: the status over all instances of one
// block. A block without instances yet has a status as well.
type Check struct {
	Address struct {
		Display string `json:"to_display"`
	} `json:"address"`
	Status    string `json:"status"`
	Instances []struct {
		Problems []struct {
			Message string `json:"message"`
		} `json:"problems"`
	} `json:"instances"`
}

// A Provider is one provider block. Aliases repeat the name.
type Provider struct {
	FullName string `json:"full_name"`
	Version  string `json:"version_constraint"`
}

// A Module is a module's parsed configuration before expansion, so it has no instances.
type Module struct {
	Variables map[string]Variable `json:"variables"`
	Outputs   map[string]Output   `json:"outputs"`
	Calls     map[string]Call     `json:"module_calls"`
	Resources []Resource          `json:"resources"`
}

// A Resource is one resource or data block.
type Resource struct {
	Address     string `json:"address"`     // relative to its module, without an instance key
	Expressions span   `json:"expressions"` // JSON text, since it is rarely needed
	ForEach     any    `json:"for_each_expression"`

	Provisioners []struct{} `json:"provisioners"`
}

// A Variable is one variable block.
type Variable struct {
	Default   any  `json:"default"`
	Sensitive bool `json:"sensitive"`
	Ephemeral bool `json:"ephemeral"`
}

// An Output is one output block.
type Output struct {
	Expression any  `json:"expression"`
	Sensitive  bool `json:"sensitive"`
	Ephemeral  bool `json:"ephemeral"`
}

// A Call is one module block.
type Call struct {
	Source    string         `json:"source"`
	Version   string         `json:"version_constraint"`
	Arguments map[string]any `json:"expressions"`
	ForEach   any            `json:"for_each_expression"`
	Module    Module         `json:"module"`
}

// A state is planned_values, or the values of prior_state. No rule reads it: a forgotten object
// still appears in planned_values, stripped of its values. It does mark more secrets than the
// changes, however.
type state struct {
	Outputs map[string]typed `json:"outputs"`
	Root    stateModule      `json:"root_module"`
}

type stateModule struct {
	Resources []concealed   `json:"resources"`
	Children  []stateModule `json:"child_modules"`
}

// The type concealed stands for a resource or action that is scanned for secrets and then discarded.
type concealed struct{}

// A typed holds an output's type, as the plan's JSON writes types, and the text of its value. The text is nil if the
// value is partly unknown.
type typed struct {
	Type             any
	value, sensitive span
}

// OutputType returns the type that a root output will have, else the one that it had before the plan;
// nil if unknown. Both tools write a type as a string, such as "number", or as a list, such as ["set",
// "string"].
func (p *Plan) OutputType(name string) any {
	if t := p.planned.Outputs[name].Type; t != nil {
		return t
	}
	return p.prior.Values.Outputs[name].Type
}

// Untouched returns the state's root outputs that the plan does not mention. A targeted plan omits
// those unrelated to its targets.
func (p *Plan) Untouched() (map[string]Delta, error) {
	all := map[string]Delta{}
	for name, o := range p.prior.Values.Outputs {
		if _, listed := p.Outputs[name]; listed || len(o.value) == 0 {
			continue
		}
		v, err := Parse(string(o.value))
		if err != nil {
			return nil, err
		}
		sensitive := string(o.sensitive) == "true"
		all[name] = Delta{Actions: []string{"no-op"}, Before: v, After: v, AfterUnknown: false, BeforeSensitive: sensitive, AfterSensitive: sensitive}
	}
	return all, nil
}
