package spec

import (
	"path"
	"path/filepath"
	"strings"
	"time"

	"cuelang.org/go/cue"

	"github.com/assize-iac/assize/internal/spec/schema"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// emitOutputs emits the outputs declared as $output: name: value. An output that refers to a sensitive
// value is marked sensitive, as the tool requires.
func (c *compiler) emitOutputs() error {
	v := c.value.LookupPath(cue.MakePath(cue.Str("$output")))
	if !v.Exists() {
		return nil
	}
	if all := choose(v); all.isStruct() && (all.has("partial") || all.isUnknown()) {
		return c.src.valueError(v, "the names of the outputs cannot depend on values known only after apply").WithHint("write: $output: NAME: VALUE")
	}
	it, err := v.Fields()
	if v.Err() != nil {
		return c.src.convertError(v.Err())
	}
	if err != nil || v.IncompleteKind() != cue.StructKind {
		return c.src.valueError(v, "must be a struct of named outputs").WithHint("write: $output: NAME: VALUE")
	}
	c.out.Outputs = map[string]map[string]any{}
	for it.Next() {
		name := it.Selector().Unquoted()
		if !outputName().MatchString(name) {
			return c.src.valueError(it.Value(), "invalid output name").
				WithHint("use letters, digits, _ and -, starting with a letter or _")
		}
		c.emitting = outputPrefix + name
		e, err := c.compileArgument(it.Value())
		if err != nil {
			c.refuse(err)
			continue
		}
		body := map[string]any{"value": e.toJSON()}
		if c.isSecret(it.Value(), map[string]bool{}) {
			body["sensitive"] = true
		}
		c.out.Outputs[name] = body
		c.counts.Outputs++
	}
	return nil
}

// outputPrefix begins the address of an output.
const outputPrefix = "output."

// outputName matches a valid output name.
var outputName = lazy.Regexp(`^[\pL_][\pL\pM\pN_-]*$`)

// compileSettings reads $settings, which accepts only state and refresh. By default, the state is a file
// next to the specification.
func (c *compiler) compileSettings(s *Specification) error {
	c.setTerraformBlock("backend", map[string]any{"local": rebaseLocalBackend(map[string]any{})})
	v := c.value.LookupPath(cue.MakePath(cue.Str("$settings")))
	if !v.Exists() {
		return nil
	}
	it, err := v.Fields()
	if err != nil {
		return c.src.convertError(err)
	}
	for it.Next() {
		switch name := it.Selector().Unquoted(); name {
		case "state":
			if err := c.emitBackend(it.Value()); err != nil {
				return err
			}
		case "refresh":
			if err := c.compileRefresh(it.Value(), s); err != nil {
				return err
			}
		default:
			wrong := invalidError("$settings.%s is not a setting (the block takes state and refresh)", name)
			if best := closestName(name, []string{"state", "refresh"}); best != "" {
				return wrong.WithHint("did you mean %s?", best)
			}
			return wrong.WithHint("a specification cannot select policies; use --policy or assize.yaml")
		}
	}
	return nil
}

// compileRefresh reads $settings.refresh: whether a plan refreshes the state, or how long it may skip that
// after a refresh found no changes.
func (c *compiler) compileRefresh(v cue.Value, s *Specification) error {
	if always, err := v.Bool(); err == nil {
		s.Refresh.Never = !always
		return nil
	}
	text, err := v.String()
	age, wrong := time.ParseDuration(text)
	if err != nil || wrong != nil || age <= 0 {
		return c.src.valueError(v, "invalid value %v: must be true, false or a positive duration", v).
			WithHint(`for example, $settings: refresh: "1h" skips refreshing for an hour; it applies to all resources`)
	}
	s.Refresh.Age = age
	return nil
}

func (c *compiler) setTerraformBlock(name string, value any) {
	if c.out.Terraform == nil {
		c.out.Terraform = map[string]any{}
	}
	c.out.Terraform[name] = value
}

// emitBackend emits the backend's name and settings. File paths are relative to the specification.
func (c *compiler) emitBackend(v cue.Value) error {
	names := fieldNames(v)
	if len(names) != 1 {
		return c.src.valueError(v, "must configure exactly one backend, got %d", len(names)).
			WithHint(`write: $settings: state: s3: {bucket: "...", key: "...", region: "..."}`)
	}
	e, err := c.compileArgument(choose(v).LookupPath(cue.MakePath(cue.Str(names[0]))))
	if err != nil {
		return err
	}
	if strings.Contains(e.toHCL(), "${") {
		return c.src.valueError(v, "the backend configuration cannot depend on values known only after apply").
			WithHint("use values that do not refer to resources or OpenTofu functions")
	}
	settings, ok := e.toJSON().(map[string]any)
	if !ok {
		return c.src.valueError(v, "invalid backend configuration: must be a struct")
	}
	if names[0] == "local" {
		rebaseLocalBackend(settings)
	}
	if names[0] == "cloud" { // cloud is a sibling of the backend block, not a backend type
		delete(c.out.Terraform, "backend")
		c.setTerraformBlock("cloud", settings)
		return nil
	}
	c.setTerraformBlock("backend", map[string]any{names[0]: settings})
	return nil
}

// rebaseLocalBackend places the local backend's files, including each workspace's, next to the specification,
// because its private directory may be removed at any time. The tool treats an empty setting as
// unset.
func rebaseLocalBackend(settings map[string]any) map[string]any {
	for name, usual := range map[string]string{"path": "terraform.tfstate", "workspace_dir": "terraform.tfstate.d"} {
		file, ok := settings[name].(string)
		if file == "" && (ok || settings[name] == nil) {
			file, ok = usual, true
		}
		if ok && !filepath.IsAbs(file) {
			settings[name] = path.Join(schema.Root, file)
		}
	}
	return settings
}

// sourcePositions returns the source location of each item and of the state settings, keyed by the tool's
// address.
func (c *compiler) sourcePositions() map[string]Position {
	all := map[string]Position{}
	for at, i := range c.items {
		file, line := c.src.firstPosition(i.value)
		all[at] = Position{Path: i.path, File: file, Line: line}
	}
	if v := c.value.LookupPath(cue.MakePath(cue.Str("$settings"), cue.Str("state"))); v.Exists() {
		file, line := c.src.firstPosition(v)
		all["terraform.backend"] = Position{Path: "$settings.state", File: file, Line: line}
	}
	return all
}
