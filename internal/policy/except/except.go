// Package except loads exception files and matches their entries to findings
// (docs/reference/exceptions.md). The caller supplies the current time.
package except

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A File is a parsed exceptions file. An invalid one has an Err and no entries.
type File struct {
	Path    string // as the user named it
	Digest  string // digest of the file's bytes; "" if they could not be read
	Entries []Entry
	Err     error

	// The stack that is being checked. Without Stack, entries that list stacks do not apply.
	Stack, Instance string
	Environment     string // without it, entries that list environments do not apply
}

// An Entry is one exception.
type Entry struct {
	api.Exception
	Rule    string // must equal the finding's rule
	Address plan.Glob
	Policy  string   // path of the only policy it applies to; "" for any
	Stacks  []string // globs of path or path:instance; nil is any
	Files   []string // globs of the file in which a check has a result; nil is any

	Environments []string // globs of environment names; nil is any

	anyAddress bool      // the entry has Files instead of an address
	until      time.Time // the first moment at which it has ended
}

// Missing returns a File for a path that could not be read.
func Missing(path string, err error) File { return File{Path: path, Err: err} }

// About returns the file with its entries' policy paths prefixed by dir, which is slash-separated,
// or "" for the current directory.
func (f File) About(dir string) File {
	f.Entries = slices.Clone(f.Entries)
	for i, e := range f.Entries {
		if dir != "" && e.Policy != "" && !path.IsAbs(e.Policy) {
			f.Entries[i].Policy = path.Join(dir, e.Policy)
		}
	}
	return f
}

// Expired reports whether the exception has ended.
func (e Entry) Expired(now time.Time) bool { return !now.Before(e.until) }

// coversFinding reports whether the exception applies to a finding. No glob matches a finding about the
// whole plan, so that a broad * cannot except one; only an explicitly empty address does
// (docs/reference/exceptions.md#fields).
func (e Entry) coversFinding(f api.Finding) bool {
	if e.Rule != f.Rule || e.Policy != "" && !e.namesPolicy(f.Policy) {
		return false
	}
	if e.Files != nil && !e.coversFile(f) {
		return false
	}
	if e.anyAddress {
		return true
	}
	if e.Address.String() == "" {
		return f.Address == "" || f.AddressInferred // the policy itself gave no address
	}
	return f.Address != "" && e.Address.Match(f.Address)
}

var lineSuffix = lazy.Regexp(`:\d+$`)

// coversFile reports whether a finding is in one of the exception's files. It matches only the findings of checks, such
// as scanners, because a policy finding's position is in the policy itself.
func (e Entry) coversFile(f api.Finding) bool {
	if f.Engine != api.Checks || len(f.Positions) == 0 {
		return false
	}
	file := lineSuffix().ReplaceAllString(f.Positions[0], "")
	return slices.ContainsFunc(e.Files, func(glob string) bool { return doublestar.MatchUnvalidated(glob, file) })
}

// namesPolicy reports whether the entry is about a policy, or about one of the
// comma-separated folders that were compiled into it.
func (e Entry) namesPolicy(policy string) bool {
	return slices.ContainsFunc(append(strings.Split(policy, ","), policy), func(p string) bool { return path.Clean(p) == path.Clean(e.Policy) })
}

// selectsEntry reports whether an entry applies to the stack that is being checked.
func (f File) selectsEntry(e Entry) bool {
	isInEnvironment := func(glob string) bool { return f.Environment != "" && plan.NewGlob(glob).Match(f.Environment) }
	if e.Environments != nil && !slices.ContainsFunc(e.Environments, isInEnvironment) {
		return false
	}
	return e.Stacks == nil || f.Stack != "" && slices.ContainsFunc(e.Stacks, func(glob string) bool {
		dir, instance, named := strings.Cut(glob, ":")
		return doublestar.MatchUnvalidated(dir, f.Stack) && (!named || f.Instance != "" && doublestar.MatchUnvalidated(instance, f.Instance))
	})
}

// Match returns the first exception that covers a finding and has not expired.
func (f File) Match(now time.Time) policy.ExceptionMatcher {
	return func(found api.Finding) *api.Exception {
		for i := range f.Entries {
			if e := &f.Entries[i]; !e.Expired(now) && e.coversFinding(found) && f.selectsEntry(*e) {
				return &e.Exception
			}
		}
		return nil
	}
}

// Used returns the exceptions that covered a finding of these verdicts, keyed by their position in
// a file.
func Used(plans []policy.EvaluatedPlan) map[string]bool {
	used := map[string]bool{}
	for _, j := range plans {
		for _, v := range j.Verdicts {
			for _, f := range v.Findings {
				if f.Exception != nil {
					used[f.Exception.At] = true
				}
			}
		}
	}
	return used
}

// Verdict returns the file's own verdict on one plan: an expired exception is a warning, one that
// covered nothing in any plan a note, and a file that cannot be used is errored
// (docs/reference/exceptions.md#results).
func (f File) Verdict(p *plan.Plan, used map[string]bool, now time.Time) api.Verdict {
	v := api.Verdict{
		Path: f.Path, Engine: api.Exceptions, Evaluator: evaluator, Digest: f.Digest, Input: p.Digest,
		Enforcement: api.HardMandatory, Outcome: api.Passed, Notes: f.unusedNotes(used, now),
	}
	if f.Err != nil {
		v.Outcome, v.Error, v.Hint = api.Errored, f.Err.Error(), problem.Hint(f.Err)
	}
	for _, e := range f.Entries {
		if e.Expired(now) && f.selectsEntry(e) {
			v.Findings = append(v.Findings, e.expiredFinding(f.Path))
		}
	}
	return policy.Scrub(v, p)
}

// evaluator is the name and version of the rules by which exceptions are matched.
const evaluator = "assize exceptions 1"

func (e Entry) expiredFinding(file string) api.Finding {
	return api.Finding{
		Policy: file, Engine: api.Exceptions, Rule: "expired-exception", Level: api.Warn, Positions: []string{e.At},
		Message: fmt.Sprintf("the exception from %s has expired (%s); renew or remove it. Owner: %s; reason: %s", e, e.Expires, e.Owner, e.Reason),
	}
}

// String returns a human-readable name for the exception.
func (e Entry) String() string {
	if e.Files != nil && e.Address.String() == "" {
		return "rule " + e.Rule + " in " + strings.Join(e.Files, ", ")
	}
	if e.Address.String() == "" {
		return "rule " + e.Rule + " for the whole plan"
	}
	return "rule " + e.Rule + " at " + e.Address.String()
}

// shownMax limits the exceptions listed in a note. In a file shared by many stacks, few apply to
// each.
const shownMax = 5

func (f File) unusedNotes(used map[string]bool, now time.Time) []string {
	var notes []string
	n := 0
	for _, e := range f.Entries {
		if e.Expired(now) || used[e.At] || !f.selectsEntry(e) {
			continue
		}
		n++
		if n <= shownMax {
			notes = append(notes, fmt.Sprintf("the exception from %s (%s) covers nothing here", e, e.At))
		}
	}
	if n > shownMax {
		notes = append(notes, fmt.Sprintf("and %d more exceptions cover nothing here", n-shownMax))
	}
	return notes
}
