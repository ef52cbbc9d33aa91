package stack

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// A Warning is a problem that does not stop a command (docs/concepts/stacks.md#warnings).
type Warning struct {
	Cause Cause
	Dir   string // the directory concerned; "" for the whole repository
	Text  string

	patterns []address // the possible addresses of a remote state read whose owner is unknown
}

// A Cause describes a group of warnings and how to fix them.
type Cause struct{ plural, fix string }

// EnableUnits is the advice about a Terragrunt unit that is not a stack.
const EnableUnits = "set terragrunt.enabled to true in assize.yaml to make them stacks"

// The causes of warnings.
var (
	UnknownState   = Cause{"state reads cannot be resolved", "set var_files, env or backend_config, or declare depends_on"}
	UnownedState   = Cause{"state reads match no stack", "correct the path, or set instances or stacks.include"}
	UnknownFile    = Cause{"file reads have an unknown path", "list the files under watch"}
	OutsideFile    = Cause{"paths lead outside the root", "move the files or assize.yaml"}
	UnknownModule  = Cause{"module sources are not constant", "list their directories under watch"}
	MissingModule  = Cause{"local modules are missing", "correct the source, or list the stack under stacks.exclude"}
	MissingVarFile = Cause{"var files do not exist", "create them, or correct var_files or the link"}
	InvalidVarFile = Cause{"var files do not parse", "correct them, or remove them from var_files"}
	UnusedVarFile  = Cause{"var files match no instance", "add them to instances"}
	UnusedSettings = Cause{".assize.yaml files are not in a stack", "list their directories under stacks.include"}
	CalledStack    = Cause{"directories with a backend are called as modules", "list them under stacks.include or stacks.exclude"}
	LeftOut        = Cause{"directories with a backend match modules.paths and are not stacks", "list them under stacks.include or stacks.exclude"}
	NestedRoot     = Cause{"directories have their own assize.yaml", "run the command there with -C"}
	MissingInclude = Cause{"included directories do not exist", "correct stacks.include"}
	Terragrunt     = Cause{"Terragrunt units are not enabled", EnableUnits}
	Widened        = Cause{"Terragrunt paths depend on a command, a secret or the environment, which widens the affected set", "set the variables under env"}
	RemoteUnit     = Cause{"generated units are not in the repository, so their dependencies and reads are estimated", "copy their sources into the repository"}
	Unreadable     = Cause{"directories could not be read", "correct the errors, or list them under stacks.exclude"}

	unknownDependency  = Cause{"dependencies name no stack", "correct depends_on"}
	excludedDependency = Cause{"dependencies are excluded Terragrunt units", "their dependents get the outputs of their last apply"}
	sharedState        = Cause{"states are shared by several stacks", "give each stack its own backend_config or workspace"}
	ownState           = Cause{"stacks read their own state", "check their backend_config and var_files"}
	ignoredRead        = Cause{"state reads are left out of the order", "remove them from ignore_inferred to restore it"}
	droppedEdge        = Cause{"probable dependencies would close a cycle and order nothing", "choose the order with depends_on and ignore_inferred"}
	dependencyCycle    = Cause{"dependency cycles block changes that affect several of their stacks", cycleHint}
	movedState         = Cause{"state reads use an address that was changed or deleted", "update the data sources"}
)

// groupMin is the number of warnings of one cause from which they are summarized.
const groupMin = 4

// Texts returns every warning once, sorted.
func Texts(warnings []Warning) []string {
	var texts []string
	for _, w := range warnings {
		texts = append(texts, w.Text)
	}
	return sortedTexts(texts)
}

// groupWarnings returns sorted warnings, with one summary for each frequent cause.
func groupWarnings(warnings []Warning) []string {
	byCause, dirs := map[Cause][]Warning{}, map[Cause][]string{}
	for _, w := range warnings {
		byCause[w.Cause] = append(byCause[w.Cause], w)
		if w.Dir != "" {
			dirs[w.Cause] = append(dirs[w.Cause], w.Dir)
		}
	}
	var out []string
	for cause, members := range byCause {
		texts := Texts(members)
		// One setting enables all Terragrunt units, so two such warnings are already summarized.
		isFrequent := len(texts) >= groupMin || cause == Terragrunt && len(texts) > 1
		if !isFrequent || cause == (Cause{}) {
			out = append(out, texts...)
			continue
		}
		where, limit := "", 5
		// List every directory, because each may hold infrastructure that is never planned.
		if cause == LeftOut || cause == CalledStack {
			limit = len(members)
		}
		if len(dirs[cause]) > 0 {
			where = " (in " + Abbreviate(sortedTexts(dirs[cause]), limit) + ")"
		}
		first, _, _ := strings.Cut(texts[0], "; ")
		out = append(out, fmt.Sprintf("%d %s%s; %s. First: %s", len(texts), cause.plural, where, cause.fix, first))
	}
	return sortedTexts(out)
}

// Abbreviate lists at most limit names and counts the rest.
func Abbreviate(names []string, limit int) string {
	if len(names) <= limit {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:limit], ", "), len(names)-limit)
}

// Warnings returns the grouped warnings that concern the given stacks or changed
// paths. That includes those about other stacks that may depend on them.
// changed is nil if nothing was compared.
func (g Graph) Warnings(keys []Key, changed []string) []string {
	dirs := map[string]bool{"": true}
	var states []address
	for _, k := range keys {
		dirs[k.Path] = true
		if s, ok := g.Stack(k); ok {
			states = append(states, s.stateAddresses()...)
		}
	}
	code, data := false, false
	for _, name := range changed {
		for _, dir := range ancestorsOf(name) {
			dirs[dir] = true
		}
		native := tfconfig.IsNative(name)
		code, data = code || native, data || !native
	}
	return groupWarnings(slices.DeleteFunc(slices.Clone(g.warnings), func(w Warning) bool {
		switch {
		case w.Cause == Terragrunt:
			// In a comparison, changed Terragrunt units are reported by name, so this warning is left out.
			return changed != nil || len(keys) < len(g.stacks) && !dirs[w.Dir]
		case dirs[w.Dir], w.Cause == Unreadable:
			return false
		case w.Cause == UnusedSettings:
			// An unused settings file was probably meant for the stacks below its directory.
			below := func(k Key) bool { return w.Dir == "." || strings.HasPrefix(k.Path, w.Dir+"/") }
			return !slices.ContainsFunc(keys, below) && (changed != nil || len(keys) < len(g.stacks))
		case w.Cause == LeftOut:
			// A directory that was left out may use the changed code, or read a changed state.
			return !code && len(keys) < len(g.stacks)
		case w.Cause == UnknownState:
			return len(keys) == 0 || w.patterns != nil && !anyPair(w.patterns, states, compatibleAddresses)
		case w.Cause == unknownDependency:
			// The unknown dependency may be a typo for any of the selected stacks.
			return len(keys) == 0
		case w.Cause == UnknownFile:
			return !data
		case w.Cause == UnknownModule:
			return !code && !data
		case w.Cause == OutsideFile:
			// A change to a file outside the root is never among the changed paths, so every comparison shows the
			// warning.
			return changed == nil
		}
		return true
	}))
}

// KnowsFiles reports whether every change to a file that the stack reads would affect it.
func (g Graph) KnowsFiles(s Stack) bool {
	return s.OpaqueRead == "" && !s.UnknownPaths && !slices.ContainsFunc(g.warnings, func(w Warning) bool {
		// A warning that is not about a stack is about a module, which s may call.
		_, inStack := g.byPath[w.Dir]
		return (w.Cause == UnknownFile || w.Cause == UnknownModule) && (w.Dir == s.Key.Path || !inStack)
	})
}
