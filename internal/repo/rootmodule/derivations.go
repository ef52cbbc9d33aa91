package rootmodule

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// This file finds the arguments whose stored values may have come from the outputs of other states. The code says
// which those are. Where the code is no longer at hand, the state says which objects they are in.

// A stateOutput is an output that a terraform_remote_state block reads, or that a variable receives.
type stateOutput struct {
	read string // the block's address, or the result of [variableRead]
	name string // may be [secret.AnyOutput]
}

func variableRead(name string) string { return "var." + name }

// Reads describes how the outputs of other stacks have reached a stack, as far as its code does not show that.
type Reads struct {
	Stored   secret.Provenance
	Received Received
	Dropped  []string // the variables that received an output before the change, and no longer receive that one
}

// A stateUse says that an argument of a resource is computed from an output of another state.
type stateUse struct {
	block    string
	argument string
	output   stateOutput
}

// A codeSide lists the uses of other states' outputs in the code, either before or after a change.
type codeSide struct {
	blocks    map[string]bool // the resources and data sources
	uses      map[stateUse]bool
	downloads map[string]download // by the prefix of the module's addresses
}

// A download is a call of a module that init downloads.
type download struct {
	release string        // the source and the version
	inputs  []stateOutput // what the call's arguments are computed from
}

// Derivations returns the arguments of the initialised root module in dir that may be computed from the outputs of
// other states. former is the code before the change.
func Derivations(dir, dataDir, tool string, former Version, reads Reads) []secret.Derivation {
	lost := reads.Stored.LostReads()
	formerlyReceived := Received{}
	maps.Copy(formerlyReceived, reads.Received)
	for _, name := range reads.Dropped {
		lost[variableRead(name)] = true
		formerlyReceived[name] = []string{secret.AnyOutput}
	}

	tree := readTree(dir, dataDir, tool)
	after := traceSide(tree, reads.Received)
	before := after
	if len(former) > 0 {
		earlier := &moduleTree{tool: tool, installed: tree.installed, replaced: former}
		earlier.root = earlier.loadModule(dir)
		before = traceSide(earlier, formerlyReceived)
	}

	found := map[secret.Derivation]bool{}
	fromVariables := deriveFromVariables(before, after, reads.Stored.Blocks, formerlyReceived, lost)
	for _, d := range slices.Concat(deriveFromCode(before, after, lost), deriveFromState(before, after, reads.Stored), fromVariables) {
		found[d] = true
	}
	return slices.SortedFunc(maps.Keys(found), func(a, b secret.Derivation) int {
		return cmp.Or(cmp.Compare(a.Block, b.Block), cmp.Compare(a.Argument, b.Argument), cmp.Compare(a.Output, b.Output), cmp.Compare(a.Status, b.Status))
	})
}

func traceSide(tree *moduleTree, received Received) codeSide {
	side := codeSide{blocks: map[string]bool{}, uses: map[stateUse]bool{}, downloads: map[string]download{}}
	tracer := &InputTracer{modules: tree, received: received}
	tracer.visitResources(func(address string, m *tracedModule, block *hcl.Block) {
		side.blocks[address] = true
		for name, expressions := range argumentExpressions(block.Body) {
			for _, output := range tracer.findStateOutputs(m, block, expressions) {
				side.uses[stateUse{block: address, argument: name, output: output}] = true
			}
		}
	})
	for name, value := range tree.root.outputs {
		for _, output := range tracer.findStateOutputs(tree.root, nil, expressionOf(value)) {
			side.uses[stateUse{block: secret.OutputBlock(name), argument: secret.AnyArgument, output: output}] = true
		}
	}
	for m, block := range tree.allBlocks() {
		if release, isDownload := releaseOf(block); isDownload {
			prefix := tfconfig.ModulePrefix(m.key) + "module." + block.Labels[0] + "."
			side.downloads[prefix] = download{release: release, inputs: tracer.findStateOutputs(m, block, allExpressions(block))}
		}
	}
	return side
}

// releaseOf returns the source and the version of a call of a downloaded module.
func releaseOf(block *hcl.Block) (release string, isDownload bool) {
	if block.Type != "module" {
		return "", false
	}
	arguments := attributesOf(block.Body)
	source := constantValue(arguments["source"], cty.String)
	if source.IsNull() || tfconfig.IsLocalSource(source.AsString()) {
		return "", false
	}
	if version := constantValue(arguments["version"], cty.String); !version.IsNull() {
		return source.AsString() + " " + version.AsString(), true
	}
	return source.AsString(), true
}

// deriveFromCode covers the uses in the code. lost has the reads whose earlier results are unknown.
func deriveFromCode(before, after codeSide, lost map[string]bool) (found []secret.Derivation) {
	for _, side := range []codeSide{before, after} {
		for use := range side.uses {
			d := secret.Derivation{Block: use.block, Argument: use.argument, Output: use.output.name}
			switch {
			case lost[use.output.read]:
				d.Status = secret.Lost
			case !after.uses[use]:
				d.Status = secret.Ended
			}
			found = append(found, d)
		}
	}
	return found
}

// deriveFromState covers each stored dependency on another state that the code cannot be trusted to explain.
func deriveFromState(before, after codeSide, stored secret.Provenance) (found []secret.Derivation) {
	for block, reads := range stored.Reads {
		for _, read := range reads {
			outputs, status := explainRead(before, after, stored, block, read)
			for _, name := range outputs {
				found = append(found, secret.Derivation{Block: block, Argument: secret.AnyArgument, Output: name, Status: status})
			}
		}
	}
	return found
}

// explainRead returns the outputs of a read that may be in any argument of a block, because its code does not account for them.
func explainRead(before, after codeSide, stored secret.Provenance, block, read string) ([]string, secret.DerivationStatus) {
	isDeclared := func(address string) bool { return before.blocks[address] || after.blocks[address] }
	outputs, isRecorded := stored.Outputs[read]
	switch {
	case isDeclared(block) && after.blocks[read]:
		return nil, ""
	case !isRecorded: // an apply has run since the stack last read it, so even the former code may be too new
		return []string{secret.AnyOutput}, secret.Lost
	case !isDeclared(read):
		return outputs, secret.Ended
	case isDeclared(block):
		return nil, ""
	}
	return filterInputs(before, after, block, read, outputs), ""
}

// deriveFromVariables covers the stored resources whose former code is not at hand, as in a renamed directory. No state
// records which variables they used.
func deriveFromVariables(before, after codeSide, blocks []string, received Received, lost map[string]bool) (found []secret.Derivation) {
	for _, block := range blocks {
		if before.blocks[block] {
			continue
		}
		for variable, outputs := range received {
			read := variableRead(variable)
			d := secret.Derivation{Block: block, Argument: secret.AnyArgument}
			if lost[read] {
				d.Status = secret.Lost
			} else if after.blocks[block] {
				continue
			}
			for _, name := range filterInputs(before, after, block, read, outputs) {
				d.Output = name
				found = append(found, d)
			}
		}
	}
	return found
}

// filterInputs returns the outputs of a read that could reach a block whose code is gone. If the change has removed or
// updated a downloaded module around the block, those are the ones that the module was given.
func filterInputs(before, after codeSide, block, read string, outputs []string) []string {
	for prefix, call := range before.downloads {
		if !strings.HasPrefix(block, prefix) || strings.HasPrefix(read, prefix) || after.downloads[prefix].release == call.release {
			continue
		}
		if !slices.Contains(call.inputs, stateOutput{read: read, name: secret.AnyOutput}) {
			outputs = slices.DeleteFunc(slices.Clone(outputs), func(name string) bool {
				return !slices.Contains(call.inputs, stateOutput{read: read, name: name})
			})
		}
	}
	return outputs
}

// findStateOutputs returns the outputs of other states that the expressions are computed from.
func (t *InputTracer) findStateOutputs(m *tracedModule, owner *hcl.Block, expressions []hcl.Expression) (found []stateOutput) {
	t.onStateRead = func(output stateOutput) { found = append(found, output) }
	t.trace(m, owner, expressions)
	return found
}

// stateOutputOf returns the output of a terraform_remote_state that a reference names. It follows the local values and
// the module arguments that are only another name for a reference.
func stateOutputOf(m *tracedModule, reference hcl.Traversal) (output stateOutput, isRead bool) {
	for range callDepthMax {
		names := namesOf(reference)
		if len(names) < 2 {
			break
		}
		if names[0] == "data" && names[1] == "terraform_remote_state" {
			read := tfconfig.ModulePrefix(m.key) + strings.Join(names[:min(3, len(names))], ".")
			return stateOutput{read: read, name: stepAfter(reference, "outputs")}, true
		}
		alias := m.resolve(names[0], names[1])
		if alias.attribute == nil {
			break
		}
		target, diagnostics := hcl.AbsTraversalForExpr(alias.attribute.Expr)
		if diagnostics.HasErrors() {
			break
		}
		m, reference = alias.module, slices.Concat(target, reference[2:])
	}
	return stateOutput{}, false
}

// stepAfter returns the name that follows an attribute of a data source in a reference, or [secret.AnyOutput].
func stepAfter(reference hcl.Traversal, attribute string) string {
	const addressLength = 3 // data.TYPE.NAME
	for i := addressLength; i+1 < len(reference); i++ {
		if step, isName := reference[i].(hcl.TraverseAttr); !isName || step.Name != attribute {
			continue
		}
		switch next := reference[i+1].(type) {
		case hcl.TraverseAttr:
			return next.Name
		case hcl.TraverseIndex:
			if isText(next.Key) {
				return next.Key.AsString()
			}
		}
	}
	return secret.AnyOutput
}
