//go:build integration && unix

package modeltest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/internal/cli"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/rules"
)

// A command is one run of assize: its meaning according to the manual, and its results.
type command struct {
	verb     string
	all      bool
	destroy  bool
	named    bool     // by arguments, or by the working directory
	names    []string // those keys and patterns
	alone    bool     // one stack, without a rollout
	selected []string // stacks
	fromHere []string // the stacks that the arguments would select from the working directory
	sensible bool     // before it ran, there was no reason to refuse it

	environment string // the value of --environment

	plans      map[string]*plan // the last of each stack
	applied    []*plan          // completely
	broken     map[edge]bool    // see [memory]
	toolFailed bool
	newRollout bool
	exit       int
	output     string
}

func (c *command) makesPlans() bool { return c.verb == "plan" || c.verb == "destroy" }

func (c *command) applies() bool { return c.verb == "apply" || c.verb == "destroy" }

func (c *command) selects(key string) bool { return slices.Contains(c.selected, key) }

func (c *command) hasApplied(key string) bool {
	return slices.ContainsFunc(c.applied, func(p *plan) bool { return p.stack == key })
}

func (w *world) parseCommand(args []string) *command {
	c := &command{verb: args[0], all: slices.Contains(args, "--all"), plans: map[string]*plan{}, broken: map[edge]bool{}}
	c.destroy = c.verb == "destroy" || slices.Contains(args, "--destroy")
	patterns := slices.DeleteFunc(slices.Clone(args[1:]), func(arg string) bool { return strings.HasPrefix(arg, "-") })
	for _, arg := range args {
		if name, found := strings.CutPrefix(arg, environmentFlag); found {
			c.environment = name
		}
	}

	meansLastPlan := c.verb == "apply" && !c.all && len(patterns) == 0 && w.stacks[w.dir] == nil
	switch {
	case meansLastPlan && w.newest != nil && w.newest.alone && c.environment == "":
		c.alone, c.selected = true, w.newest.selected
	case meansLastPlan && w.newest != nil && (w.newest.alone || w.newest.verb == ""): // it may apply nothing
	case c.environment != "":
		w.selectEnvironment(c)
	case len(patterns) > 0:
		c.named, c.names = true, patterns
		c.alone = c.verb != "destroy" && len(patterns) == 1 && !strings.Contains(patterns[0], "*")
		c.selected, c.fromHere = w.match(".", patterns), w.match(w.dir, patterns)
		if slices.ContainsFunc(patterns, func(p string) bool { return len(w.match(".", []string{p})) == 0 }) {
			c.selected = nil
		}
	case !c.all && w.stacks[w.dir] != nil:
		c.named, c.alone, c.selected = true, c.verb != "destroy", []string{w.dir}
		c.names = c.selected
	case c.verb == "apply", c.verb == "discard" && !c.all:
		c.selected = slices.Clone(w.rollout)
	case c.all:
		c.selected = slices.Clone(w.order)
	}
	return c
}

// match returns the stacks that patterns select if they start at dir.
func (w *world) match(dir string, patterns []string) []string {
	return w.stacksWhere(func(key string) bool {
		return slices.ContainsFunc(patterns, func(pattern string) bool {
			pattern = path.Join(dir, pattern)
			if prefix, ok := strings.CutSuffix(pattern, "**"); ok {
				return strings.HasPrefix(key+"/", prefix)
			}
			matches, _ := path.Match(pattern, key)
			return matches
		})
	})
}

// runCommand runs assize and checks the guarantees.
func (w *world) runCommand(args ...string) *command {
	w.writeCheckout()
	c := w.parseCommand(args)
	c.sensible = w.isSensible(c)

	before := w.readRecord().ID
	w.running = c
	c.output, c.exit = w.execute(w.addOwnerFlags(args))
	c.newRollout = w.readRecord().ID != before
	fmt.Fprintf(&w.transcript, "%s$ assize %s\n%sexit %d\n\n", w.dir, strings.Join(w.addOwnerFlags(args), " "), c.output, c.exit)

	w.remember(c)
	w.checkCommand(c)
	w.previous = c
	if c.applies() {
		w.other.previous = nil
	}
	clear(w.faults)
	return c
}

// addOwnerFlags makes a command work on the plans of the acting user.
func (w *world) addOwnerFlags(args []string) []string {
	switch {
	case !w.isAssistant:
		return args
	case args[0] == "apply":
		return slices.Concat(args, []string{"--assistant", "--yes"})
	}
	return slices.Concat(args, []string{"--assistant"})
}

// execute runs the command line in this process, without a terminal.
func (w *world) execute(args []string) (output string, exit int) {
	listener, err := net.Listen("unix", os.Getenv("MODEL_SOCKET"))
	must(err)
	var serving sync.WaitGroup
	serving.Go(func() { w.serveTool(listener) })
	defer serving.Wait()
	defer listener.Close()

	if args[0] != "discard" && !slices.Contains(args, "report") { // a history must repeat exactly
		args = append(slices.Clone(args), "--parallel=1")
	}
	must(os.Chdir(filepath.Join(w.root, w.dir)))

	var out, errs bytes.Buffer
	globals := &cli.Globals{In: strings.NewReader(""), Out: &out, Err: &errs, Engines: []policy.Engine{rules.Engine{}}, Version: "dev", Now: time.Now}
	exit = cli.Run(context.Background(), globals, args)
	return out.String() + errs.String(), exit
}

// A record holds the only facts that the model takes from Assize's files. They tell whether a
// refused command got far enough to replace or extend the pending rollout.
type record struct {
	ID     string
	Stacks []member
}

type member struct{ Stack string }

func (w *world) readRecord() (r record) {
	name := "rollout.json"
	if w.isAssistant {
		name = "assistant-rollout.json"
	}
	if content, err := os.ReadFile(filepath.Join(w.root, ".assize", name)); err == nil {
		must(json.Unmarshal(content, &r))
	}
	return r
}
