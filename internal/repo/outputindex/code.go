package outputindex

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/stack"
)

// A reference is an output of another stack. Names alone cannot identify one, because stacks share them.
type reference struct {
	owners []stack.Key // the stacks that may have the output; nil if that is not a known stack of the repository
	name   string      // may be [secret.AnyOutput]
}

// A code is a stack's root module, with the outputs of other stacks that reach it without terraform_remote_state.
type code struct {
	directory
	dirs     []string               // where the module's files are
	received map[string][]reference // by variable
	anywhere []reference            // the outputs that Terragrunt writes into files or options
}

// selectVariables returns the variables that receive an output for which test is true.
func (c code) selectVariables(test func(reference) bool) (names []string) {
	for name, references := range c.received {
		if slices.ContainsFunc(references, test) {
			names = append(names, name)
		}
	}
	return names
}

func (x *Index) readCode(s stack.Stack) code {
	if s.Unit != "" {
		return x.readUnit(s.Key.Path)
	}
	c := code{directory: x.readDirectory(s.Key.Path), dirs: []string{filepath.Join(x.root, s.Key.Path)}, received: map[string][]reference{}}
	for _, in := range s.OutputInputs {
		r := reference{name: in.Output}
		if owner, found := x.graph.Resolve(s.Key, in.Stack); found {
			r.owners = []stack.Key{owner}
		}
		c.received[in.Variable] = []reference{r}
	}
	return c
}

// locateReads returns the stacks whose states the terraform_remote_state blocks of each name read. It has nil for a name
// if one of those blocks may read any other state.
func (x *Index) locateReads(s stack.Stack, dirs []string) map[string][]stack.Key {
	owners := map[string][]stack.Key{}
	dependencies := x.graph.Dependencies(s.Key)
	var unknown []string
	for _, read := range s.NamedReads {
		found := slices.DeleteFunc(slices.Clone(dependencies), func(k stack.Key) bool {
			upstream, _ := x.graph.Stack(k)
			return !stack.LikelyReads(read.Patterns, upstream.States())
		})
		if len(found) == 0 {
			unknown = append(unknown, read.Name)
		}
		owners[read.Name] = append(owners[read.Name], found...)
	}
	if len(x.version) > 0 { // the graph locates the blocks as they are now
		present := rootmodule.Version{}.Source(dirs).DescribeReads()
		for name, former := range x.version.Source(dirs).DescribeReads() {
			if !slices.Equal(former, present[name]) {
				unknown = append(unknown, name)
			}
		}
	}
	for _, name := range unknown {
		delete(owners, name)
	}
	return owners
}

func (x *Index) readUnit(dir string) code {
	u, _ := x.units.Load(dir, nil)
	if u == nil {
		return code{anywhere: []reference{{name: secret.AnyOutput}}}
	}
	var c code
	for _, module := range u.ModuleDirs() {
		found := x.readDirectory(module)
		c.dirs = append(c.dirs, filepath.Join(x.root, module))
		c.names = append(c.names, found.names...)
		c.declared = c.declared.With(found.declared)
	}
	c.anywhere = x.resolve(u, slices.Concat(u.Blocks["generate"], u.Blocks["extra_arguments"]))
	if u.Incomplete != "" {
		c.anywhere = append(c.anywhere, reference{name: secret.AnyOutput})
	}

	generatesOutput := func(f terragrunt.GeneratedFile) bool { return strings.Contains(f.Contents, `output "`) }
	if u.Source.Module == "" || slices.ContainsFunc(u.Evaluated.Generate, generatesOutput) {
		c.names = nil
		c.anywhere = append(c.anywhere, x.resolve(u, u.Refs())...)
		return c
	}
	c.received = map[string][]reference{}
	for name := range x.version.Source(c.dirs).Variables {
		c.received[name] = x.resolve(u, u.InputRefs(name))
	}
	return c
}

// resolve returns the outputs behind a unit's references to its dependency blocks.
func (x *Index) resolve(u *terragrunt.Unit, refs []terragrunt.Ref) (all []reference) {
	for _, ref := range refs {
		r := reference{name: nameOutput(ref)}
		for _, d := range u.Dependencies {
			if d.Name == ref.Dependency && d.Dir != "" {
				r.owners = append(r.owners, x.graph.In(d.Dir)...)
			}
		}
		all = append(all, r)
	}
	return all
}

// ReceivedByUnit returns the outputs that a unit's inputs pass to the variables of its module.
func ReceivedByUnit(u *terragrunt.Unit, variables []string) rootmodule.Received {
	received := rootmodule.Received{}
	for _, name := range variables {
		for _, ref := range u.InputRefs(name) {
			received[name] = append(received[name], nameOutput(ref))
		}
	}
	return received
}

func nameOutput(ref terragrunt.Ref) string { return cmp.Or(ref.Key, secret.AnyOutput) }
