package flow

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A pendingOperation holds the options, imports and state removals that commands have requested for a stack. Every plan
// of the stack includes them until they are applied or withdrawn (docs/reference/comment-commands.md#operations).
type pendingOperation struct {
	api.Operation
	Destroyed bool `json:"destroyed,omitempty"` // the whole stack has been destroyed

	Unknown []string `json:"unknown,omitempty"` // the addresses of the requested replacements that a failed apply may already have made
}

// planCommand handles assize plan without options. It adds the named stacks to the plans, and drops their earlier options. Without
// names, it drops the options of all stacks, and stops planning the stacks that were included only because a command had named them.
func (st *State) planCommand(c Command) {
	if c.login == "" { // the command comes from a button or the API, which repeats the plans with their current options
		st.replan()
		return
	}
	// Drop the earlier names that match no stack, so that a misspelt name is reported only until the next command.
	requested := slices.DeleteFunc(slices.Clone(st.Requested), func(pattern string) bool {
		return st.Rollout != nil && st.Rollout.Warns(rollout.NoMatch, pattern)
	})
	requested = append(requested, c.Stacks...)
	if !st.checkRequested(c, requested) {
		return
	}
	notes := st.Requests.dropOptions(c.Stacks)
	if len(c.Stacks) == 0 {
		dropped := slices.DeleteFunc(slices.Clone(requested), func(pattern string) bool { return !st.isOnlyRequested(pattern) })
		if len(dropped) > 0 {
			notes = append(notes, "Planning without the stacks that were only named: "+report.StackList(dropped)+". Name them again to keep them.")
		}
		requested = nil
	}
	st.Requests.setRequested(requested)
	st.Requests.setPromotes(c.Stacks, c.Releases)
	if len(notes) > 0 {
		st.queueReply(strings.Join(notes, "\n\n"))
	}
	st.requestReplan()
}

// isOnlyRequested reports whether a pattern matches a stack that is planned for no other reason than that a command has named it.
func (st *State) isOnlyRequested(pattern string) bool {
	r := st.Rollout
	kept := slices.Concat(st.operationKeys(), st.ownApplies())
	if r == nil || r.Stale || r.Error != "" {
		return !slices.Contains(kept, pattern)
	}
	return slices.ContainsFunc(r.Members, func(m *hosted.Member) bool {
		return stack.Selects(pattern, m.Key) && !slices.Contains(kept, m.Key) && slices.Equal(m.Reasons, []api.Reason{api.ReasonRequested})
	})
}

// checkRequested reports whether the pull request may have this many requested stack names. If not, it refuses the command.
func (st *State) checkRequested(c Command, requested []string) bool {
	if len(slices.Compact(slices.Sorted(slices.Values(requested)))) <= requestedMax {
		return true
	}
	st.refuseCommand(c, "a pull request can name at most 100 stacks. Plan a glob instead, or comment `assize reset`.")
	return false
}

// setRequested replaces the names of the stacks that commands have added to the plans. It
// always includes the stacks that have an operation.
func (rq *Requests) setRequested(names []string) {
	rq.Requested = slices.Compact(slices.Sorted(slices.Values(slices.Concat(names, rq.operationKeys()))))
}

func (rq *Requests) operationKeys() []string { return slices.Sorted(maps.Keys(rq.Operations)) }

// dropOptions removes -target, -replace and -destroy from the matching stacks, and returns notes for the
// reply. A stack that the pull request deletes keeps its -destroy, because no other plan of it is possible.
func (rq *Requests) dropOptions(patterns []string) (notes []string) {
	keys, _ := chooseKeys(rq.operationKeys(), patterns)
	var dropped []string
	for _, key := range keys {
		o := rq.Operations[key]
		if !o.HasOptions() || (o.BaseCommit != "" && o.DestroysAll()) {
			continue
		}
		o.Targets = nil
		o.Replace = nil
		o.Destroy = false
		o.Destroyed = false
		rq.setOperation(key, o)
		dropped = append(dropped, key)
	}
	if len(dropped) == 0 {
		return nil
	}

	return []string{"Planning " + report.StackList(dropped) + " without the earlier options."}
}

func (rq *Requests) setOperation(key string, o pendingOperation) {
	if rq.Operations == nil {
		rq.Operations = map[string]pendingOperation{}
	}
	rq.Operations[key] = o
	if len(o.Parts()) == 0 {
		delete(rq.Operations, key)
	}
}

// operationCommand adds a command's options, import or removals to the stacks that it names.
func (st *State) operationCommand(c Command) {
	// In assize state rm, a first argument such as example.com parses as a resource address.
	// Treat it as the stack if a stack has that key.
	if remove := c.Operation.Remove; len(c.Stacks) == 0 && len(remove) > 1 && slices.Contains(st.KnownKeys(), remove[0]) {
		c.Stacks = remove[:1]
		c.Operation.Remove = remove[1:]
	}
	keys, err := st.operationStacks(c)
	if err != nil {
		st.refuseCommand(c, explainError(err))
		return
	}
	changed := map[string]pendingOperation{}
	for _, key := range keys {
		changed[key] = addOperation(st.Operations[key], c)
		if err := run.ValidateOperation(changed[key].Operation); err != nil {
			st.refuseCommand(c, explainError(err)+" To withdraw the earlier operations, comment "+report.Code("assize reset "+key)+".")
			return
		}
	}
	if !st.checkRequested(c, slices.Concat(st.Requested, keys)) {
		return
	}
	for key, o := range changed {
		st.Requests.setOperation(key, o)
	}
	st.auditOf(c).Stacks = keys
	st.Requests.setRequested(st.Requested)

	approvals := "earlier approvals do not cover it"
	if st.hasPreviewed(c.Operation, keys) {
		approvals = "other users' approvals of its preview cover it, unless it has further changes"
	}
	st.requestReplan()
	st.queueReply("Planning " + report.StackList(keys) + " with " + report.Operation(c.Operation) +
		". Nothing changes until the plan is applied, and " + approvals + ". To withdraw it, comment `assize reset`.")
}

// operationStacks returns the keys of the stacks to which a command's operation applies. The command's
// patterns are resolved to keys only once, so that a later push cannot extend a destroy to further stacks.
func (st *State) operationStacks(c Command) ([]string, error) {
	r := st.Rollout
	switch {
	case st.PullRequest.Merged:
		return nil, problem.New(api.Refused, "nobody can review an operation on a merged pull request").WithHint("open another one")
	case r != nil && r.Rules.OnMerge && len(c.Operation.Targets) > 0:
		return nil, problem.New(api.Refused, "with apply.mode: on_merge, -target would leave merged changes unapplied").WithHint("split the pull request instead")
	}
	keys, err := st.namedStacks(c)
	if err == nil {
		keys, err = st.narrowOperation(c, keys)
	}
	if err == nil && len(keys) > 1 && len(c.Operation.Imports) > 0 {
		return nil, problem.New(api.Invalid, "an import is for one stack, but %d match", len(keys)).WithHint("name one by its key, such as %s", keys[0])
	}
	return keys, err
}

// narrowOperation drops the keys that a command's pattern matches although the user cannot have meant them. These are the stacks that
// are applied from another branch and, in a destroy, the new instances of a directory whose former single stack is being destroyed.
func (st *State) narrowOperation(c Command, keys []string) ([]string, error) {
	r := st.Rollout
	if r == nil || len(c.Stacks) == 0 {
		return keys, nil
	}
	own := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return st.otherBranchOf(r, key) != "" })
	if len(own) == 0 {
		branch := st.otherBranchOf(r, keys[0])
		return nil, problem.New(api.Refused, "%s is applied from the branch %s", keys[0], branch).WithHint("comment on a pull request into %s", branch)
	}
	meant := slices.DeleteFunc(own, func(key string) bool {
		return !slices.ContainsFunc(c.Stacks, func(name string) bool {
			if c.Operation.Destroy && slices.Contains(r.Replaced, name) {
				return key == name
			}
			return stack.Selects(name, key)
		})
	})
	if len(meant) == 0 {
		return nil, problem.New(api.NotFound, "the server has no state of the removed stack %.200q", c.Stacks[0]).WithHint("to destroy an instance, name it by its key")
	}
	return meant, nil
}

// namedStacks returns the keys of the stacks that a command names. If the command names none
// and the pull request plans exactly one stack, it returns that stack's key.
func (st *State) namedStacks(c Command) ([]string, error) {
	if len(c.Stacks) == 0 {
		if r := st.Rollout; r != nil && len(r.Members) == 1 && r.Head == st.PullRequest.Head {
			return r.Keys(), nil
		}
		return nil, problem.New(api.Invalid, "the command names no stack, and the pull request does not plan exactly one").WithHint("add the stack's key; see assize help")
	}
	keys, unknown := chooseKeys(st.KnownKeys(), c.Stacks)
	if len(unknown) > 0 {
		return nil, problem.New(api.NotFound, "no stack matches %.200q", unknown[0]).WithHint("check the key; a new stack is known once it has been planned")
	}
	return keys, nil
}

// addOperation returns a stack's pending operation with a command's options, imports and state removals added.
// New options replace the earlier options, as on a command line, whereas imports and state removals accumulate.
func addOperation(o pendingOperation, c Command) pendingOperation {
	add := c.Operation
	if add.HasOptions() {
		o.Targets = add.Targets
		o.Replace = add.Replace
		o.Destroy = add.Destroy
		o.Destroyed = false
		if !o.EditsState() {
			o.RequestedBy = nil
		}
	}
	o.Operation = mergeStateEdits(o.Operation, add)
	if !o.HasRequester(c.login) {
		o.RequestedBy = append(slices.Clone(o.RequestedBy), c.login)
	}
	return o
}

// mergeStateEdits returns the operation o with the imports, state removals and requesters of
// the operation add. If both import the same address, the import in add wins.
func mergeStateEdits(o, add api.Operation) api.Operation {
	for _, i := range add.Imports {
		others := slices.DeleteFunc(slices.Clone(o.Imports), func(earlier api.Import) bool { return earlier.Address == i.Address })
		o.Imports = append(others, i)
	}
	o.Remove = rollout.Union(o.Remove, add.Remove)
	if len(add.RequestedBy) > 0 {
		o.RequestedBy = rollout.Union(o.RequestedBy, add.RequestedBy)
	}
	return o
}

// resetCommand handles assize reset. It withdraws the skips, operations and requested names
// that match the command's patterns, and plans again.
func (st *State) resetCommand(c Command) {
	unskipped := st.withdrawSkips(c.Stacks)
	if !unskipped && st.declineEdits(c.Stacks) {
		return
	}
	keys, _ := chooseKeys(st.operationKeys(), c.Stacks)
	names, _ := chooseKeys(slices.Clone(st.Requested), c.Stacks)
	if len(names)+len(keys) == 0 {
		if !unskipped {
			st.queueReply("There is nothing to withdraw. The named stacks are: " + report.StackList(st.Requested) + ".")
		}
		return
	}
	st.Requests.reset(keys, names)
	st.requestReplan()
	st.queueReply("Withdrew the requests for " + report.StackList(names) + ". Planning again.")
}

// CompleteOperations forgets the operations that have been applied, so that the next plan does not, for example, replace a
// resource again. After an apply with -target, it starts new plans without -target, to show the remaining changes.
func (st *State) CompleteOperations() {
	r := st.Rollout
	if r == nil || r.Retired() {
		return
	}
	targeted := st.Requests.deductApplied(r)
	succeeded := !r.Stale && !r.Busy() && r.Status != v1.RolloutFailed
	if len(targeted) > 0 && succeeded && st.PullRequest.Open {
		outdate(st.Rollout, targetsApplied)
	}
}

// deductApplied removes from each stack's operation the parts that the rollout has applied.
// It returns the keys of the stacks that were applied with -target.
func (rq *Requests) deductApplied(r *hosted.Rollout) (targeted []string) {
	for _, m := range r.Members {
		if o, pending := rq.Operations[m.Key]; pending && m.Partial != nil && !m.OperationDone {
			m.CompleteOperation()
			o.Operation = m.Partial.Deduct(o.Operation)
			o.Unknown = rollout.Union(o.Unknown, m.Partial.Unknown)
			rq.setOperation(m.Key, o)
		}
		if m.Operation == nil || !m.Is(api.StackApplied) {
			continue
		}
		if m.Targeted() {
			targeted = append(targeted, m.Key)
		}
		o, pending := rq.Operations[m.Key]
		if m.OperationDone || !pending {
			continue
		}
		m.CompleteOperation()
		switch {
		case o.DestroysAll():
			o.Destroyed = true
		case m.Targeted(): // keep the imports and state removals: -target may have left them out, and they are safe to repeat
			o.Targets = nil
			o.Replace = nil
			o.Destroy = false
			o.Unknown = nil
		default:
			o = pendingOperation{}
		}
		rq.setOperation(m.Key, o)
	}
	return targeted
}
