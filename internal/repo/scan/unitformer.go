package scan

import (
	"io/fs"
	"maps"
	"path"
	"slices"

	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// AnyInput takes the place of an input's name when a secret may be anywhere in a unit's state.
const AnyInput = "*"

var outputBlocks = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "output", LabelNames: []string{"name"}}}}

// A FormerTree is the repository at an earlier commit.
type FormerTree struct {
	files   fs.FS
	loader  *terragrunt.Loader
	outputs map[string]map[string]bool // see [FormerTree.declaredOutputs]
	now     *FormerTree                // the current files
}

// NewFormerTree reads units from files, for a comparison with current.
func NewFormerTree(files, current fs.FS, o terragrunt.Options) *FormerTree {
	now := &FormerTree{current, terragrunt.NewLoader(current, o), map[string]map[string]bool{}, nil}
	return &FormerTree{files, terragrunt.NewLoader(files, o), map[string]map[string]bool{}, now}
}

// A usedOutput is an output of the unit in dir. An empty name means all of them.
type usedOutput struct{ dir, name string }

func usedOutputs(u *terragrunt.Unit, refs []terragrunt.Ref) (all []usedOutput) {
	for _, ref := range refs {
		for _, d := range u.Dependencies {
			if d.Name == ref.Dependency && d.Enabled != terragrunt.No && d.SkipOutputs != terragrunt.Yes {
				all = append(all, usedOutput{d.Dir, ref.Key})
			}
		}
	}
	return all
}

// CompareInputs returns the inputs of a unit that received a possibly sensitive output in t, and no longer receive it.
// The result includes [AnyInput] if the current module may not show where that output went. edited lists the inputs
// that had a constant value in t and have a different value now.
func (t *FormerTree) CompareInputs(now *terragrunt.Unit) (inputs, edited []string) {
	was, _ := t.loader.Load(now.Dir, nil)
	if was == nil {
		return nil, nil
	}
	for name, refs := range was.Inputs {
		_, stillSet := now.Inputs[name]
		_, lost, likely := t.findLost(usedOutputs(was, refs), usedOutputs(now, now.Inputs[name]))
		if lost {
			inputs = append(inputs, name)
		}
		if value := partial.Attr(was.Evaluated.Inputs, name); len(refs) == 0 && partial.Exact(value) && !value.RawEquals(partial.Attr(now.Evaluated.Inputs, name)) {
			edited = append(edited, name)
		}
		if likely && (!stillSet || was.Source.Text != now.Source.Text || !t.hasSameModule(was)) {
			inputs = append(inputs, AnyInput)
		}
	}
	// A dependency output that the generate, extra_arguments or hook blocks no longer use counts as a lost secret if it
	// is likely to be sensitive, even if the unit now uses it elsewhere.
	for _, block := range []string{"generate", "extra_arguments", "hooks"} {
		if _, _, likely := t.findLost(usedOutputs(was, was.Blocks[block]), usedOutputs(now, now.Blocks[block])); likely {
			inputs = append(inputs, AnyInput)
		}
	}
	return append(inputs, t.compareUnnamedInputs(was, now)...), edited
}

// compareUnnamedInputs covers the inputs that a unit got without naming them, as with inputs = dependency.db.outputs.
func (t *FormerTree) compareUnnamedInputs(was, now *terragrunt.Unit) []string {
	former := usedOutputs(was, was.AnyInput)
	inputs, _, likely := t.findLost(former, usedOutputs(now, now.AnyInput))
	if likely {
		inputs = append(inputs, AnyInput)
	}
	// If the unit used to take all its inputs from a sensitive output, a newly named input may override one attribute
	// of that output, so it counts as a former secret too.
	objects := slices.DeleteFunc(former, func(output usedOutput) bool { return output.name == "" })
	if _, _, likely := t.findLost(objects, nil); likely {
		for name := range now.Inputs {
			if _, written := was.Inputs[name]; !written {
				inputs = append(inputs, name)
			}
		}
	}
	return inputs
}

// findLost reports whether a dependency output that a unit no longer uses may be sensitive, and whether that is likely.
// names are the lost sensitive outputs of a dependency whose outputs were used as a whole. An output counts as lost
// even if the unit still reads its dependency, because the unit's state may hold the value from before the secret was
// rotated.
func (t *FormerTree) findLost(former, current []usedOutput) (names []string, lost, likely bool) {
	for _, output := range former {
		declared, stillUsed := t.declaredOutputs(output.dir), slices.Contains(current, output)
		sensitive := false
		for name, marked := range declared {
			if !marked || output.name != "" && output.name != name || stillUsed && t.now.declaredOutputs(output.dir)[name] {
				continue
			}
			sensitive = true
			if output.name == "" {
				names = append(names, name)
			}
		}
		_, known := declared[output.name]
		known = known || output.name == "" && len(declared) > 0
		unsure := !stillUsed && (!known || t.receivesSecret(output.dir, map[string]bool{}))
		lost = lost || sensitive || unsure
		likely = likely || sensitive || unsure && redact.FormerOutput.IsSecret(output.name)
	}
	return names, lost, likely
}

// receivesSecret reports whether the unit in dir may get a sensitive output of a dependency, directly or through other
// units. Any of the unit's own outputs may then hold that secret.
func (t *FormerTree) receivesSecret(dir string, visited map[string]bool) bool {
	if dir == "" || visited[dir] {
		return false
	}
	visited[dir] = true
	u, _ := t.loader.Load(dir, nil)
	if u == nil {
		return false
	}
	return t.readsState(u) || slices.ContainsFunc(usedOutputs(u, u.Refs()), func(output usedOutput) bool {
		declared := t.declaredOutputs(output.dir)
		isSensitive, isKnown := declared[output.name]
		if output.name == "" {
			isSensitive = slices.Contains(slices.Collect(maps.Values(declared)), true)
			isKnown = len(declared) > 0
		}
		return isSensitive || !isKnown || t.receivesSecret(output.dir, visited)
	})
}

// readsState reports whether a unit's local modules may use terraform_remote_state, which drops the marks of outputs.
func (t *FormerTree) readsState(u *terragrunt.Unit) bool {
	return slices.ContainsFunc(u.ModuleDirs(), func(dir string) bool {
		reading, err := Reads(t.files, settings.Effective{Path: dir}, "tofu") // OpenTofu reads both .tf and .tofu files
		return err != nil || slices.ContainsFunc(reading.Reads, func(r Read) bool { return r.Kind == "terraform_remote_state" })
	})
}

// declaredOutputs reports for each output in a unit's local code whether it is sensitive.
func (t *FormerTree) declaredOutputs(dir string) map[string]bool {
	if declared, read := t.outputs[dir]; read || dir == "" {
		return declared
	}
	declared := map[string]bool{}
	t.outputs[dir] = declared
	u, _ := t.loader.Load(dir, nil)
	if u == nil || u.Source.Module == "" {
		return declared
	}
	for _, module := range sortedSet([]string{dir, u.Source.Module}) {
		for name, data := range readModule(t.files, module) {
			body, _ := tfconfig.Parse([]byte(data), name)
			if body == nil {
				continue
			}
			content, _, _ := body.PartialContent(outputBlocks)
			for _, block := range content.Blocks {
				declared[block.Labels[0]] = declared[block.Labels[0]] || isSensitiveVariable(readAttributes(block.Body, outputSchema))
			}
		}
	}
	return declared
}

// hasSameModule reports whether the files of a unit's local root module are still those of the tree.
func (t *FormerTree) hasSameModule(was *terragrunt.Unit) bool {
	return was.Source.Module == "" || maps.Equal(readModule(t.files, was.Source.Module), readModule(t.now.files, was.Source.Module))
}

// readModule returns the texts of a directory's configuration files. The tool reports unreadable ones.
func readModule(files fs.FS, dir string) map[string]string {
	texts := map[string]string{}
	entries, _ := fs.ReadDir(files, dir)
	for _, name := range tfconfig.Files(tfconfig.FileNames(entries), "tofu") { // OpenTofu reads both .tf and .tofu files
		if data, err := ReadFile(files, path.Join(dir, name)); err == nil {
			texts[name] = string(data)
		}
	}
	return texts
}
