package setup

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// An Environment is a proposed entry of the environments list.
type Environment struct {
	Name     string
	Patterns []string    // empty if they are to be derived from Stacks
	Stacks   []stack.Key // the stacks that it must have
	Shared   bool
}

// DeclareEnvironments returns the environments setting as YAML. It returns "" if that setting would give a stack another
// environment than the proposed one, or would rename the environment of a stack, which rules may select.
func DeclareEnvironments(cfg repo.Config, stacks []stack.Stack, environments []Environment) string {
	text := "environments:\n"
	wanted := map[stack.Key]string{}
	for _, e := range environments {
		for _, k := range e.Stacks {
			wanted[k] = e.Name
		}
		text += e.format(stacks)
	}

	listed, err := settings.ParseRoot(repo.ConfigName, []byte(text))
	if err != nil {
		return ""
	}
	root := *cfg.Settings
	root.Stages = listed.Stages
	cfg.Settings = &root
	for _, s := range stacks {
		now, _ := cfg.Declared(s.Key) // after an error, it has no stage
		isRenamed := s.Environment != settings.DefaultEnvironment && s.Environment != now.Environment
		if now.Stage.Position == 0 || now.Environment != wanted[s.Key] || isRenamed {
			return ""
		}
	}
	return text
}

var bareYAMLWord = lazy.Regexp(`^[a-z][a-z0-9/_-]{3,}$|^dev$|^qa$`)

// quoteWord returns a YAML string. It leaves out the quotes where they are plainly not needed.
func quoteWord(text string) string {
	if bareYAMLWord().MatchString(text) && !slices.Contains([]string{"true", "false", "null"}, text) {
		return text
	}
	return strconv.Quote(text)
}

func (e Environment) format(all []stack.Stack) string {
	text := fmt.Sprintf("  - name: %s\n", quoteWord(e.Name))
	patterns := slices.Clone(e.Patterns)
	if len(patterns) == 0 {
		patterns = e.findFolders(all)
	}
	for i, pattern := range patterns {
		patterns[i] = quoteWord(pattern)
	}
	if len(patterns) > 0 {
		text += "    stacks: [" + strings.Join(patterns, ", ") + "]\n"
	}
	if e.Shared {
		text += "    shared: true\n"
	}
	return text
}

// findFolders returns the highest folders that have only stacks of the environment. An instance with the environment's name needs none.
func (e Environment) findFolders(all []stack.Stack) (patterns []string) {
	own := map[stack.Key]bool{}
	for _, k := range e.Stacks {
		own[k] = true
	}
	mixed := map[string]bool{".": true}
	for _, s := range all {
		for dir := s.Key.Path; !own[s.Key] && !mixed[dir]; dir = path.Dir(dir) {
			mixed[dir] = true
		}
	}

	for _, k := range e.Stacks {
		dir := k.Path
		for !mixed[path.Dir(dir)] {
			dir = path.Dir(dir)
		}
		switch {
		case k.Instance == e.Name:
		case mixed[dir] && k.Instance != "":
			patterns = append(patterns, settings.QuoteGlob(dir)+":"+k.Instance)
		default:
			patterns = append(patterns, settings.QuoteGlob(dir))
		}
	}
	patterns = slices.Compact(slices.Sorted(slices.Values(patterns)))
	// In a layout such as app/dev and db/dev, one glob also covers the components that are added later.
	if len(patterns) > 1 && !slices.ContainsFunc(patterns, func(p string) bool { return path.Base(p) != e.Name }) {
		return []string{"**/" + e.Name}
	}
	return patterns
}

// guessEnvironment returns the usual name of an environment that is a stack's instance, one of its folders, or else a word
// in those, as in prod-eu. It returns "" if there is none.
func guessEnvironment(k stack.Key) string {
	names := append([]string{k.Instance}, strings.Split(k.Path, "/")...)
	words := strings.FieldsFunc(strings.NewReplacer("non-prod", "", "pre-prod", "preprod").Replace(k.String()), unicode.IsPunct)
	for _, name := range slices.Concat(names, words) {
		if statemove.RankEnvironment(name) > 0 {
			return name
		}
	}
	return ""
}

// proposeEnvironments returns the environments setting for the usual names among the stacks' instances and folders, or "".
func (d *draft) proposeEnvironments(cfg repo.Config, g stack.Graph) string {
	byName := map[string][]stack.Key{}
	for _, s := range d.result.Stacks {
		name := guessEnvironment(s.Key)
		byName[name] = append(byName[name], s.Key)
	}
	shared := Environment{Name: "shared", Stacks: byName[""], Shared: true}
	delete(byName, "")
	if len(byName) < 2 {
		return ""
	}

	var environments []Environment
	byRank := func(a, b string) int {
		return cmp.Or(statemove.RankEnvironment(a)-statemove.RankEnvironment(b), strings.Compare(a, b))
	}
	for _, name := range slices.SortedFunc(maps.Keys(byName), byRank) {
		// A sandbox is for experiments, so no release may wait for it.
		environments = append(environments, Environment{Name: name, Stacks: byName[name], Shared: name == "sandbox"})
	}
	switch {
	case len(shared.Stacks) == 0:
	case len(g.Dependencies(shared.Stacks...)) > 0: // a pipeline applies the environments in order
		environments = append(environments, shared)
	default:
		environments = slices.Insert(environments, 0, shared)
	}
	return DeclareEnvironments(cfg, d.result.Stacks, environments)
}

// renderEnvironments returns the section of assize.yaml with the proposed environments. Beside settings that were converted
// from another tool it is only a comment, because the team's stacks have had no such order.
func (d *draft) renderEnvironments() string {
	const about = "A change is applied to these environments in order. Each can set env, var_files and apply for its stacks."
	switch {
	case d.environments == "":
		return ""
	case len(d.converted) > 0:
		return "\n" + wrapComment(about) + "# " + strings.ReplaceAll(strings.TrimSpace(d.environments), "\n", "\n# ") + "\n"
	}
	return "\n" + wrapComment(about) + d.environments
}
