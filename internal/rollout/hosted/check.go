package hosted

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// Ties are the relations between a stack of a rollout and other stacks, which [rollout.Check] needs.
type Ties struct {
	StateSharers    []string         `json:"state_sharers,omitempty"`
	PossibleSharers []string         `json:"possible_sharers,omitempty"` // stacks that may have the same state; they count only for a destroy
	SharesWith      []string         `json:"shares_with,omitempty"`      // the setting shares_with, from the default branch
	Dependents      []Dependent      `json:"dependents,omitempty"`
	ImportBlocks    []rollout.Import `json:"import_blocks,omitempty"`

	StateChange rollout.StateChange `json:"state_change,omitzero"`

	RemovesOutputs bool     `json:"removes_outputs,omitempty"`
	AltersOutputs  bool     `json:"alters_outputs,omitempty"`
	Policies       []string `json:"policies,omitempty"` // the stack's mandatory policies, as in [rollout.MoveFacts]

	UnreadableSettings []string `json:"unreadable_settings,omitempty"` // the commit's invalid settings files
	Encrypted          bool     `json:"encrypted,omitempty"`           // the stack encrypts its state; see [statemove.Turnover]

	// The following fields list the objects that enter or leave the stack's state, according to the plan of the run ObjectsRun.
	ObjectsRun string            `json:"objects_run,omitempty"`
	Destroyed  map[string]string `json:"destroyed,omitempty"`
	Imported   []string          `json:"imported,omitempty"`
	Forgotten  []string          `json:"forgotten,omitempty"`
	Names      []inventory.Name  `json:"names,omitempty"`
}

// A Dependent is a stack that depends directly on a member.
type Dependent struct {
	Key        string `json:"key"`
	OnlyServer bool   `json:"only_server,omitempty"` // only the server can hold the dependent's state
	Empty      bool   `json:"empty,omitempty"`       // the dependent's state was empty when last read; set only for a destroy
}

// DestroysAll reports whether the stack's plan destroys the whole stack, and not only some targets.
func (m *Member) DestroysAll() bool { return m.Destroys() && !m.Targeted() }

// ObserveDependent records what has been read of the state of one of the stack's dependents.
func (m *Member) ObserveDependent(read Dependent) {
	for i, d := range m.Ties.Dependents {
		if d.Key == read.Key {
			m.Ties.Dependents[i] = read
		}
	}
}

// ObserveKeepers records which other states hold the objects that the plans destroy. managers has the IDs of the
// stacks that manage each object. keys has the keys of the repository's stacks by ID, or "" for a stack that is gone.
func (r *Rollout) ObserveKeepers(managers map[string][]string, keys map[string]string) {
	r.Keepers = map[string][]string{}
	for _, object := range slices.Sorted(maps.Keys(managers)) {
		for _, id := range managers[object] {
			key, own := keys[id]
			if !own { // show only the ID, because the repository's readers may not be allowed to see the stack's name
				key = id
			}
			if m := r.Member(key); key != "" && (m == nil || m.Ties.Destroyed[object] == "") {
				r.Keepers[key] = append(r.Keepers[key], object)
			}
		}
	}
}

// listFacts returns the input of [rollout.Check] for an apply of the selected stacks, or of all stacks if selected is nil.
func (r *Rollout) listFacts(selected []string) []rollout.StackFacts {
	all := make([]rollout.StackFacts, 0, len(r.Members))
	positions := map[string]int{}
	find := func(key string) *rollout.StackFacts {
		if _, known := positions[key]; !known {
			positions[key] = len(all)
			all = append(all, rollout.StackFacts{Key: key, Keeps: r.Keepers[key]})
		}
		return &all[positions[key]]
	}
	for key := range r.Keepers {
		find(key)
	}

	for key, readers := range r.awaitedReaders() {
		find(key).AwaitedReaders = readers
	}

	for _, m := range r.Members {
		m.describe(find(m.Key), selected == nil || slices.Contains(selected, m.Key))
		if !m.DestroysAll() {
			continue
		}

		for _, d := range m.Ties.Dependents {
			// The dependents of a deleted stack come from the base commit. A dependent that the rollout changes is applied
			// first, so it does not block the destroy.
			member := r.Member(d.Key)
			if member == nil || (m.Operation.BaseCommit == "" && !member.DestroysAll()) {
				f := find(d.Key)
				f.DependsOn = append(f.DependsOn, m.Key)
				f.Empty = d.Empty && member == nil
			}
		}
	}

	slices.SortFunc(all, func(a, b rollout.StackFacts) int { return cmp.Compare(a.Key, b.Key) })
	return all
}

// describe fills in the facts for the rollout check that come from this stack alone.
func (m *Member) describe(f *rollout.StackFacts, selected bool) {
	unplannedDestroy := m.DestroysAll() && m.Is(v1.StackPending)
	included := selected && !m.IsSkipped()
	hasWork := m.HasPlan() || unplannedDestroy
	f.Applies = included && hasWork && !m.Linked
	f.Included = included && !m.Linked
	f.StateSharers = m.Ties.StateSharers
	f.SharesWith = m.Ties.SharesWith
	f.Destroys = m.Ties.Destroyed
	f.DestroysAll = m.DestroysAll()
	f.LostState = m.Ties.StateChange.LostState(m.State)
	done := m.Is(api.StackApplied) && !m.awaitsRelease()
	f.MoveFacts = rollout.MoveFacts{Moves: m.Moves, Policies: m.Ties.Policies, Joins: done || (included && !m.hasFailed())}
	if f.DestroysAll {
		f.StateSharers = slices.Concat(f.StateSharers, m.Ties.PossibleSharers)
	}
	if unplannedDestroy {
		f.Changes.Destroy = 1
	} else if m.Summary != nil {
		f.Changes = *m.Summary
	}

	if m.Summary == nil && !m.Destroys() {
		f.MayImport = m.Ties.ImportBlocks
	}
	f.UnreadableSettings = m.Ties.UnreadableSettings
	f.Names = m.Ties.Names

	leaves := func(object string) bool {
		return !m.IsSkipped() && (m.Ties.Destroyed[object] != "" || slices.Contains(m.Ties.Forgotten, object))
	}
	f.Keeps = append(slices.DeleteFunc(slices.Clone(f.Keeps), leaves), m.Ties.Imported...)
}

// ViolationRefusals returns the refusals of the rollout check for an apply of the selected stacks. Failed
// previews are left to [Rollout.ReaderRefusals].
func (r *Rollout) ViolationRefusals(selected []string) (out []problem.Notice) {
	for _, v := range rollout.Check(r.listFacts(selected)) {
		out = append(out, r.wordViolation(v))
	}
	return out
}

// ReaderRefusals refuses to apply a stack whose planned outputs have left a reading stack without a successful preview. A
// request that names the stack in its arguments overrides this, so these refusals are checked when the apply starts.
func (r *Rollout) ReaderRefusals(selected, arguments []string) (out []problem.Notice) {
	hasReaders := func(m *Member) bool { return len(r.Members.previewedUpstreams(m))+len(r.unplannedReaders(m)) > 0 }
	if !slices.ContainsFunc(r.Members, hasReaders) {
		return nil
	}

	facts := make([]rollout.StackFacts, len(r.Members))
	for i, m := range r.Members {
		names := func(argument string) bool { return !stack.IsPattern(argument) && stack.Selects(argument, m.Key) }
		facts[i] = rollout.StackFacts{Key: m.Key, Applies: m.HasPlan() && slices.Contains(selected, m.Key), Named: slices.ContainsFunc(arguments, names)}
		if readers := r.unplannedReaders(m); len(readers) > 0 && facts[i].Applies && !facts[i].Named {
			out = append(out, r.refuseUnplannedReaders(m, readers))
		}
		for _, upstream := range r.Members.previewedUpstreams(m) {
			// Ignore a reading stack that is selected and still being planned, because the apply is already refused for
			// its missing plan.
			unstarted := m.Is(api.StackBlocked) || (m.Is(v1.StackPending, v1.StackPlanning) && !slices.Contains(selected, m.Key))
			failed := m.Is(api.StackFailed, api.StackRefused) && !m.OnlySoft
			blamesUpstream := failed && !diagnostic.HasCode(m.Diagnostics, diagnostic.OutputsUnchanged)
			if blamesUpstream || (unstarted && upstream.Ties.AltersOutputs) {
				facts[i].FailedPreview = append(facts[i].FailedPreview, upstream.Key)
			}
		}
	}

	for _, v := range rollout.Check(facts) {
		out = append(out, r.wordViolation(v))
	}
	return out
}

// unplannedReaders returns the dependents that the rollout lacks, if m removes an output. A change brings its stacks'
// dependents into the rollout, but a stack that is only named, or still pending on its branch, may come alone.
func (r *Rollout) unplannedReaders(m *Member) (keys []string) {
	isOnlyNamed := slices.Equal(m.Reasons, []api.Reason{api.ReasonRequested})
	if !isOnlyNamed || !m.Ties.RemovesOutputs || m.Destroys() {
		return nil
	}
	for _, d := range m.Ties.Dependents {
		if r.Member(d.Key) == nil {
			keys = append(keys, d.Key)
		}
	}
	return rollout.Union(keys, nil)
}

func (r *Rollout) refuseUnplannedReaders(m *Member, readers []string) problem.Notice {
	hint := "to preview them, comment: assize plan " + hintKey(readers[0]) + "; to remove it regardless, comment: assize apply " + hintKey(m.Key)
	if r.Kind == v1.RolloutPush {
		hint = "start a run of " + hintKey(readers[0]) + "; to remove it regardless, apply only " + hintKey(m.Key) + ", by name"
	}
	return problem.Notice{Code: rollout.BrokenReader, What: LayerPlan, Subject: "unplanned", Stacks: append([]string{m.Key}, readers...), Hint: hint,
		Message: m.Key + " removes an output, and these stacks that may read it have no plan: " + stack.Abbreviate(readers, rollout.NamesMax)}
}

// previewedUpstreams returns the members whose planned outputs m reads.
func (members Members) previewedUpstreams(m *Member) (upstreams []*Member) {
	for _, key := range m.Reads {
		if upstream := members.Find(key); upstream != nil && upstream.NewOutputs && !upstream.Is(api.StackApplied, api.StackUnchanged) {
			upstreams = append(upstreams, upstream)
		}
	}
	return upstreams
}

var plainKey = lazy.Regexp(`^[\w./:-]+$`)

// hintKey returns a stack's key for use in a hint, or the placeholder STACK if the key has unusual characters.
// Pull request comments render hints as Markdown.
func hintKey(key string) string {
	if plainKey().MatchString(key) {
		return key
	}
	return "STACK"
}

// hintKeys is [hintKey] for several arguments. It returns a placeholder for more than a reader would copy.
func hintKeys(keys []string) string {
	if len(keys) > 10 || slices.ContainsFunc(keys, func(key string) bool { return hintKey(key) != key }) {
		return "STACK..."
	}
	return strings.Join(keys, " ")
}

func (r *Rollout) wordViolation(found rollout.Violation) problem.Notice {
	v := rollout.Violation{Code: found.Code, Stack: hintKey(found.Stack)}
	for _, key := range found.Others {
		v.Others = append(v.Others, hintKey(key))
	}

	others := stack.Abbreviate(v.Others, rollout.NamesMax)
	first := cmp.Or(v.Others...)
	withdraw := "comment: assize reset " + v.Stack
	destroyToo := "comment: assize destroy " + first
	applyByName := "comment: assize apply " + v.Stack
	if r.Kind == v1.RolloutPush {
		withdraw = "start a normal run of " + v.Stack
		destroyToo = "start a destroy of " + others
		applyByName = "apply only " + v.Stack + ", by name"
	}

	hint := v.SharingHint() + " on the default branch"
	switch v.Code {
	case rollout.BrokenReader:
		hint = "correct " + others + " or keep the outputs, and repeat the plan; to change them regardless, " + applyByName
	case rollout.UnreadableSettings, rollout.LostState:
		hint = v.SharingHint()
	case rollout.IncompleteMove:
		hint = "apply both without a skip, once both have a plan"
		if r.Member(found.Others[0]) == nil && r.Kind == v1.RolloutPush {
			hint = "start a run of " + others
		} else if r.Member(found.Others[0]) == nil {
			hint = "to plan the other side, comment: assize plan " + first
		} else if r.Member(found.Others[0]).Is(api.StackDeferred) {
			hint = first + " cannot be planned before the other changes are applied; push a commit that leaves only the move"
		} else if other := r.Member(found.Others[0]); other.IsSkipped() && other.hasFailed() {
			hint = "the plan of " + first + " has failed. Push a fix, then apply both without a skip"
		}
	case rollout.FormerReader:
		hint = r.formerReaderHint(v, r.Member(found.Others[0]))
	case rollout.RemainingDependent:
		hint = "remove the dependency or list it under ignore_inferred, or " + destroyToo
	}
	if r.Member(found.Stack).Destroys() {
		hint += "; to withdraw the destroy, " + withdraw
	}
	return problem.Notice{Code: v.Code, What: LayerPlan, Stacks: append([]string{found.Stack}, found.Others...), Message: found.Message(), Hint: hint}
}

// FailImpossibleDestroys fails a new rollout if the rollout check would refuse one of its destroys, whatever the plans contain.
func (r *Rollout) FailImpossibleDestroys() {
	if refusals := r.ViolationRefusals(nil); len(refusals) > 0 {
		r.Fail(problem.Join(refusals[0].Message, refusals[0].Hint))
	}
}
