package repo

import (
	"path"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

// CheckReferences returns the first error in the inputs and after settings of the selected stacks. It runs nothing.
func (r *Repository) CheckReferences(keys []stack.Key) error {
	outputs := map[string][]string{} // the names of the declared outputs, by stack directory
	for _, k := range keys {
		if refs := r.Graph.Dangling(k); len(refs) > 0 {
			return r.explainDangling(refs[0])
		}

		s, _ := r.Graph.Stack(k)
		for _, in := range s.OutputInputs {
			key, _ := r.Graph.Resolve(k, in.Stack)
			// For a unit or a destroy, only the source's state shows which outputs exist.
			if source, _ := r.Graph.Stack(key); source.Unit != "" || r.Config.Destroying {
				continue
			}
			if _, read := outputs[key.Path]; !read {
				outputs[key.Path] = rootmodule.DeclaredOutputs(filepath.Join(r.Config.Root, key.Path))
			}
			if names := outputs[key.Path]; names != nil && !slices.Contains(names, in.Output) {
				return in.Errorf(api.Invalid, "%s declares no output %q%s", key, in.Output, strict.Near(in.Output, names)).
					WithRefusal("dangling_reference").
					WithHint("declare it there, or change the input")
			}
		}
	}
	return r.Graph.CheckDeclaredCycles(keys)
}

func (r *Repository) explainDangling(ref stack.Reference) error {
	if instances := r.Graph.In(path.Clean(ref.Stack)); len(instances) > 0 {
		return problem.New(api.Invalid, "%s: %s has several instances", ref.Position, ref.Stack).
			WithRefusal("dangling_reference").
			WithHint("name one, such as %s", instances[0])
	}
	err := r.explainNoMatch(ref.Stack)
	return problem.New(api.Invalid, "%s: %w", ref.Position, err).
		WithRefusal("dangling_reference").
		WithHint("%s", problem.Hint(err))
}

// InputSource returns the settings of the stack that an input of from names, without a scan.
func (c Config) InputSource(from stack.Key, in stack.Input) (settings.Effective, error) {
	k, err := stack.ParseKey(in.Stack)
	if err != nil {
		return settings.Effective{}, err
	}
	all, _, err := c.instanceSettings(k.Path)
	if err != nil {
		return settings.Effective{}, err
	}

	var names []string
	for _, e := range all {
		names = append(names, e.Instance)
	}
	i := stack.PickInstance(from, k, names)
	if i < 0 {
		return settings.Effective{}, problem.New(api.NotFound, "%s does not name one stack%s", k, strict.Near(k.Instance, names)).WithHint("list the stacks with assize stacks")
	}
	e, _, err := c.Effective(stack.Key{Path: k.Path, Instance: names[i]})
	return e, err
}
