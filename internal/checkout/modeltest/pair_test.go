//go:build integration && unix

package modeltest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file plays two users who move an object or a state, each in a clone of one repository.

// moving is the resource that moves. No two stacks declare it at once.
const moving = "orders"

var pairStacks = []string{"dev/app", "dev/data", "dev/net"}

// A tree is the configuration in a commit or a work tree.
type tree map[string]*config

func (t tree) clone() tree {
	copied := tree{}
	for key, c := range t {
		copied[key] = c.clone()
	}
	return copied
}

// findDeclarer returns the stack that declares a resource, or "".
func (t tree) findDeclarer(name string) string {
	for key, c := range t {
		if _, declared := c.resources[name]; declared {
			return key
		}
	}
	return ""
}

type mainCommit struct {
	id   string
	tree tree
}

// A workplace is one user's clone, on a branch.
type workplace struct {
	root          string
	files         map[string]string
	tree          tree
	base, fetched int    // positions on main
	applied       []tree // the destinations that have taken objects here, each with only that entry

	owed    *entry // the entry that the last edit needs, until it is written correctly
	attempt *entry // a wrong form of it in the work tree
}

// An entry is a move with its destination.
type entry struct {
	destination string
	move
}

// A pair is both users, of whom one is at work.
type pair struct {
	*world
	main        []mainCommit
	here, other *workplace

	output  string // of the last command
	planned string // the selection of a harmless plan, if that was the last step
	warned  bool   // the last step was a plan that suspects a move
	excused bool   // an apply has done harm that nothing in its clone foretold, so the history is over
}

func newPair(w *world) *pair {
	w.cloud = cloud{objects: map[string]object{}, states: map[string]state{}}
	w.stacks, w.order = tree{}, nil
	for i, key := range pairStacks {
		c := newConfig(key)
		c.resources[label(key)], c.outputs["name"] = resource{value: expression{literal: "blue"}}, expression{literal: "blue"}
		if i == 0 {
			c.resources[moving] = resource{value: expression{literal: "blue"}}
		}
		w.addStack(key, c)
		p := &plan{config: c}
		must(w.computePlan(p))
		w.applyPlan(p)
	}

	t := &pair{world: w, here: newWorkplace(w.root, "first", w.stacks), other: newWorkplace(w.root, "second", w.stacks)}
	w.checkPairApply = t.checkApply
	t.enter()
	t.commit()
	t.switchClone()
	t.pull()
	return t
}

// newWorkplace makes a clone that shares Git's objects with the other, so that a fetch only writes a ref.
func newWorkplace(parent, name string, first tree) *workplace {
	p := &workplace{root: filepath.Join(parent, name), files: map[string]string{}, tree: first.clone()}
	writeFile(filepath.Join(p.root, ".git/HEAD"), "ref: refs/heads/work\n")
	writeFile(filepath.Join(p.root, ".git/refs/remotes/origin/HEAD"), "ref: refs/remotes/origin/main\n")
	writeFile(filepath.Join(p.root, ".git/info/exclude"), "states\n.terraform\n")
	must(os.MkdirAll(filepath.Join(parent, "objects"), 0o700))
	must(os.Symlink(filepath.Join(parent, "objects"), filepath.Join(p.root, ".git/objects")))
	return p
}

func (t *pair) enter() {
	t.root, t.files, t.stacks = t.here.root, t.here.files, t.here.tree
	t.writeCheckout()
	t.writeStates()
}

func (t *pair) switchClone() {
	t.here, t.other = t.other, t.here
	t.enter()
}

func (t *pair) runGit(args ...string) {
	options := []string{"-C", t.root, "-c", "user.name=t", "-c", "user.email=t@example.test", "-c", "maintenance.auto=false"}
	if out, err := exec.Command("git", append(options, args...)...).CombinedOutput(); err != nil {
		panic(fmt.Sprint(err, string(out)))
	}
}

func (t *pair) commit() {
	t.writeCheckout()
	t.runGit("add", "-A")
	t.runGit("commit", "-q", "--allow-empty", "-m", "Change")
	id := strings.TrimSpace(readFile(filepath.Join(t.root, ".git/refs/heads/work")))
	t.main = append(t.main, mainCommit{id, t.here.tree.clone()})
	t.updateMain()
}

func (t *pair) fetch() {
	t.here.fetched = len(t.main) - 1
	writeFile(filepath.Join(t.root, ".git/refs/remotes/origin/main"), t.main[t.here.fetched].id)
}

func (t *pair) updateMain() {
	t.fetch()
	t.here.base = t.here.fetched
	writeFile(filepath.Join(t.root, ".git/refs/heads/main"), t.main[t.here.base].id)
}

// pull abandons the user's edits for a new branch.
func (t *pair) pull() {
	t.updateMain()
	t.restore(t.here.base)
	t.runGit("reset", "-q", "main")
}

func (t *pair) restore(position int) {
	t.here.tree, t.here.owed, t.here.attempt = t.main[position].tree.clone(), nil, nil
	t.enter()
}

// step runs one line of a history. A step that does not fit does nothing.
func (t *pair) step(line string) {
	if t.violation != nil || t.excused {
		return
	}
	t.history = append(t.history, line)
	verb, argument, _ := strings.Cut(line, " ")
	if verb != "apply" {
		t.planned = ""
		t.warned = false
	}

	switch verb {
	case "plan", "apply":
		t.runCommand(verb, argument)
	case "follow":
		t.followHints()
	case "settle":
		t.checkConvergence()
	case "switch":
		t.switchClone()
	case "fetch":
		t.fetch()
	case "pull":
		t.pull()
	case "revert":
		t.restore(max(0, t.here.base-1))
	case "declare":
		t.declare(argument)
	default:
		if t.here.owed == nil {
			t.edit(verb, argument)
		}
	}
}

func (t *pair) edit(verb, key string) {
	switch declarer := t.here.tree.findDeclarer(moving); verb {
	case "merge":
		if t.here.base == len(t.main)-1 {
			t.commit()
		}
	case "move":
		if declarer != "" && declarer != key {
			t.stacks[key].resources[moving] = t.stacks[declarer].resources[moving]
			t.stacks[declarer].removeResource(moving)
			t.here.owed = &entry{key, move{declarer, moving, moving}}
		}
	case "readdress":
		t.stacks[key].state = fmt.Sprint(key, "-", len(t.history))
		t.here.owed = &entry{key, move{source: key}}
	case "delete":
		t.stacks[key].removeResource(moving)
	case "hotfix":
		t.stacks[key].removeResource(label(key))
	case "drop-entries":
		for _, c := range t.stacks {
			c.moved = nil
		}
	default:
		panic("unknown step " + verb)
	}
}

// declare writes the entry that the last edit needs, perhaps with a mistake.
func (t *pair) declare(mistake string) {
	p := t.here
	if p.owed == nil {
		return
	}
	if p.attempt != nil {
		t.removeEntry(*p.attempt)
	}
	e := *p.owed
	p.attempt = &e
	switch {
	case mistake == "" || e.from == "":
		p.owed, p.attempt = nil, nil
	case mistake == "misspelt":
		e.from, e.to = "order", "order"
	case mistake == "wrong-stack":
		e.source += "s"
	case mistake == "unreadable":
		e.from += "[0]"
	}
	t.addEntry(e)
}

func (t *pair) addEntry(e entry) {
	t.removeEntry(e)
	t.stacks[e.destination].moved = append(t.stacks[e.destination].moved, e.move)
}

func (t *pair) removeEntry(e entry) {
	c := t.stacks[e.destination]
	c.moved = slices.DeleteFunc(c.moved, func(m move) bool { return m == e.move })
}

var suggestedEntry = regexp.MustCompile(`add to (\S+)/\.assize\.yaml: moved: \[\{stack: ([\w/]+)(?:, from: \w+\.(\w+))?\}\]`)

// followHints adds the entries that the last command has suggested, and reports whether there were any.
func (t *pair) followHints() bool {
	found := suggestedEntry.FindAllStringSubmatch(t.output, -1)
	for _, match := range found {
		e := entry{match[1], move{match[2], match[3], match[3]}}
		if owed := t.here.owed; owed != nil && *owed == e {
			t.declare("")
		}
		t.addEntry(e)
	}
	t.output = ""
	return len(found) > 0
}
