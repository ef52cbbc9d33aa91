package terragrunt

import (
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// fileUses records how an evaluation has used files.
type fileUses struct {
	configs []string // evaluated as configurations
	decoded []string // read by read_tfvars_file
	opened  []string // read by any other function
}

// recordOpened is [evaluation.recordRead] for a file whose content a function turns into a value.
func (c *config) recordOpened(text string, at hcl.Range) (name string, ok bool) {
	name, ok = c.recordRead(path.Dir(c.path), text, at, "the path of a file")
	if ok {
		c.uses.opened = append(c.uses.opened, c.realPath(name))
	}
	return name, ok
}

var readsInputs = lazy.Regexp(`\.\s*(inputs|variables)\b|\[\s*"(inputs|variables)"\s*\]`)

// SelectValueFiles returns those of the named files whose values reach only the variables of the same names in the unit's
// module: var files, and configurations as far as their inputs go. Neither a hook nor another block can use the values.
func (l *Loader) SelectValueFiles(dir string, env map[string]string, names []string) []string {
	e := l.evaluateUnit(dir, env)
	if e == nil || e.unit.Generated != nil || e.unit.Incomplete != "" || len(e.problems) > 0 {
		return nil
	}
	commands := e.joinCommands()
	passesInputs := !strings.Contains(commands, "TF_VAR_")
	passesDecoded := true
	for _, name := range e.uses.configs {
		text, err := l.readFile(name)
		passesInputs = passesInputs && err == nil && !readsInputs().MatchString(text)
		passesDecoded = passesDecoded && strings.Count(text, "read_tfvars_file") == countDecodedInputs(name, text)
	}

	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		matches := func(glob string) bool { return doublestar.MatchUnvalidated(glob, name) }
		switch {
		case slices.Contains(e.uses.opened, name), slices.Contains(e.unit.Evaluated.BackendArgs, name), slices.ContainsFunc(e.unit.Globs, matches):
			return true
		case strings.Contains(commands, path.Base(name)):
			return true
		case slices.Contains(e.uses.decoded, name):
			return !passesInputs || !passesDecoded
		case slices.Contains(e.uses.configs, name):
			return !passesInputs
		}
		isAutomatic := path.Dir(name) == dir && tfconfig.IsAutoVarFile(path.Base(name))
		return !isAutomatic && !slices.Contains(e.unit.Evaluated.VarFiles, name)
	})
}

// joinCommands returns the words of the unit's hooks and run_cmd calls, with the text of their scripts.
func (e *evaluation) joinCommands() string {
	var texts []string
	for _, command := range e.unit.Evaluated.Commands {
		texts = append(texts, command.Words...)
		for _, script := range command.Scripts {
			text, _ := e.readFile(script) // a program that cannot be read as text names nothing
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, "\n")
}

// countDecodedInputs counts the calls of the form jsondecode(read_tfvars_file(...)) that a configuration passes
// whole as its inputs, alone or merged.
func countDecodedInputs(name, text string) (n int) {
	parsed, _ := tfconfig.Parse([]byte(text), name)
	body, isNative := parsed.(*hclsyntax.Body)
	if !isNative {
		return 0
	}
	onlyArgument := func(e hclsyntax.Expression, function string) hclsyntax.Expression {
		if call, isCall := e.(*hclsyntax.FunctionCallExpr); isCall && call.Name == function && len(call.Args) == 1 {
			return call.Args[0]
		}
		return nil
	}
	for _, part := range tfconfig.ListMerged(body.Attributes["inputs"]) {
		if onlyArgument(onlyArgument(part, "jsondecode"), "read_tfvars_file") != nil {
			n++
		}
	}
	return n
}
