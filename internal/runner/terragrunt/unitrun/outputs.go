package unitrun

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Output is an entry of the tool's output -json.
type Output struct {
	Sensitive bool `json:"sensitive"`
	Type      any  `json:"type"`
	Value     any  `json:"value"`

	unknown any // in a preview, marks the parts of Value that are placeholders for unknown values
	current any // in a preview, the value before the apply
}

// Outputs holds the dependency outputs that Terragrunt was given, by the upstream's directory and then by output name.
type Outputs map[string]map[string]Output

// decodeJSON decodes the first value of a text. Numbers keep their digits.
func decodeJSON(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return decoder.Decode(into)
}

// sensitiveValues returns the values of the sensitive outputs, which Terragrunt passes on in clear.
func (o Outputs) sensitiveValues() (values []any) {
	for _, outputs := range o {
		for _, output := range outputs {
			if output.Sensitive && output.unknown != true && output.Value != nil {
				values = append(values, output.Value)
			}
			if output.Sensitive && output.current != nil { // a preview may pass the current value as the placeholder
				values = append(values, output.current)
			}
		}
	}
	return values
}

// HasSensitive reports whether any output is sensitive, even an output whose value is unknown.
func (o Outputs) HasSensitive() bool {
	for _, outputs := range o {
		for _, output := range outputs {
			if output.Sensitive {
				return true
			}
		}
	}
	return false
}

// receivedOutputs returns the real outputs, as opposed to mocks, that a dependency block has certainly received.
func (u *Unit) receivedOutputs(d terragrunt.Dependency, given Outputs) map[string]Output {
	if d.Enabled == terragrunt.No || d.SkipOutputs == terragrunt.Yes {
		return nil
	}
	mayNotRead := d.Enabled == terragrunt.Maybe && !d.Optional || d.SkipOutputs == terragrunt.Maybe
	shared := slices.ContainsFunc(u.Dependencies, func(other terragrunt.Dependency) bool {
		return other.Name != "" && other.Name != d.Name && other.Dir == d.Dir
	})
	// This dependency block may not read outputs, and Terragrunt may have read the upstream's outputs for another
	// block, so they do not count for this block.
	if mayNotRead && (shared || u.readsIndirectly(d.Dir)) {
		return nil
	}
	return given[d.Dir]
}

// Used returns the known values of the dependency outputs that the unit refers to. The keys
// have the form dependency.NAME.outputs.OUTPUT.
func (u *Unit) Used(given Outputs) map[string]any {
	used := map[string]any{}
	for _, ref := range u.Refs() {
		for _, dir := range possibleDirs(u.findDependency(ref.Dependency)) {
			for name, output := range given[dir] {
				if (ref.Key == "" || ref.Key == name) && output.unknown == nil {
					used[outputReference(ref.Dependency, name)] = output.Value
				}
			}
		}
	}
	return used
}

func outputReference(dependency, output string) string {
	return "dependency." + dependency + ".outputs." + output
}

// GetsSecret reports whether an input refers to a sensitive output.
func (u *Unit) GetsSecret(input string, given Outputs) bool {
	return slices.ContainsFunc(u.InputRefs(input), func(ref terragrunt.Ref) bool { return u.isSensitive(ref, given) })
}

func (u *Unit) isSensitive(ref terragrunt.Ref, given Outputs) bool {
	for _, dir := range possibleDirs(u.findDependency(ref.Dependency)) {
		for name, output := range given[dir] {
			if output.Sensitive && (ref.Key == "" || ref.Key == name) {
				return true
			}
		}
	}
	return false
}

// CheckMocks returns an error if a value from mock_outputs may have reached the unit's
// configuration. It follows references instead of searching for values, because a function can
// disguise a value. allows reports the mocks that the settings list as deliberate constants.
func (u *Unit) CheckMocks(given Outputs, allows func(dependency, output string) bool) error {
	u, err := u.reload()
	if err != nil {
		return err
	}
	for _, ref := range u.Refs() {
		if err := u.checkReference(ref, given, allows); err != nil {
			return err
		}
	}
	return u.checkUnseen(given)
}

func (u *Unit) checkReference(ref terragrunt.Ref, given Outputs, allows func(dependency, output string) bool) error {
	for _, d := range u.inEffect(u.findDependency(ref.Dependency), given) {
		for _, dir := range possibleDirs(d) {
			upstream := u.upstreamUnits()[dir]
			if upstream == nil {
				if err := u.checkStackMocks(d, dir, ref.Key, given, allows); err != nil {
					return err
				}
				continue
			}
			upstream, err := upstream.reload() // a remote template is known only once it is generated
			if err != nil {
				return err
			}
			d = d.WithMocksOf(upstream.Unit)
		}
		outputs := u.receivedOutputs(d, given)
		for _, name := range u.mockedOutputs(d, ref.Key, outputs) {
			if !allows(d.Name, name) {
				return u.mockError(d, name, outputs)
			}
		}
	}
	return nil
}

// checkStackMocks checks a reference to the units of the stack file in dir, if there is one. Each unit may supply mocks
// with its outputs block. key names a unit or a nested stack, but the whole stack is checked, because the name of a
// unit does not tell its directory.
func (u *Unit) checkStackMocks(d terragrunt.Dependency, dir, key string, given Outputs, allows func(dependency, output string) bool) error {
	if !disk.Exists(u.absolutePath(path.Join(dir, terragrunt.StackName))) || allows(d.Name, key) {
		return nil
	}
	options := u.options
	options.Fetched = true
	loader := terragrunt.NewLoader(os.DirFS(options.Root), options)
	for _, member := range loader.StackFile(dir).Units {
		upstream, problems := loader.Load(member, nil)
		if len(problems) > 0 {
			return problems[0]
		}
		own := terragrunt.Dependency{Name: d.Name, Dir: member, Enabled: d.Enabled, SkipOutputs: d.SkipOutputs, Position: d.Position, MergeStrategy: d.MergeStrategy}
		own = own.WithMocksOf(upstream)
		if len(u.mockedOutputs(own, "", given[member])) > 0 {
			return u.mockError(own, cmp.Or(key, "*"), nil)
		}
	}
	return nil
}

// MockedInputs returns the variables, out of the given list, that a value from mock_outputs may have
// reached. confined is false if a mock may have reached any part of the unit other than its inputs.
func (u *Unit) MockedInputs(given Outputs, allows func(dependency, output string) bool, variables []string) (inputs []string, confined bool) {
	u, err := u.reload()
	if err != nil || u.checkUnseen(given) != nil {
		return nil, false
	}
	isMocked := func(ref terragrunt.Ref) bool { return u.checkReference(ref, given, allows) != nil }
	for _, refs := range u.Blocks {
		if slices.ContainsFunc(refs, isMocked) {
			return nil, false
		}
	}
	for _, name := range variables {
		if slices.ContainsFunc(u.Inputs[name], isMocked) || slices.ContainsFunc(u.AnyInput, isMocked) {
			inputs = append(inputs, name)
		}
	}
	return inputs, true
}

// mockedOutputs returns the names of the referenced outputs that may come from mock_outputs, wholly or in part. key
// names the referenced output, or is "" for all outputs. "*" in the result stands for mocks whose names are not known.
func (u *Unit) mockedOutputs(d terragrunt.Dependency, key string, outputs map[string]Output) (mocked []string) {
	if !d.HasMocks || len(outputs) > 0 && (d.MergeStrategy == "no_merge" || !u.allowsMocks(d)) {
		return nil
	}
	names := []string{key}
	if key == "" {
		names = slices.Clone(d.MockKeys)
	}
	for _, name := range names {
		output, exists := outputs[name]
		switch {
		case !d.MockKeysOpen && !slices.Contains(d.MockKeys, name):
		case !exists, d.MergeStrategy != "shallow" && u.mergesInto(d.Name, name, output):
			mocked = append(mocked, name)
		}
	}
	if key == "" && d.MockKeysOpen {
		mocked = append(mocked, "*")
	}
	return mocked
}

// allowsMocks reports whether a dependency's mock_outputs_allowed_terraform_commands may allow mock outputs for the
// current command.
func (u *Unit) allowsMocks(d terragrunt.Dependency) bool {
	return len(d.MockCommands) == 0 || len(u.commands) == 0 ||
		slices.ContainsFunc(d.MockCommands, func(command string) bool { return command == "*" || slices.Contains(u.commands, command) })
}

func (u *Unit) mockError(d terragrunt.Dependency, name string, outputs map[string]Output) error {
	_, exists := outputs[name]
	reason, next := d.Dir+" has no such output", "apply "+d.Dir+" first, or plan it in the same command"
	if slices.Contains(u.commands, "destroy") { // a destroy never uses the planned outputs of a dependency
		next = "apply " + d.Dir + " again to restore its outputs, then destroy both"
	}
	switch {
	case d.Enabled == terragrunt.No:
		reason, next = "the dependency is disabled", "enable it"
	case d.SkipOutputs == terragrunt.Yes:
		reason, next = "the dependency has skip_outputs", "remove skip_outputs"
	case d.Dir == "":
		reason, next = "config_path cannot be determined without running a command", "write config_path as a path"
	case exists:
		reason, next = "the mock is merged into the real output", "use the merge strategy shallow"
	case name == "*" && len(outputs) > 0:
		reason, next = "computed mock_outputs are merged with the real outputs", "refer to single outputs"
	case len(outputs) > 0 && !slices.Contains(u.commands, "destroy"):
		// The advice to remove the mock or the reference is not given for a destroy, because an earlier destroy may
		// have removed the output.
		reason += ", or it is null"
		next = "remove the mock and use try, or remove the reference, which counts even in an input that the module does not declare; a new output needs " + d.Dir + " in the same plan"
	case len(outputs) == 0 && u.upstreamUnits()[d.Dir] != nil && u.upstreamUnits()[d.Dir].Exclusion.Covers(false) == terragrunt.Yes:
		reason, next = d.Dir+" has no outputs and is excluded", "change the exclude block of "+d.Dir+" and apply it"
	case len(outputs) == 0 && (d.Enabled == terragrunt.Maybe || d.SkipOutputs == terragrunt.Maybe):
		reason = "its outputs were not read, or " + d.Dir + " has none"
	}
	label := d.Name[strings.LastIndex(d.Name, "#")+1:]
	return problem.New(api.Conflict, "%s: %s would come from mock_outputs, because %s", d.Position, outputReference(label, name), reason).
		WithRefusal("mock_outputs").
		WithHint("%s; if the mock is a deliberate constant, list %s.%s under terragrunt.constant_mocks in assize.yaml", next, label, name)
}
