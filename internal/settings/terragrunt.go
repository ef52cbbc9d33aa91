package settings

import (
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/strict"
)

// Terragrunt is the section terragrunt of assize.yaml (docs/reference/terragrunt.md).
type Terragrunt struct {
	Enabled       Positioned[bool]
	Version       Text // the exact Terragrunt version; "" accepts the installed version
	ConstantMocks []ConstantMocks
}

// ConstantMocks names mock outputs that are deliberate constants, and so may be applied.
type ConstantMocks struct {
	Stacks  []string // globs of unit directories; empty means all
	Outputs []string // each entry has the form DEPENDENCY.OUTPUT or DEPENDENCY.*
	At      Position
}

// UnitSettings are the Terragrunt settings of one stack. They matter only if it is a unit.
type UnitSettings struct {
	Enabled       bool
	Version       string
	ConstantMocks []string // the mock outputs that may be applied: DEPENDENCY.OUTPUT or DEPENDENCY.*
}

// AllowsMock reports whether the mock of an output may be applied. dependency may have
// the form FILE#LABEL.
func (s UnitSettings) AllowsMock(dependency, output string) bool {
	label := dependency[strings.LastIndex(dependency, "#")+1:]
	return slices.Contains(s.ConstantMocks, label+".*") || slices.Contains(s.ConstantMocks, label+"."+output)
}

var (
	exactVersion = lazy.Regexp(`^v?\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$`)
	mockName     = lazy.Regexp(`^[^.*\s]+\.(\*|[^.*\s]+)$`)
)

func (r *reader) readTerragrunt() Terragrunt {
	t := r.childReader("terragrunt", "enabled", "version", "constant_mocks")
	out := Terragrunt{Enabled: t.readFlag("enabled", false), Version: t.readOptional("version")}
	if text := out.Version.Value; text != "" && !exactVersion().MatchString(text) {
		t.Fault(t.Got["version"], "invalid version %q: must be an exact version, such as 1.0.6", strict.Cut(text))
	} else if strings.HasPrefix(strings.TrimPrefix(text, "v"), "0.") {
		t.Fault(t.Got["version"], "invalid version %q: must be 1.0.0 or later", strict.Cut(text))
	}
	out.Version.Value = strings.TrimPrefix(out.Version.Value, "v")
	for i, item := range t.readItems("constant_mocks") {
		out.ConstantMocks = append(out.ConstantMocks, t.entryReader("constant_mocks", i, item, "stacks", "outputs").constantMocks(item))
	}
	if t.shape != nil {
		e := t.withShape("terragrunt.constant_mocks")
		e.constantMocks(strict.Node{})
		e.shape.Schema["required"] = []string{"outputs"}
		t.shape.Set("constant_mocks", map[string]any{"type": "array", "items": e.shape.Schema})
	}
	_, decided := t.Got["enabled"]
	if !decided && len(t.Got) > 0 {
		t.Fault(t.Start, "enabled is required; set it to true to make Terragrunt units stacks")
	}
	return out
}

func (r *reader) constantMocks(item strict.Node) ConstantMocks {
	mocks := ConstantMocks{Stacks: r.readGlobs("stacks"), Outputs: r.readLiterals("outputs"), At: r.positionOf(item)}
	if len(mocks.Outputs) == 0 {
		r.Fault(item, "outputs is required")
	}
	for i, name := range mocks.Outputs {
		if name != "" && !mockName().MatchString(name) {
			r.Fault(r.Got["outputs"].Items[i], "invalid output %q: must be DEPENDENCY.OUTPUT or DEPENDENCY.*", strict.Cut(name))
		}
	}
	return mocks
}

func (r *resolver) resolveTerragrunt(t Terragrunt) {
	if !t.Enabled.Value {
		return
	}
	r.e.Terragrunt = UnitSettings{Enabled: true, Version: r.mostSpecific("terragrunt.version", t.Version)}
	for _, mocks := range t.ConstantMocks {
		binds := func(glob string) bool { return doublestar.MatchUnvalidated(glob, r.key.Path) }
		if len(mocks.Stacks) > 0 && !slices.ContainsFunc(mocks.Stacks, binds) {
			continue
		}
		for _, name := range mocks.Outputs {
			r.recordOrigin("terragrunt.constant_mocks", mocks.At)
			r.e.Terragrunt.ConstantMocks = append(r.e.Terragrunt.ConstantMocks, name)
		}
	}
}
