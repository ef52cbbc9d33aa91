//go:build integration

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

func (r *round) countLines(line string) (n int) {
	for _, l := range r.journalLines() {
		if l == line {
			n++
		}
	}
	return n
}

func (r *round) readRecord() (rec api.Rollout, ok bool) {
	r.Helper()
	text, err := os.ReadFile(filepath.Join(r.dir, ".assize", "rollout.json"))
	if err == nil {
		err = json.Unmarshal(text, &rec)
	}
	if err != nil {
		r.Errorf("the record: %v", err)
	}
	return rec, err == nil
}

// checkStatus compares the rollout record with the journal and the states.
func (r *round) checkStatus() {
	r.Helper()
	for _, line := range r.journalLines() {
		if !strings.HasPrefix(line, "end ") && r.countLines(line)-r.base[line] > 1 {
			r.Errorf("%q %d times, of which a plan has seen %d", line, r.countLines(line), r.base[line])
		}
	}
	rec, ok := r.readRecord()
	if !ok || r.task.destroys != (rec.Kind == api.RolloutDestroy) {
		return
	}
	if len(rec.Stacks) == 0 && r.task.destroys { // planning was interrupted, and the plans were discarded
		return
	}
	if len(rec.Stacks) != 4 {
		r.Errorf("the record has %d stacks", len(rec.Stacks))
	}
	for _, s := range rec.Stacks {
		r.checkStack(s)
	}
}

func (r *round) checkStack(s api.StackResult) {
	r.Helper()
	name := strings.TrimPrefix(s.Stack, "stacks/")
	begun := r.changedSincePlan(name)
	warranted := r.hasWarrant(s.Stack)
	if begun && warranted {
		r.Errorf("%s: an apply was begun, and its plan can be applied again", s.Stack)
	}
	switch s.Status {
	case api.StackApplied:
		if why := r.remainingWork(name); why != "" {
			r.Errorf("%s is recorded as applied, but %s", s.Stack, why)
		}
	case api.StackPlanned, api.StackConditional, api.StackUnchanged, api.StackSkipped, api.StackBlocked:
		if begun {
			r.Errorf("%s is recorded as %s, but an apply started", s.Stack, s.Status)
		}
	case api.StackFailed, api.StackRefused:
		if s.Error == "" {
			r.Errorf("%s is %s without an error message", s.Stack, s.Status)
		}
		if begun && strings.Contains(s.Error, "nothing was applied") {
			r.Errorf("%s: something was: %s", s.Stack, s.Error)
		}
		if has := len(r.stateResources(name)) > 0; strings.Contains(s.Error, "the state has not changed") && has != r.task.destroys {
			r.Errorf("%s: it has: %s", s.Stack, s.Error)
		}
	case api.StackApplying:
	default:
		r.Errorf("%s is %q", s.Stack, s.Status)
	}
}

// changedSincePlan reports whether a resource was created or destroyed since the last plan.
func (r *round) changedSincePlan(name string) bool {
	return slices.ContainsFunc(r.journalLines(), func(line string) bool {
		_, address, _ := strings.Cut(line, " ")
		return strings.HasPrefix(address, name+".") && r.countLines(line) > r.base[line]
	})
}

// hasWarrant reports whether a stack has a plan that can be applied.
func (r *round) hasWarrant(key string) bool {
	path, instance, _ := strings.Cut(key, ":")
	home := filepath.Join(r.dir, filepath.FromSlash(path), ".assize")
	if instance != "" {
		home = filepath.Join(home, "instances", instance)
	}
	text, err := os.ReadFile(filepath.Join(home, "plan.warrant.json"))
	if err == nil && !json.Valid(text) {
		r.Errorf("the warrant of %s is cut short", key)
	}
	return err == nil
}

// stateResources maps the resources in a stack's state to whether they are untainted.
func (r *round) stateResources(name string) map[string]bool {
	r.Helper()
	path, instance, _ := strings.Cut(name, ":")
	text, err := os.ReadFile(filepath.Join(r.dir, "states", "stacks", path+"-"+instance+".tfstate"))
	if errors.Is(err, fs.ErrNotExist) || len(text) == 0 {
		return nil
	}
	var state struct {
		Resources []struct {
			Mode, Name string
			Instances  []struct{ Status string }
		}
	}
	if err := errors.Join(err, json.Unmarshal(text, &state)); err != nil {
		r.Errorf("the state of %s: %v", name, err)
	}
	found := map[string]bool{}
	for _, res := range state.Resources {
		if res.Mode == "managed" && len(res.Instances) == 1 {
			found[res.Name] = res.Instances[0].Status == ""
		}
	}
	return found
}

// remainingWork describes what is left to do in a stack, or returns "".
func (r *round) remainingWork(name string) string {
	found := r.stateResources(name)
	if r.task.destroys {
		if len(found) > 0 {
			return fmt.Sprintf("there is still %v", found)
		}
		return ""
	}
	for _, res := range []string{"one", "two"} {
		if !found[res] {
			return res + " is not in the state"
		}
		if r.countLines("end "+name+"."+res) == 0 {
			return res + " was not made"
		}
	}
	return ""
}

// leftBehind matches the files that killed processes leave.
var leftBehind = regexp.MustCompile(`/(tmp-|output-|\.assize-)|\.warrant\.json|\.tfplan|\.lock\.info$|/errored\.tfstate$`)

// assertFinished requires the same end result as an uninterrupted run.
func (r *round) assertFinished() {
	r.Helper()
	for _, name := range []string{"net", "zone:blue", "zone:green", "app"} {
		if why := r.remainingWork(name); why != "" {
			r.Errorf("in the end, of %s %s", name, why)
		}
	}
	// Drift fails for destroyed stacks, but still removes their leftover files.
	if code := r.runAssize("drift", "--all"); code != 0 && !r.task.destroys {
		r.Errorf("assize drift ends with %d", code)
	}
	r.awaitProcesses()
	rec, _ := r.readRecord()
	err := filepath.WalkDir(r.dir, func(path string, _ fs.DirEntry, err error) error {
		saved := filepath.Base(path) == "plan.tfplan" || filepath.Base(path) == "plan.warrant.json"
		if saved && rec.Counts.Unchanged > 0 { // a plan without changes is not applied, so it stays
			return err
		}
		if leftBehind.MatchString(strings.TrimPrefix(path, r.dir)) {
			r.Errorf("left behind: %s", path)
		}
		return err
	})
	if err != nil {
		r.Error(err)
	}
}
