package outputindex

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/stack"
)

// A code is a stack's root module, with the outputs of other stacks that reach it without terraform_remote_state.
type code struct {
	directory
	dirs     []string // where the module's files are
	received rootmodule.Received
	anywhere []string // the outputs that Terragrunt writes into files or options
}

func (c code) listReceived() []string {
	return slices.Concat(append(slices.Collect(maps.Values(c.received)), c.anywhere)...)
}

func (x *Index) readCode(s stack.Stack) code {
	if s.Unit != "" {
		return x.readUnit(s.Key.Path)
	}
	return code{directory: x.readDirectory(s.Key.Path), dirs: []string{filepath.Join(x.root, s.Key.Path)}, received: ReceivedInputs(s.OutputInputs)}
}

// ReceivedInputs returns the outputs that the entries of an inputs setting pass.
func ReceivedInputs(inputs []stack.Input) rootmodule.Received {
	received := rootmodule.Received{}
	for _, in := range inputs {
		received[in.Variable] = []string{in.Output}
	}
	return received
}

func (x *Index) readUnit(dir string) code {
	u, _ := x.units.Load(dir, nil)
	if u == nil {
		return code{anywhere: []string{secret.AnyOutput}}
	}
	var c code
	for _, module := range u.ModuleDirs() {
		found := x.readDirectory(module)
		c.dirs = append(c.dirs, filepath.Join(x.root, module))
		c.names = append(c.names, found.names...)
		c.declared = c.declared.With(found.declared)
	}
	c.anywhere = listKeys(slices.Concat(u.Blocks["generate"], u.Blocks["extra_arguments"]))
	if u.Incomplete != "" {
		c.anywhere = append(c.anywhere, secret.AnyOutput)
	}

	generatesOutput := func(f terragrunt.GeneratedFile) bool { return strings.Contains(f.Contents, `output "`) }
	if u.Source.Module == "" || slices.ContainsFunc(u.Evaluated.Generate, generatesOutput) {
		c.names = nil
		c.anywhere = append(c.anywhere, listKeys(u.Refs())...)
		return c
	}
	c.received = ReceivedByUnit(u, slices.Collect(maps.Keys(x.version.Source(c.dirs).Variables)))
	return c
}

// ReceivedByUnit returns the outputs that a unit's inputs pass to the variables of its module.
func ReceivedByUnit(u *terragrunt.Unit, variables []string) rootmodule.Received {
	received := rootmodule.Received{}
	for _, name := range variables {
		if refs := u.InputRefs(name); len(refs) > 0 {
			received[name] = listKeys(refs)
		}
	}
	return received
}

func listKeys(refs []terragrunt.Ref) (names []string) {
	for _, ref := range refs {
		if ref.Key == "" {
			names = append(names, secret.AnyOutput)
		} else {
			names = append(names, ref.Key)
		}
	}
	return names
}
