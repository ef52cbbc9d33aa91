package simtest

import (
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
)

// The stacks of every repository. A slot keeps its state when its directory is renamed.
const (
	net = iota
	app
	dns // the environment branch's, if there is one
	job // absent at first
	ext // a linked stack
	slots
	noSlot = -1
)

var slotNames = [slots]string{"net", "app", "dns", "job", "ext"}

const (
	mainBranch = "main"
	envBranch  = "prod"
)

// slotOf returns the slot of a stack's key.
func slotOf(key string) int { return slices.Index(slotNames[:], key[:3]) }

// A value is a version of a resource's code. Its last digit says how it behaves.
type value int

const (
	harmless    = iota
	forbidden   // by the policy
	invalid     // its plan fails
	looksUp     // its plan fails until its upstream is applied
	dropsOutput // it lacks the output that its readers need
	adapted     // it does not need that output of its upstream
)

func (v value) is(behaviour int) bool { return int(v)%10 == behaviour }

// stackFiles are the files of one stack. All are zero if it does not exist.
type stackFiles struct {
	key         string
	main, extra value  // two resources; main is also the stack's output
	grants      value  // a local value that feeds an unknown attribute of a new extra
	owner       int    // in net and app: the one that declares the moving object
	approvals   int    // that its .assize.yaml requires beyond those of assize.yaml
	appended    uint64 // a bit for each block at the end of a file that no plan shows
	remark      value  // a comment
}

// code returns the files without their comment.
func (f stackFiles) code() stackFiles {
	f.remark = 0
	return f
}

// rules are the requirements in assize.yaml.
type rules struct {
	Approvals                                             int  `json:",omitzero"`
	Owners, FourEyes, Checks, Teams, Mergeable, AllChecks bool `json:",omitzero"`
}

// The enforcement of the one policy.
const (
	noPolicy = iota
	softPolicy
	hardPolicy
)

type tree struct {
	stacks [slots]stackFiles
	rules  rules
	policy int

	moreOwners bool // policy_owners has the authors too
	routine    routine
}

func (t tree) code() tree {
	for slot, files := range t.stacks {
		t.stacks[slot] = files.code()
	}
	return t
}

func (t tree) has(slot int) bool { return slot != noSlot && t.stacks[slot].key != "" }

func mergeFile[T comparable](base, ours, theirs T, clean *bool) T {
	if ours == base {
		return theirs
	}
	*clean = *clean && (theirs == base || theirs == ours)
	return ours
}

// mergeTrees is a three-way merge, in which ours wins the conflicts.
func mergeTrees(base, ours, theirs tree) (t tree, clean bool) {
	clean = true
	t.rules = mergeFile(base.rules, ours.rules, theirs.rules, &clean)
	t.policy = mergeFile(base.policy, ours.policy, theirs.policy, &clean)
	t.moreOwners = mergeFile(base.moreOwners, ours.moreOwners, theirs.moreOwners, &clean)
	t.routine = mergeFile(base.routine, ours.routine, theirs.routine, &clean)
	for s, b := range base.stacks {
		o, th := ours.stacks[s], theirs.stacks[s]
		if o.key == "" || th.key == "" {
			t.stacks[s] = mergeFile(b, o, th, &clean)
			continue
		}
		t.stacks[s] = stackFiles{mergeFile(b.key, o.key, th.key, &clean), mergeFile(b.main, o.main, th.main, &clean), mergeFile(b.extra, o.extra, th.extra, &clean),
			mergeFile(b.grants, o.grants, th.grants, &clean), mergeFile(b.owner, o.owner, th.owner, &clean), mergeFile(b.approvals, o.approvals, th.approvals, &clean),
			mergeFile(b.appended, o.appended, th.appended, &clean), mergeFile(b.remark, o.remark, th.remark, &clean)}
	}
	return t, clean
}

type commit struct {
	tree
	id        string
	number    int
	parent    *commit // the first
	ancestors big.Int // a bit for each number, including its own
}

func (c *commit) contains(other *commit) bool { return c.ancestors.Bit(other.number) == 1 }

// A repository holds every commit, by number.
type repository struct {
	commits []*commit
	merges  map[[2]*commit]*commit // by base and head
}

func (r *repository) addCommit(t tree, parents ...*commit) *commit {
	c := &commit{tree: t, number: len(r.commits), id: fmt.Sprintf("c%07d%032d", len(r.commits), 0)}
	c.ancestors.SetBit(&c.ancestors, c.number, 1)
	for _, p := range slices.Backward(parents) {
		c.parent = p
		c.ancestors.Or(&c.ancestors, &p.ancestors)
	}
	r.commits = append(r.commits, c)
	return c
}

// lookUp accepts an ID, with or without the suffix for its parent.
func (r *repository) lookUp(id string) *commit {
	number, _ := strconv.Atoi(id[1:8])
	if strings.Contains(id, "~") { // further back than any history goes
		return r.commits[0]
	}
	if strings.HasSuffix(id, "^") {
		return r.commits[number].parent
	}
	return r.commits[number]
}

func (r *repository) mergeBase(a, b *commit) *commit {
	n := min(a.number, b.number)
	for !a.contains(r.commits[n]) || !b.contains(r.commits[n]) {
		n--
	}
	return r.commits[n]
}

func (r *repository) mergeCommits(ours, theirs *commit) (tree, bool) {
	return mergeTrees(r.mergeBase(ours, theirs).tree, ours.tree, theirs.tree)
}

// mergeKeepingBoth is [repository.mergeCommits], but keeps the blocks that both sides have appended to a file.
func (r *repository) mergeKeepingBoth(ours, theirs *commit) (tree, bool) {
	fork, left, right := r.mergeBase(ours, theirs).tree, ours.tree, theirs.tree
	for slot, files := range fork.stacks {
		a, b := &left.stacks[slot], &right.stacks[slot]
		bothAppend := a.appended != files.appended && b.appended != files.appended && a.appended&b.appended&files.appended == files.appended
		if bothAppend && a.key != "" && b.key != "" {
			a.appended |= b.appended
			b.appended = a.appended
		}
	}
	return mergeTrees(fork, left, right)
}

// mergeResult returns the commit that the server plans for a head and a base, which may be "", or nil for a conflict.
func (r *repository) mergeResult(baseID string, head *commit) *commit {
	if baseID == "" || head.contains(r.lookUp(baseID)) {
		return head
	}
	base := r.lookUp(baseID)
	parents := [2]*commit{base, head}
	if merged, clean := r.mergeCommits(head, base); clean && r.merges[parents] == nil {
		r.merges[parents] = r.addCommit(merged, base)
	}
	return r.merges[parents]
}

// configuresAbsentStack reports whether head changes the root settings, and lacks a stack that base has added.
func (r *repository) configuresAbsentStack(head, base *commit) bool {
	fork := r.mergeBase(head, base)
	for slot := range ext {
		if base.has(slot) && !fork.has(slot) && !head.has(slot) {
			return head.rules != fork.rules
		}
	}
	return false
}
