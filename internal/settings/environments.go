package settings

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

// The limits of the environments list.
const (
	stagesMax        = 50
	stagePatternsMax = 200
)

// A Stage is one entry of the environments list (docs/reference/configuration.md#deployment-environments).
type Stage struct {
	Layer
	Name   Text
	Stacks []string // folders or globs, each with an optional :INSTANCE
	Shared bool     // its stacks take no part in promotion

	marks []string // the parts of a stack's key that only say that it is in this environment
}

// readStages reads the environments setting if it is a list.
func (r *reader) readStages() (stages []Stage) {
	items := r.readItems("environments")
	if len(items) > stagesMax {
		r.Fault(r.Got["environments"], "environments has %d entries; the limit is %d", len(items), stagesMax)
		return nil
	}
	for i, item := range items {
		s := Stage{Name: r.textOf(item)}
		if item.Kind != strict.Text {
			keys := []string{"name", "stacks", "shared", "backend_config", "var_files", "env", "watch", "tool_options", "plan_output", "plan", "apply"}
			s = r.entryReader("environments", i, item, keys...).readStage()
		}
		isSame := func(other Stage) bool { return strings.EqualFold(other.Name.Value, s.Name.Value) }
		if wrong := WrongInstance(s.Name.Value); wrong != "" {
			r.Fault(item, "environments: entry %d: %s", i+1, strict.Cut(strings.Replace(wrong, "instance name", "name", 1)))
		} else if slices.ContainsFunc(stages, isSame) {
			r.Fault(item, "environments: duplicate name %q", s.Name.Value)
		}
		stages = append(stages, s)
	}
	for i := range stages {
		stages[i].marks = findMarks(stages[i], stages)
	}
	return stages
}

func (r *reader) readStage() Stage {
	s := Stage{Name: r.readOptional("name"), Stacks: r.readLiterals("stacks"), Shared: r.readFlag("shared", false).Value}
	if len(s.Stacks) > stagePatternsMax {
		r.Fault(r.Got["stacks"], "stacks has %d entries; the limit is %d", len(s.Stacks), stagePatternsMax)
	}
	for i, pattern := range s.Stacks {
		if wrong := wrongStagePattern(pattern); wrong != "" {
			r.Fault(r.Got["stacks"].Items[i], "stacks: entry %d: %s", i+1, wrong)
		}
	}

	s.PlanOutput = r.readWord("plan_output", "", planOutputs...)
	apply := r.childReader("apply", layerApplyKeys()...)
	s.AllowedTeams = apply.readTexts("allowed_teams", nil)
	s.Requirements = r.readRequirements(apply)
	r.shape.DropDefaults("plan", "apply")
	r.readShared(&s.Layer)
	return s
}

// stagesSchema returns the schema of the environments list.
func (r *reader) stagesSchema() map[string]any {
	entry := r.withShape("environments")
	entry.readStage()
	entry.shape.Schema["required"] = []string{"name"}
	name := map[string]any{"type": "string", "pattern": instanceName().String(), "maxLength": instanceMax}
	return map[string]any{"type": "array", "maxItems": stagesMax, "items": map[string]any{"oneOf": []any{name, entry.shape.Schema}}}
}

func wrongStagePattern(pattern string) string {
	dirs, instances, named := cutStagePattern(pattern)
	switch {
	case strings.HasPrefix(pattern, "!"):
		return fmt.Sprintf("invalid pattern %q: negation is not supported; set environment in the stack's .assize.yaml instead", strict.Cut(pattern))
	case named && (instances == "" || !doublestar.ValidatePattern(instances)):
		return fmt.Sprintf("invalid pattern %q: must be PATH, PATH:INSTANCE or :INSTANCE", strict.Cut(pattern))
	}
	return wrongGlob(dirs)
}

func cutStagePattern(pattern string) (dirs, instances string, named bool) {
	dirs, instances, named = strings.Cut(pattern, ":")
	if dirs == "" {
		dirs = "**"
	}
	return strings.TrimSuffix(dirs, "/"), instances, named
}

// selects reports whether one of the patterns matches a stack. A folder includes the stacks below it, but "." is only the root's stack.
func (s Stage) selects(k stack.Key) bool {
	return slices.ContainsFunc(s.Stacks, func(pattern string) bool {
		dirs, instances, named := cutStagePattern(pattern)
		if named && (k.Instance == "" || !doublestar.MatchUnvalidated(instances, k.Instance)) {
			return false
		}
		return doublestar.MatchUnvalidated(dirs, k.Path) || doublestar.MatchUnvalidated(dirs+"/**", k.Path)
	})
}

// EnvironmentNames returns the names of the environments list, in order.
func (r *Root) EnvironmentNames() (names []string) {
	for _, s := range r.Stages {
		names = append(names, s.Name.Value)
	}
	return names
}

// StagePosition returns an environment's position in the environments list, from 1, or 0 if it is not listed.
func (r *Root) StagePosition(name string) int {
	return slices.IndexFunc(r.Stages, func(s Stage) bool { return s.Name.Value == name }) + 1
}

// InEnvironment returns the requirements of a stack that is in a listed environment and sets none of its own.
func (r *Root) InEnvironment(name string) (e Effective, listed bool) {
	position := r.StagePosition(name)
	if position == 0 {
		return e, false
	}
	layers := []Layer{r.Layer, r.Stages[position-1].Layer}
	e.Requirements = inheritRequirements(layers)
	for _, t := range mostSpecificTeams(layers) {
		e.AllowedTeams = append(e.AllowedTeams, t.Value)
	}
	return e, true
}

// resolveEnvironment gives the stack its environment, and that environment's settings. It takes the first of: the
// instance's setting, the directory's setting, the environments setting, the instance's name, and "default".
func (r *resolver) resolveEnvironment(root *Root) {
	r.e.Environment = DefaultEnvironment
	if r.key.Instance != "" {
		r.e.Environment = r.key.Instance
		r.e.Origins["environment"] = []string{fromInstance}
	}
	for _, t := range []Text{r.layers[instanceLayer].Environment, r.layers[directoryLayer].Environment, root.environmentFor(r.key.Path, r.key.Instance)} {
		if name := r.renderText("environment", t); name != "" {
			r.setEnvironment(name, t.At)
			break
		}
	}
	if len(root.Stages) > 0 {
		r.enterStage(root)
	}
}

func (r *resolver) setEnvironment(name string, at Position) {
	r.e.Environment = name
	r.e.EnvironmentConfigured = true
	r.e.Origins["environment"] = []string{at.String()}
}

// enterStage finds the stack's entry in the environments list, or records why it has none.
func (r *resolver) enterStage(root *Root) {
	var matched []Text
	for _, s := range root.Stages {
		if !r.e.EnvironmentConfigured && s.selects(r.key) {
			matched = append(matched, s.Name)
		}
	}
	if len(matched) > 1 {
		r.e.Stage.Fault = fmt.Sprintf("the patterns of both %s and %s match it", matched[0].Value, matched[1].Value)
		return
	}
	if len(matched) == 1 {
		r.setEnvironment(matched[0].Value, matched[0].At)
	}

	position := root.StagePosition(r.e.Environment)
	switch {
	case position > 0:
		s := root.Stages[position-1]
		r.layers[environmentLayer] = s.Layer
		r.e.EnvironmentConfigured = true
		r.e.Stage = stack.Stage{Position: position, Shared: s.Shared, Component: s.nameComponent(r.key)}
	case r.e.EnvironmentConfigured:
		r.e.Stage.Fault = fmt.Sprintf("assize.yaml does not list %q%s", strict.Cut(r.e.Environment), strict.Near(r.e.Environment, root.EnvironmentNames()))
	default:
		r.e.Stage.Fault = "no entry of environments matches it"
	}
}

// CheckEnvironment returns an error if assize.yaml lists environments, and the stack is in none of them.
func CheckEnvironment(k stack.Key, s stack.Stage) error {
	if s.Fault == "" {
		return nil
	}
	return problem.New(api.Invalid, "%s has no environment: %s", k, s.Fault).
		WithHint("in assize.yaml, list it under the stacks of exactly one environment; for stacks that serve all of them, add an entry such as {name: shared, shared: true, stacks: [%q]}", k.Path)
}

// ChooseEnvironment returns the settings that give a proposed stack its environment: those of the target branch, so that
// a change cannot choose its own policies. If that branch has no environment for the stack, the change gives it one.
func ChooseEnvironment(target, proposed Effective) Effective {
	if target.Stage.Fault != "" {
		return proposed
	}
	return target
}

// wordSeparators join the words of a directory's or an instance's name.
const wordSeparators = "-_."

// findMarks returns an environment's name, and the literal parts of its patterns that not all environments have. For
// envs/prod beside envs/dev, that part is prod. Longer marks come first, so that non-prod is removed before prod.
func findMarks(own Stage, all []Stage) []string {
	marks := []string{own.Name.Value}
	var others [][]string
	for _, s := range all {
		if !s.Shared && len(s.Stacks) > 0 {
			others = append(others, s.literalParts())
		}
	}
	for _, part := range own.literalParts() {
		if slices.ContainsFunc(others, func(parts []string) bool { return !slices.Contains(parts, part) }) {
			marks = append(marks, part)
		}
	}
	slices.SortStableFunc(marks, func(a, b string) int { return len(b) - len(a) })
	return marks
}

func (s Stage) literalParts() (parts []string) {
	isSyntax := func(r rune) bool { return strings.ContainsRune(`/:*?[]{},\`, r) }
	for part := range strings.FieldsFuncSeq(strings.Join(s.Stacks, "/"), isSyntax) {
		if part = strings.Trim(part, wordSeparators); part != "" {
			parts = append(parts, part)
		}
	}
	return parts
}

// nameComponent returns a stack's key without the environment's part: envs/dev/app, envs/app-dev and envs/app:dev all give envs/app.
func (s Stage) nameComponent(k stack.Key) string {
	if s.Shared {
		return k.String()
	}
	dir := "."
	for segment := range strings.SplitSeq(k.Path, "/") {
		dir = path.Join(dir, s.removeMarks(segment))
	}
	return stack.Key{Path: dir, Instance: s.removeMarks(k.Instance)}.String()
}

// removeMarks removes the marks that are whole words of a name.
func (s Stage) removeMarks(name string) string {
	isBoundary := func(i int) bool { return i < 0 || i >= len(name) || strings.IndexByte(wordSeparators, name[i]) >= 0 }
	for _, mark := range s.marks {
		for i := 0; i < len(name); i++ {
			end := i + len(mark)
			if !strings.HasPrefix(name[i:], mark) || !isBoundary(i-1) || !isBoundary(end) {
				continue
			}
			if end < len(name) {
				name = name[:i] + name[end+1:]
			} else {
				name = name[:max(i-1, 0)]
			}
		}
	}
	return name
}
