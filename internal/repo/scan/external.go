package scan

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/stack"
)

// External describes the inputs that a plan gets from outside the repository's settings:
// from the command line, the shell or a server (docs/concepts/scan.md#variables).
type External struct {
	Variables []string // the names of the variables that are set
	VarFiles  []string // relative to each stack, or absolute
	Files     []string // files that options other than -var-file name; relative to each stack, or absolute
	Unknown   bool     // the inputs are not fully known, so any variable may be set
	Defaults  bool     // any variable that the repository leaves at its default may be set

	// Env holds, by stack key, the environment variables that a server sets and that can be part of a state's address.
	Env map[string]map[string]string
	// Inputs has, by stack key, the server's input variables. They are used only to evaluate a state's address.
	Inputs map[string]map[string]Input

	options []option // the options of the command line
}

// An Input is the value that a server gives to an input variable.
type Input struct {
	Text string
	HCL  bool
	Env  bool // from TF_VAR_name, which ranks below the repository's values
}

// AddEnvironment adds the inputs of an environment variable. root is the absolute path
// of the scanned tree.
func (x *External) AddEnvironment(root, name, value string) {
	if variable, ok := strings.CutPrefix(name, "TF_VAR_"); ok {
		x.Variables = append(x.Variables, variable)
	} else if slices.Contains([]string{argsVariable, argsVariable + "_init", argsVariable + "_plan"}, name) {
		for _, o := range parseOptions(&value) {
			x.addOption(root, o)
		}
	}
}

// AddOptions adds the inputs of tool options in the form -name=value.
func (x *External) AddOptions(root string, options []string) {
	for _, text := range options {
		name, value, _ := strings.Cut(strings.TrimLeft(text, "-"), "=")
		x.addOption(root, option{name, value})
		x.options = append(x.options, option{name, value})
	}
}

func (x *External) addOption(root string, o option) {
	switch {
	case o.name == "var":
		name, _, _ := strings.Cut(o.value, "=")
		x.Variables = append(x.Variables, name)
	case o.name == "var-file":
		x.VarFiles = append(x.VarFiles, virtualPath(root, o.value))
	case o.namesFile():
		x.Files = append(x.Files, virtualPath(root, o.value))
	}
}

// virtualPath rewrites an absolute path in root to the one that the scan knows it by.
func virtualPath(root, name string) string {
	if !filepath.IsAbs(name) || root == "" {
		return name
	}
	if dir, err := filepath.EvalSymlinks(filepath.Dir(name)); err == nil {
		name = filepath.Join(dir, filepath.Base(name))
	}
	if rel, err := filepath.Rel(root, name); err == nil && filepath.IsLocal(rel) {
		return path.Join(virtualRoot, filepath.ToSlash(rel))
	}
	return name
}

func (x External) isEmpty() bool {
	return !x.Unknown && !x.Defaults && len(x.Variables)+len(x.VarFiles) == 0
}

// withoutDefaults returns a copy of the assignment in which the variables' defaults are unknown, if external inputs may
// replace them.
func (x External) withoutDefaults(given *assignment) *assignment {
	open := *given
	open.noDefaults = open.noDefaults || x.Defaults
	return &open
}

// readsWithExternalValues returns the reads of other states in sc whose address becomes uncertain if external inputs
// replace the repository's variable values. It leaves out the reads that are already in uncertain.
func (s *scanner) readsWithExternalValues(sc scope, uncertain []stack.PartialRead) []stack.PartialRead {
	given := sc.run.variable
	sc.run.variable = func(name string, declaration map[string]hcl.Expression) cty.Value {
		if s.setExternally(sc.run.files, name) {
			return cty.DynamicVal
		}
		return given(name, declaration)
	}
	var other stack.Stack
	sc.addReads(&other, &stackBuild{})
	return slices.DeleteFunc(other.PartialReads, func(r stack.PartialRead) bool {
		return slices.ContainsFunc(uncertain, func(u stack.PartialRead) bool { return u.Block == r.Block })
	})
}

// setExternally reports whether an external input may set a variable of the stack that
// files belongs to.
func (s *scanner) setExternally(files *fileAccess, variable string) bool {
	x := s.External
	return x.Unknown || slices.Contains(x.Variables, variable) || slices.ContainsFunc(x.VarFiles, func(file string) bool {
		name, _ := files.inTree(file)
		return !files.isFile(file) || s.varFile(name).wrong != "" || s.varFile(name).values[variable] != nil
	})
}

// withServerInputs returns the scope in which a stack's backend is evaluated.
func (s *scanner) withServerInputs(own scope, st stack.Stack, given *assignment) scope {
	served := *given
	if served.server = s.External.Inputs[st.Key.String()]; len(served.server) == 0 {
		return own
	}
	return s.evaluateStack(own.d, st.Tool, own.run.workspace, &served)
}
