package terragrunt

import (
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// An Exclusion is the exclude block of a unit, or its skip attribute.
type Exclusion struct {
	If           Truth    // the condition; No if the unit has neither an exclude block nor skip
	Actions      []string // such as plan, apply, all or all_except_output
	Dependencies Truth    // exclude_dependencies
	NoRun        Truth    // no_run, with which Terragrunt also skips a single unit
	Position     string
}

// Covers reports whether the exclusion applies to a destroy or, if destroy is false, to a plan or an apply.
func (x Exclusion) Covers(destroy bool) Truth {
	if slices.ContainsFunc(x.Actions, func(action string) bool { return hasHole(action) || coversAction(action, destroy) }) {
		return x.If
	}
	return No
}

// Names reports whether the exclusion may list a command of the tool.
func (x Exclusion) Names(command string) bool {
	return slices.ContainsFunc(x.Actions, func(action string) bool { return hasHole(action) || strings.EqualFold(action, command) })
}

func coversAction(action string, destroy bool) bool {
	switch {
	case action == "all", action == "all_except_output":
		return true
	case destroy:
		return strings.EqualFold(action, "destroy")
	}
	return strings.EqualFold(action, "plan") || strings.EqualFold(action, "apply")
}

// DirectUpstreams returns the directories of the unit's edges in terragrunt run --all.
func (u *Unit) DirectUpstreams() (dirs []string) {
	for _, d := range u.Dependencies {
		if d.Dir != "" && d.Enabled != No && !strings.Contains(d.Name, "#") {
			dirs = append(dirs, d.Dir)
		}
	}
	return sortedSet(dirs)
}

func (c *config) describeExclusion() {
	protected, _ := c.mergedMember("prevent_destroy")
	c.unit.PreventDestroy = truthOf(protected, No)
	if skip := c.evalSection("skip"); !skip.IsNull() {
		c.unit.Exclusion = Exclusion{If: truthOf(skip, No), Actions: []string{"all"}, Position: formatPosition(c.file.rangeOf("skip"))}
	}
	block, at := c.mergedMember("exclude")
	if block.IsNull() {
		return
	}
	actions := attributeOf(block, "actions")
	if actions.RawEquals(cty.EmptyTupleVal) { // with an empty list, a deep merge keeps the included file's actions
		deep := slices.DeleteFunc(c.mergedLayers(), func(layer *include) bool { return layer.strategy != "deep" })
		actions, _ = strongestMember(deep, "exclude", "actions")
	}
	exclusion := Exclusion{If: truthOf(attributeOf(block, "if"), No), Actions: listStrings(actions), Position: formatPosition(at),
		Dependencies: truthOf(attributeOf(block, "exclude_dependencies"), No)}
	noRun, _ := c.mergedMember("exclude", "no_run")
	exclusion.NoRun = truthOf(noRun, No)
	if exclusion.If == Yes && !partial.Exact(actions) {
		exclusion.If = Maybe
	}
	c.unit.Exclusion = exclusion
}

// FeatureVariable sets feature flags, as NAME=VALUE pairs with commas between them.
const FeatureVariable = "TG_FEATURE"

// featureValue returns the value of a flag: its default, unless the environment overrides it.
func (c *config) featureValue(name string) cty.Value {
	preset, _ := c.mergedMember("feature", name, "default")
	flags, known := partial.Text(c.getEnv(FeatureVariable, cty.StringVal("")))
	if older, set := partial.Text(c.getEnv("TERRAGRUNT_FEATURE", cty.StringVal(""))); known && set && flags == "" {
		flags = older
	}
	for pair := range strings.SplitSeq(flags, ",") {
		if key, value, _ := strings.Cut(pair, "="); known && strings.TrimSpace(key) == name {
			return featureValue(strings.TrimSpace(value), preset)
		}
	}
	switch {
	case preset.IsNull():
		return unknown
	case !known:
		return partial.OneOf(preset, unknown)
	}
	return preset
}

// featureValue converts the text of a flag to the type of its default.
func featureValue(text string, preset cty.Value) cty.Value {
	switch {
	case preset.Type() == cty.String:
		return cty.StringVal(text)
	case preset.Type() == cty.Bool && (text == "true" || text == "false"):
		return cty.BoolVal(text == "true")
	}
	return unknown
}
