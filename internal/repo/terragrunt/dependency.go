package terragrunt

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// dependencyBlocks returns the dependency blocks of all of the config's layers.
func (c *config) dependencyBlocks() (all []block) {
	for _, layer := range c.mergedLayers() {
		all = append(all, layer.listBlocks("dependency")...)
	}
	return all
}

// visibleDependencies returns the blocks that the config's expressions can refer to.
func (c *config) visibleDependencies() []block {
	return append(c.dependencyBlocks(), c.owner.dependencyBlocks()...)
}

// dependencyLabels returns the names of the config's dependency blocks after merging.
func (c *config) dependencyLabels() (labels []string) {
	for _, b := range c.dependencyBlocks() {
		labels = append(labels, b.name())
	}
	return sortedSet(labels)
}

// dependencyName returns the [Dependency.Name] that a label means in this config.
func (c *config) dependencyName(label string) string {
	isMerged := slices.ContainsFunc(c.owner.mergedLayers(), func(layer *include) bool { return layer.config == c })
	for _, holder := range []*config{c, c.owner} {
		if holder.path != c.unit.Config && (holder == c.owner || !isMerged) && slices.Contains(holder.dependencyLabels(), label) {
			return holder.path + "#" + label
		}
	}
	return label
}

// describeDependencies lists the unit's own dependencies, then those of the configs that
// it reads or includes without merging: Terragrunt fetches their outputs too.
func (c *config) describeDependencies() {
	holders := []*config{c}
	for _, name := range slices.Sorted(maps.Keys(c.configs)) {
		holders = append(holders, c.configs[name])
		c.unit.Evaluated.Configs = append(c.unit.Evaluated.Configs, c.realPath(name))
	}
	for _, holder := range slices.Clone(holders) {
		for _, in := range holder.includes {
			if in.strategy == "no_merge" && holder.exposesInclude(in.label) {
				holders = append(holders, in.config)
			}
		}
	}
	for _, holder := range holders {
		for _, label := range holder.dependencyLabels() {
			c.unit.Dependencies = append(c.unit.Dependencies, holder.describeDependency(label))
		}
	}
	c.describeOverridden()
	for _, layer := range c.mergedLayers() {
		at := layer.file.rangeOf("dependencies", "paths")
		for _, item := range partial.Elements(attributeOf(layer.evalSection("dependencies"), "paths")) {
			d := Dependency{Enabled: Yes, SkipOutputs: Yes, At: at, Position: formatPosition(at)}
			if item.Maybe || layer.maybe {
				d.Enabled = Maybe
			}
			c.locateUpstream(&d, item.Value, at)
			c.unit.Dependencies = append(c.unit.Dependencies, d)
		}
	}
}

// describeOverridden lists the paths of the included dependency blocks that a shallow merge has
// replaced. Terragrunt reads none of their outputs, but keeps them in its graph.
func (c *config) describeOverridden() {
	for _, layer := range c.mergedLayers()[1:] {
		for label := range objectMembers(layer.file.sections["dependency"]) {
			block := attributeOf(layer.evalSection("dependency"), label)
			target := attributeOf(block, "config_path")
			text, known := partial.Text(target)
			if _, inside := c.resolvePath(c.dir(), text); !known || !inside || layer.maybe || layer.strategy == "deep" || truthOf(attributeOf(block, "enabled"), Yes) == No {
				continue
			}
			at := layer.file.rangeOf("dependency", label, "config_path")
			// Enabled is Maybe because the overridden dependency's directory need not exist.
			d := Dependency{Enabled: Maybe, SkipOutputs: Yes, At: at, Position: formatPosition(at)}
			c.locateUpstream(&d, target, at)
			if !slices.ContainsFunc(c.unit.Dependencies, func(other Dependency) bool { return other.Dir == d.Dir }) {
				c.unit.Dependencies = append(c.unit.Dependencies, d)
			}
		}
	}
}

func (c *config) exposesInclude(label string) bool {
	return truthOf(attributeOf(attributeOf(c.evalSection("include"), label), "expose"), No) != No
}

func (c *config) describeDependency(label string) Dependency {
	var layers []*include
	replaced, unlisted := false, false
	for _, layer := range c.mergedLayers() {
		blocks := layer.listBlocks("dependency")
		if i := slices.IndexFunc(blocks, func(b block) bool { return b.name() == label }); i >= 0 && (!replaced || layer.strategy == "deep") {
			unlisted = unlisted || blocks[i].unknownKeys
			layers, replaced = append(layers, layer), replaced || !layer.maybe
		}
	}
	get := func(name string) cty.Value {
		v, _ := strongestMember(layers, "dependency", label, name)
		return v
	}
	at := layers[0].file.rangeOf("dependency", labelOf(label), "config_path")
	d := Dependency{Name: c.dependencyName(label), Enabled: truthOf(get("enabled"), Yes), SkipOutputs: truthOf(get("skip_outputs"), No), At: at, Position: formatPosition(at)}
	d.MergeStrategy = mergeStrategies[0]
	if unlisted && d.Enabled == Yes {
		d.Enabled = Maybe
	}
	if (!replaced || c.guessed) && d.Enabled == Yes {
		d.Enabled, d.Optional = Maybe, true
	}
	for _, layer := range layers { // a deep merge combines the mocks
		block := attributeOf(layer.evalSection("dependency"), label)
		d.addMocks(attributeOf(block, "mock_outputs"))
		d.addMergeStrategy(block)
		if commands := attributeOf(block, "mock_outputs_allowed_terraform_commands"); !partial.Exact(commands) || layer.maybe && len(listStrings(commands)) == 0 {
			d.MockCommands = append(d.MockCommands, "*")
		} else {
			d.MockCommands = append(d.MockCommands, listStrings(commands)...)
		}
	}
	// The included file with the highest precedence may not be included at all, so another file's list of commands for
	// mock outputs may apply. Allow mocks for all commands.
	if len(layers) > 1 && layers[0].maybe {
		d.MockCommands = nil
	}
	target := get("config_path")
	if paths := slices.DeleteFunc(slices.Clone(partial.Choices(target)), cty.Value.IsNull); len(paths) > 0 { // null stands for a file that is not included
		target = partial.OneOf(paths...)
	}
	c.locateUpstream(&d, target, at)
	return d
}

// mergeStrategies lists Terragrunt's strategies for merging mock outputs with real ones, ordered from the one that uses
// the least of the mocks to the one that uses the most.
var mergeStrategies = []string{"no_merge", "shallow", "deep_map_only", ""}

// addMergeStrategy keeps the most permissive mock merge strategy of the merged dependency blocks, because a deep merge
// ignores the unit's own strategy in favour of the included file's strategy.
func (d *Dependency) addMergeStrategy(block cty.Value) {
	value := attributeOf(block, "mock_outputs_merge_strategy_with_state")
	strategy, _ := partial.Text(value)
	if value.IsNull() {
		strategy = map[Truth]string{No: "no_merge", Yes: "shallow"}[truthOf(attributeOf(block, "mock_outputs_merge_with_state"), No)]
	}
	d.MergeStrategy = widerStrategy(d.MergeStrategy, strategy)
}

func widerStrategy(a, b string) string {
	if slices.Index(mergeStrategies, b) > slices.Index(mergeStrategies, a) {
		return b
	}
	return a
}

// describeOwnMocks reads the outputs blocks of the unit and of all files that it may merge.
func (c *config) describeOwnMocks() {
	mocks := Mocks{MergeStrategy: mergeStrategies[0]}
	noteStrategy := func(block cty.Value) {
		if value := attributeOf(attributeOf(block, "mock_strategy"), "merge_with_state"); !value.IsNull() {
			strategy, _ := partial.Text(value)
			mocks.MergeStrategy = widerStrategy(mocks.MergeStrategy, strategy)
		}
	}
	for _, layer := range c.mergedLayers() {
		block := layer.evalSection("outputs")
		noteStrategy(block)
		for _, output := range partial.Elements(attributeOf(block, "output")) {
			if name, _ := partial.Text(output.Key); !attributeOf(output.Value, "mock_value").IsNull() {
				mocks.Keys = append(mocks.Keys, name)
				noteStrategy(output.Value)
			}
		}
	}
	if mocks.Keys = sortedSet(mocks.Keys); len(mocks.Keys) > 0 {
		c.unit.OwnMocks = mocks
	}
}

// WithMocksOf returns a dependency block as if it declared its upstream's own mocks too, for every command.
func (d Dependency) WithMocksOf(upstream *Unit) Dependency {
	if mocks := upstream.OwnMocks; len(mocks.Keys) > 0 {
		d.HasMocks, d.MockCommands = true, nil
		d.MockKeys = sortedSet(slices.Concat(d.MockKeys, mocks.Keys))
		d.MergeStrategy = widerStrategy(d.MergeStrategy, mocks.MergeStrategy)
	}
	return d
}

func (d *Dependency) addMocks(mocks cty.Value) {
	d.HasMocks = d.HasMocks || !mocks.IsNull()
	for _, item := range partial.Elements(mocks) {
		if key, known := partial.Text(item.Key); known {
			d.MockKeys = append(d.MockKeys, key)
		} else {
			d.MockKeysOpen = true
		}
	}
	d.MockKeys = sortedSet(d.MockKeys)
}

// DependencyPath is the [Unknown.Subject] of a config_path.
const DependencyPath = "the path of a dependency"

// locateUpstream evaluates a config_path, which names a directory or the file in it.
func (c *config) locateUpstream(d *Dependency, target cty.Value, at hcl.Range) {
	note := func(u Unknown) {
		if d.Enabled != No {
			c.addUnknown(u)
		}
	}
	options := partial.Strings(target)
	for _, text := range options {
		if strings.HasSuffix(text, ".hcl") || strings.HasSuffix(text, ".hcl.json") {
			text, _ = path.Split(text)
		}
		dir, inside := c.resolvePath(c.dir(), text)
		switch {
		case text == "":
		case inside && len(options) == 1:
			d.Dir = dir
		case inside:
			d.Candidates = append(d.Candidates, dir)
		case !hasHole(text):
			note(Unknown{Position: formatPosition(at), Subject: DependencyPath, Outside: true})
		case c.globPattern(c.dir(), text) != "":
			d.Patterns = append(d.Patterns, c.globPattern(c.dir(), text))
			note(Unknown{Position: formatPosition(at), Subject: DependencyPath, Glob: c.globPattern(c.dir(), text)})
		}
	}
	if len(d.Candidates) > 0 && len(d.Patterns) == 0 {
		note(Unknown{Position: formatPosition(at), Subject: DependencyPath})
	}
}

// truthOf evaluates a condition that may be unset.
func truthOf(v cty.Value, unset Truth) Truth {
	var results []Truth
	for _, choice := range partial.Choices(v) {
		value, known := partial.Truth(choice)
		switch {
		case choice.IsNull():
			results = append(results, unset)
		case !known:
			return Maybe
		case value:
			results = append(results, Yes)
		default:
			results = append(results, No)
		}
	}
	if len(slices.Compact(results)) > 1 {
		return Maybe
	}
	return results[0]
}
