package check

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A Subject is the stack that a report is about.
type Subject struct {
	Plan *plan.Plan
	Dir  string // of the root module, relative to the repository

	Changed ChangedFiles
	Deleted bool // the plan destroys a stack whose code the pull request deletes

	BlockUnchanged bool     // results that the base has too are findings
	MinSeverity    Severity // the lowest severity that denies; "" means [Warning]

	isExcepted func(api.Finding) bool // may be nil
}

// The limits on resource instances in one scanner report. Beyond them, a finding names the resource block instead of
// each instance.
const (
	maxInstances = 250_000 // the number of instances that findings may name
	maxExamined  = 5_000_000
)

// configAction is the action of a finding on something that the plan does not list.
const configAction = "config"

// Findings turns a scanner's results into findings, one for each resource instance that has the fault. It also returns
// the results that it leaves out because they are on unchanged or deleted code.
func Findings(r Report, s Subject) (findings []api.Finding, unchanged []Result) {
	index := indexPlan(s.Plan, s.Dir)
	distinct, instances := groupResults(r.Results)
	examined := 0
	for _, result := range distinct {
		reported := instances[result]
		if len(reported) > 1 && result.UnknownFile {
			result.Message += fmt.Sprintf(" (reported %d times)", len(reported)) // the repetitions may be in different files
		}
		result.Level = result.levelAt(s.MinSeverity)
		if s.mayAddSuppression(result) {
			result.Suppressed = false
			result.Message += "; on changed code, that needs an exception"
		}
		before := len(findings)
		targets := index.findTargets(result, before < maxInstances && examined < maxExamined)
		examined += len(targets)
		faulty, suspects := splitTargets(targets, reported)
		for _, t := range faulty {
			if s.counts(result, t) {
				findings = append(findings, newFinding(result, t))
			}
		}
		findings = append(findings, s.blockFindings(result, suspects)...)
		if len(findings) == before {
			unchanged = append(unchanged, result)
		}
	}
	return findings, unchanged
}

// A target is an address that a result applies to.
type target struct {
	address string
	change  *plan.Change // nil if the plan has no such instance
	unknown bool         // the target stands for instances that were not examined
}

func newFinding(r Result, t target) api.Finding {
	f := api.Finding{Rule: r.Rule, Level: r.Level, Address: t.address, Message: r.Message, Excepted: r.Suppressed}
	if f.Level != api.Warn { // a stored report may hold any level, so treat every other level as a denial
		f.Level = api.Deny
	}
	if t.change != nil {
		f.Action, f.Path = t.change.Label(), attributePath(r.Attribute, t.change.After)
	} else if t.address != "" {
		f.Action = configAction
	}
	if r.File == "" {
		return f
	}
	position := r.File
	if r.Lines.First > 0 {
		position = fmt.Sprintf("%s:%d", r.File, r.Lines.First)
	}
	// Give no position if the file is uncertain. Otherwise an exception for another file of the same name could match
	// the finding.
	if !r.UnknownFile {
		f.Positions = []string{position}
	}
	if f.Address == "" { // without an address, the message names the position; see [api.Finding.PositionSuffix]
		f.Message += " (" + position + ")"
	}
	return f
}

// attributePath returns the path of an attribute in a planned value. The path ends at a nested block that is repeated,
// because the plan may list the repetitions in another order.
func attributePath(attribute string, value any) string {
	if attribute == "" {
		return ""
	}
	var steps plan.Path
	for name := range strings.SplitSeq(attribute, ".") {
		if blocks, isList := value.([]any); isList {
			if len(blocks) != 1 {
				break
			}
			steps, value = append(steps, plan.Step{Kind: plan.Index}), blocks[0]
		}
		object, _ := value.(map[string]any)
		steps, value = append(steps, plan.Step{Key: name}), object[name]
	}
	return steps.String()
}

// A planIndex finds the instances of a block.
type planIndex struct {
	modules   map[string][]string // address prefixes, such as "module.net.", by directory
	byAddress map[string]*plan.Change
	instances map[string][]*plan.Change  // by address without instance keys
	deleted   map[string][]*plan.Change  // the instances that leave the state, by address without keys
	inState   func() map[string][]string // the addresses in the prior state, by address without keys
	declaring func() map[string][]string // the prefixes of the modules that have instances of a block, by that block
}

func indexPlan(p *plan.Plan, root string) planIndex {
	root = path.Clean(root)
	index := planIndex{modules: map[string][]string{root: {""}}, instances: map[string][]*plan.Change{},
		byAddress: map[string]*plan.Change{}, deleted: map[string][]*plan.Change{},
		inState: sync.OnceValue(func() map[string][]string { return listStateInstances(p) })}
	dirs := ModuleDirs(p, root)
	for _, call := range p.Modules {
		if dir, isLocal := dirs[call.Address]; isLocal {
			index.modules[dir] = append(index.modules[dir], call.Address+".")
		}
	}
	for _, changes := range [][]plan.Change{p.Changes, p.Deferred} {
		for i := range changes {
			c := &changes[i]
			if c.Deposed != "" {
				continue
			}
			index.byAddress[c.Address] = c
			block := c.BlockAddress()
			if c.Action == plan.Delete || c.Action == plan.Forget {
				index.deleted[block] = append(index.deleted[block], c)
			} else {
				index.instances[block] = append(index.instances[block], c)
			}
		}
	}
	index.declaring = sync.OnceValue(index.listDeclaringModules)
	return index
}

func (index planIndex) listDeclaringModules() map[string][]string {
	prefixes := map[string][]string{}
	for _, address := range slices.Sorted(maps.Keys(index.instances)) {
		block := strings.TrimPrefix(address, moduleOf(address)+".")
		prefixes[block] = append(prefixes[block], strings.TrimSuffix(address, block))
	}
	return prefixes
}

// ModuleDirs returns the directories of a plan's local modules, by the address of the call. root is the directory of
// the root module, whose address is "".
func ModuleDirs(p *plan.Plan, root string) map[string]string {
	dirs := map[string]string{"": root}
	for _, call := range p.Modules { // the calls are sorted, so a parent module comes before its children
		if parent, isLocal := dirs[moduleOf(call.Address)]; isLocal && tfconfig.IsLocalSource(call.Source) {
			dirs[call.Address] = path.Join(parent, call.Source)
		}
	}
	return dirs
}

// moduleOf returns the module call in a block's address, or "" for the root module.
func moduleOf(block string) string {
	steps, n := strings.Split(block, "."), 0
	for n+2 < len(steps) && steps[n] == "module" {
		n += 2
	}
	return strings.Join(steps[:n], ".")
}

// findTargets returns the resource instances that a scanner's result applies to. It always returns at least one target,
// which may be empty, and exactly one if expand is false.
func (index planIndex) findTargets(r Result, expand bool) (targets []target) {
	if r.Address != "" {
		return []target{{address: r.Address, change: index.byAddress[r.Address]}}
	}
	prefixes := index.modules[path.Dir(r.File)]
	if r.File == "" && r.Block != "" { // [PlanLines.Locate] gives such a result a block but no file, so search all modules
		prefixes = index.declaring()[r.Block]
	}
	if r.Block == "" || len(prefixes) == 0 {
		return []target{{}}
	}
	if !expand {
		return []target{{address: prefixes[0] + r.Block, unknown: true}}
	}
	for _, prefix := range prefixes {
		targets = append(targets, index.blockTargets(prefix, r.Block)...)
	}
	return targets
}

// blockTargets returns a block's instances. They have the same addresses in a plan that
// destroys them or leaves them out, so that the same exceptions apply.
func (index planIndex) blockTargets(prefix, block string) (targets []target) {
	instances := index.instances[prefix+block]
	if len(instances) == 0 {
		instances = index.deleted[prefix+block]
	}
	for _, c := range instances {
		targets = append(targets, target{address: c.Address, change: c})
	}
	if len(targets) == 0 && !strings.HasPrefix(block, "data.") && !strings.HasPrefix(block, "module.") {
		for _, address := range index.inState()[prefix+block] {
			targets = append(targets, target{address: address})
		}
	}
	if len(targets) == 0 {
		return []target{{address: prefix + block}}
	}
	return targets
}
