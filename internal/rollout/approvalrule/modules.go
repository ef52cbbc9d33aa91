package approvalrule

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// This file handles updates of remote modules (docs/reference/approval-rules.md#modules). The difference between a
// module's two versions counts as a list of edits, which are checked like those of the pull request's own files.

// A ModuleUpdate is another version or Git ref in a call whose origin stays the same.
type ModuleUpdate struct {
	Source string `json:"source"` // without its query
	Step   Step   `json:"step,omitempty"`
}

// describeUpdate returns the update that an edit makes, or nil.
func describeUpdate(e tfconfig.Edit) *ModuleUpdate {
	if e.Kind != "module" || e.Whole || (e.Argument != "source" && e.Argument != "version") {
		return nil
	}
	before, after := e.Before, e.After
	if e.Argument == "source" {
		before, after = findRef(before), findRef(after)
	}
	source, _, _ := strings.Cut(e.Source, "?")
	if before == "" || after == "" { // the version is computed or missing
		return &ModuleUpdate{Source: source, Step: OtherStep}
	}
	return &ModuleUpdate{Source: source, Step: measureStep(before, after)}
}

func findRef(source string) string {
	_, ref, _ := strings.Cut(gitRef().FindString(source), "=")
	return ref
}

// ModuleFacts say what the updates of modules mean for one plan. Their JSON is stored.
type ModuleFacts struct {
	// Hidden names, for each updated module by source, code of its new version whose effects no plan shows.
	Hidden map[string]string `json:"hidden,omitempty"`
	// Uncompared names an updated call while the base's plan, which has the old version, is unknown.
	Uncompared string `json:"uncompared,omitempty"`
	// Providers are those of which the base's plan has run another version.
	Providers []ProviderUpdate `json:"providers,omitempty"`
}

// A moduleComparison is the result of [compareModules].
type moduleComparison struct {
	ModuleFacts
	edits      []Edit // inside the updated modules; File has the module's address
	hiddenEdit string // names a difference whose effect no plan shows
}

// compareModules compares the versions of updated modules in a plan and in the base's plan, which may be nil.
// own are the edits of the stack's files.
func compareModules(p, base *plan.Plan, own []Edit) (c moduleComparison) {
	updates := slices.DeleteFunc(slices.Clone(own), func(e Edit) bool { return e.Update == nil })
	now := p.Supplement.Hidden
	if len(updates) == 0 || now == nil {
		return c
	}
	c.Hidden = listHiddenModules(now, updates, own)
	if base == nil {
		c.Uncompared = updates[0].Block
		return c
	}
	old := base.Supplement.Hidden
	if old == nil || len(old.Modules) == 0 || base.Supplement.Installed == nil || p.Supplement.Installed == nil {
		c.hiddenEdit = "the two versions of " + updates[0].Block + " could not be compared"
		return c
	}

	runsCode := slices.ContainsFunc(updates, func(e Edit) bool { return findEffect(now.Effects[e.Block], e) != "" })
	for _, key := range listKeys(old.Modules, now.Modules) {
		isUpdated := slices.ContainsFunc(updates, func(e Edit) bool { return strings.Contains("."+tfconfig.ModulePrefix(key), "."+e.Block+".") })
		if isUpdated {
			c.compareCode(key, old.Modules[key], now.Modules[key], now.Effects)
			c.compareFiles(key, base.Supplement.Installed.Files[key], p.Supplement.Installed.Files[key], runsCode)
		}
	}
	c.compareProviders(base.Supplement.Installed, p.Supplement.Installed)
	return c
}

// callsRemote reports whether a block of that name calls a remote module in any module of a plan.
func callsRemote(p *plan.Plan, block string) bool {
	return slices.ContainsFunc(p.Modules, func(call plan.ModuleCall) bool {
		return strings.HasSuffix("."+call.Address, "."+block) && !tfconfig.IsLocalSource(call.Source)
	})
}

// listHiddenModules returns the [ModuleFacts.Hidden] of the updates.
func listHiddenModules(hidden *plan.HiddenCode, updates, all []Edit) map[string]string {
	found := map[string]string{}
	for _, e := range updates {
		if effect := findEffect(hidden.Effects[e.Block], e); effect != "" {
			found[e.Update.Source] = "the edit of " + e.String() + " may change " + effect + ", which no plan shows"
		} else if source := findNewProvider(hidden.Providers, all); source != "" {
			found[e.Update.Source] = "the update of " + e.Block + " may add the provider " + source
		}
	}
	return found
}

func listKeys[T any](a, b map[string]T) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b)))))
}

func (c *moduleComparison) noteHidden(reason string) {
	if c.hiddenEdit == "" {
		c.hiddenEdit = reason
	}
}

func (c *moduleComparison) compareCode(key string, old, now, effects map[string]map[string]string) {
	prefix := tfconfig.ModulePrefix(key)
	for _, block := range listKeys(old, now) {
		_, had := old[block]
		_, has := now[block]
		arguments := slices.DeleteFunc(listKeys(old[block], now[block]), func(name string) bool { return old[block][name] == now[block][name] })
		if had != has {
			arguments = append(arguments, "")
		}
		for _, argument := range arguments {
			e := Edit{File: strings.TrimSuffix(prefix, "."), Block: block, Argument: argument}
			c.edits = append(c.edits, e)
			if hidesInModule(block, argument, had != has) {
				c.noteHidden("the module's update changes " + e.String() + ", which no plan shows")
			} else if effect := findEffect(effects[block], e); effect != "" && !isCallVersion(e) {
				c.noteHidden("the module's update changes " + e.String() + ", and so may change " + effect + ", which no plan shows")
			}
		}
	}
}

// isCallVersion reports whether an edit selects the version of a called module, whose code is compared by itself.
func isCallVersion(e Edit) bool {
	return strings.HasPrefix(e.Block, "module.") && (e.Argument == "source" || e.Argument == "version")
}

// hidesInModule is the opposite of [isShown] for a difference between two versions of a module. It spares what
// releases usually change, and what is checked elsewhere: types, requirements, nested modules and moved blocks.
func hidesInModule(block, argument string, whole bool) bool {
	switch kind, _, _ := strings.Cut(block, "."); kind {
	case "terraform", "moved", "local":
		return false
	case "var", "output":
		return !whole && slices.Contains([]string{"sensitive", "ephemeral", "validation", "precondition"}, argument)
	case "module":
		return argument == "providers"
	case "data", "provider", "ephemeral", "action", "check", "import", "removed":
		return !isShown(tfconfig.Edit{Kind: kind, Block: block, Argument: argument})
	}
	return !isShown(tfconfig.Edit{Kind: "resource", Block: block, Argument: argument})
}

// compareFiles compares the files of a package other than configuration. Most releases change their own housekeeping,
// such as .github, so hidden files count only if the updated modules have code that could run them.
func (c *moduleComparison) compareFiles(key string, old, now map[string]string, runsCode bool) {
	for _, name := range listKeys(old, now) {
		if old[name] != now[name] && (runsCode || !strings.HasPrefix(name, ".")) {
			c.noteHidden("the module's update changes the file " + name + " in " + strings.TrimSuffix(tfconfig.ModulePrefix(key), ".") + ", which a program may run")
		}
	}
}

// compareProviders finds the providers that an update has added, or whose version it has moved, as it can without a lock file.
func (c *moduleComparison) compareProviders(old, now *plan.Installed) {
	for _, source := range slices.Sorted(maps.Keys(now.Providers)) {
		was, had := old.Providers[source]
		if version := now.Providers[source].Version; !had {
			c.noteHidden("the module's update adds the provider " + source)
		} else if was.Version != version {
			c.Providers = append(c.Providers, ProviderUpdate{Source: source, Step: measureStep(was.Version, version), NewPackage: true})
		}
	}
	if unverified := findUnverified(now, c.Providers); unverified != "" {
		c.noteHidden(unverified)
	}
}

func namesModule(rule settings.ApprovalRule, source string) bool {
	return matchesAny(rule.Modules, source)
}

// findModuleExcess says how the updates of a stack's modules exceed a rule, or returns "".
func findModuleExcess(rule settings.ApprovalRule, m ModuleFacts) string {
	for _, source := range slices.Sorted(maps.Keys(m.Hidden)) {
		if !namesModule(rule, source) {
			return m.Hidden[source] + ", and the module is not one of the rule's modules"
		}
	}
	return findProviderExcess(rule, m.Providers)
}
