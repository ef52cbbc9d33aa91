// Package unitrun runs the real Terragrunt for one unit (docs/reference/terragrunt.md).
//
// Terragrunt is given this program as its tool, through a link called the shim. Each call of the tool
// pauses Terragrunt and hands the call's directory, arguments and environment to the caller, who runs
// the tool itself. Nothing that Terragrunt retries, ignores or reports can therefore change a result.
package unitrun

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A Unit is the parsed configuration of a Terragrunt unit, with the details that only running the unit needs.
type Unit struct {
	*terragrunt.Unit

	root    string // the repository's absolute root, with its links resolved
	options terragrunt.Options
	bodies  []*hclsyntax.Body // the included files and then the unit's own file; nil for JSON syntax

	commands []string         // the tool's commands for which the latest run evaluates the configuration
	standIn  string           // the command that replaced plan in the latest run, or ""; see [Unit.chooseStandIn]
	upstream map[string]*Unit // see [Unit.upstreamUnits]
}

// Load reads the unit in dir, which is relative to o.Root.
func Load(dir string, o terragrunt.Options) (*Unit, error) {
	files := os.DirFS(o.Root)
	scanned, err := terragrunt.Load(files, dir, o)
	if err != nil {
		return nil, err
	}
	u := &Unit{Unit: scanned, root: disk.RealPath(o.Root), options: o}
	config := u.Config
	if u.Generated != nil && u.Generated.Template != "" {
		config = u.Generated.Template + "/" + terragrunt.ConfigName
	}
	for _, name := range append(slices.Clone(u.Includes), config) {
		u.bodies = append(u.bodies, parseBody(files, name))
	}
	if u.Generated != nil && u.Generated.Autoinclude != nil {
		u.bodies = append(u.bodies, parseBlock(files, *u.Generated.Autoinclude))
	}
	return u, nil
}

// parseBlock returns the body of the block that starts at a position, or nil.
func parseBlock(files fs.FS, at hcl.Range) (body *hclsyntax.Body) {
	if file := parseBody(files, at.Filename); file != nil {
		if block := file.InnermostBlockAtPos(at.Start); block != nil {
			body, _ = block.Body.(*hclsyntax.Body)
		}
	}
	return body
}

// VolatileParts returns the inputs and generated files that differ on each evaluation of the
// unit. Call it after Terragrunt has generated the unit.
func (u *Unit) VolatileParts() terragrunt.Volatile {
	loaded, err := u.reload()
	if err != nil { // Reporting no volatile parts is safe: the apply then refuses every difference from the plan.
		return terragrunt.Volatile{}
	}
	return loaded.Volatile
}

func parseBody(files fs.FS, name string) *hclsyntax.Body {
	text, err := fs.ReadFile(files, name)
	if err != nil {
		return nil
	}
	body, diags := tfconfig.ParseUnbounded(text, name)
	if diags.HasErrors() || tfconfig.IsJSON(name) {
		return nil
	}
	return body.(*hclsyntax.Body)
}

// absolutePath returns the absolute form of a path in the repository.
func (u *Unit) absolutePath(name string) string {
	return filepath.Join(u.root, filepath.FromSlash(name))
}

func (u *Unit) findBlocks(kind string) (found []*hclsyntax.Block) {
	for _, body := range u.bodies {
		if body == nil {
			continue
		}
		for _, block := range body.Blocks {
			if block.Type == kind {
				found = append(found, block)
			}
		}
	}
	return found
}

func (u *Unit) findDependency(name string) terragrunt.Dependency {
	for _, d := range u.Dependencies {
		if d.Name == name {
			return d
		}
	}
	return terragrunt.Dependency{Name: name, HasMocks: true, MockKeysOpen: true}
}

// Upstreams returns the sorted directories of the units whose outputs Terragrunt may read.
func (u *Unit) Upstreams() (dirs []string) {
	for _, d := range u.Dependencies {
		if d.Name != "" && d.Enabled != terragrunt.No && d.SkipOutputs != terragrunt.Yes {
			dirs = append(dirs, possibleDirs(d)...)
		}
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// mockValues returns every literal value that mock_outputs gives an output, as decoded JSON. complete is
// false if there is no such value, or if the output may have a further mock that cannot be evaluated.
func (u *Unit) mockValues(dependency, output string) (values []any, complete bool) {
	complete = !slices.Contains(u.bodies, nil)
	for _, block := range u.findBlocks("dependency") {
		mocks := block.Body.Attributes["mock_outputs"]
		if mocks == nil || !slices.Equal(block.Labels, []string{dependency}) {
			continue
		}
		items, ok := objectItems(mocks.Expr)
		complete = complete && ok
		if item := items[output]; item != nil {
			value, ok := literalValue(item)
			complete = complete && ok
			values = append(values, value)
		}
	}
	return values, complete && len(values) > 0
}

// objectItems returns the items of an object constructor whose keys are all literal.
func objectItems(e hclsyntax.Expression) (map[string]hclsyntax.Expression, bool) {
	object, ok := e.(*hclsyntax.ObjectConsExpr)
	if !ok {
		return nil, false
	}
	items := map[string]hclsyntax.Expression{}
	for _, item := range object.Items {
		key, diags := item.KeyExpr.Value(nil)
		if diags.HasErrors() || key.Type() != cty.String || key.IsNull() || !key.IsKnown() {
			return nil, false
		}
		items[key.AsString()] = item.ValueExpr
	}
	return items, true
}

func literalValue(e hclsyntax.Expression) (decoded any, ok bool) {
	value, diags := e.Value(nil)
	if diags.HasErrors() {
		return nil, false
	}
	text, err := ctyjson.SimpleJSONValue{Value: value}.MarshalJSON()
	if err != nil {
		return nil, false
	}
	err = decodeJSON(text, &decoded)
	return decoded, err == nil
}

// HasHooks reports whether the unit may have a hook.
func (u *Unit) HasHooks() bool {
	hasHook := func(terraform *hclsyntax.Block) bool {
		return slices.ContainsFunc(terraform.Body.Blocks, func(b *hclsyntax.Block) bool { return b.Type == "before_hook" || b.Type == "after_hook" })
	}
	return slices.Contains(u.bodies, nil) || slices.ContainsFunc(u.findBlocks("terraform"), hasHook)
}

// HasHookFor reports whether a before or after hook may run for a command. Call it after Terragrunt has generated the unit.
func (u *Unit) HasHookFor(command string) (bool, error) {
	u, err := u.reload()
	return err == nil && u.MayHaveHookFor(command), err
}
