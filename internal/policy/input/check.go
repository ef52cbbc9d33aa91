package input

import (
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/support/problem"
)

// checkDocument validates the rules that a document's type cannot express. It runs on built documents as
// well as parsed ones, so that a projection bug is an error rather than bad input.
func (c Contract) checkDocument(d *api.PolicyInput) error {
	subject, other := d.Stack, d.Workspace
	if c.bare {
		subject, other = other, subject
	}
	switch {
	case d.Version != c.InputVersion:
		return invalidError("version", "is not %s", c.InputVersion)
	case other != nil:
		return invalidError("", "%s must identify the stack only with %s", c.InputVersion, c.Subject)
	case subject == nil:
		return invalidError(c.Subject, "is missing")
	case c.bare != (d.Plan == nil):
		return invalidError("plan", "is required by %s and not allowed in other versions", Assize().InputVersion)
	case c.bare && d.Run.CostEstimate != nil:
		return invalidError("run.cost_estimate", "is not allowed in %s", c.InputVersion)
	case d.ResourceChanges == nil:
		return invalidError("resource_changes", "is null; an empty plan has []")
	}
	for _, err := range []error{checkSource(d.Run.Kind, d.Source), c.checkSubject(subject), checkPlan(d.Plan), c.checkInvocations(d.ActionInvocations)} {
		if err != nil {
			return err
		}
	}
	return c.checkChanges(d.ResourceChanges)
}

// invalidError returns an error with the path and the rule. It quotes no values except addresses, since
// a rejected document may contain anything.
func invalidError(at, format string, args ...any) error {
	if at != "" {
		at += " "
	}
	return problem.New(api.Invalid, "policy input: %s%s", at, fmt.Sprintf(format, args...)).WithHint(hint)
}

// IDs end up in the evaluator's logs, headers and file names, so they may not contain spaces,
// control characters or line breaks. Abbreviated commits are rejected because they can be or become
// ambiguous.
var (
	commit        = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[0-9a-f]{40}$`) })
	configuration = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^cfg_[0-9A-Za-z]{1,124}$`) })
	identifier    = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[!-~]{1,128}$`) })
)

// checkSource checks that the source matches the kind: a policy that trusts the commit of a tracked
// run must never see a user-supplied one (docs/reference/policy-input.md#fields).
func checkSource(kind api.RunKind, s api.InputSource) error {
	switch kind {
	case api.ManualRun:
		if s.CommitSHA != nil {
			return invalidError("source.commit_sha", "must be null for a manual run")
		}
		if !configuration().MatchString(s.RepositoryID) {
			return invalidError("source.repository_id", "must be a configuration id (cfg_...) for a manual run")
		}
	case api.TrackedRun, api.SpeculativeRun:
		if s.CommitSHA == nil || !commit().MatchString(*s.CommitSHA) {
			return invalidError("source.commit_sha", "must be 40 lower-case hexadecimal digits for a %s run", kind)
		}
		// The prefix cfg_ identifies uploaded configurations. Keep those IDs apart from repository IDs, because
		// policies may trust a repository more than an upload.
		if !identifier().MatchString(s.RepositoryID) || strings.HasPrefix(s.RepositoryID, "cfg_") {
			return invalidError("source.repository_id", "must be a repository id for a %s run", kind)
		}
	default:
		return invalidError("run.kind", "must be manual, tracked or speculative")
	}
	// Require one spelling per directory, so that policies can compare strings. A backslash is a
	// separator only on some systems.
	if !fs.ValidPath(s.WorkingDirectory) || strings.ContainsAny(s.WorkingDirectory, "\\\x00\n\r") {
		return invalidError("source.working_directory", "must be a relative path in the repository, such as . or infra/prod")
	}
	return nil
}

// checkSubject requires valid UTF-8. JSON would replace invalid bytes, and the digest would then
// identify another stack.
func (c Contract) checkSubject(s *api.InputSubject) error {
	if s.ID == "" || len(s.ID) > 512 || !utf8.ValidString(s.ID) || strings.ContainsFunc(s.ID, isControl) {
		return invalidError(c.Subject+".id", "must be 1 to 512 bytes without control characters")
	}
	if s.Metadata == nil {
		return invalidError(c.Subject+".metadata", "is null; use {} for no metadata")
	}
	for k, v := range s.Metadata {
		if k == "" || !utf8.ValidString(k) || !utf8.ValidString(v) {
			return invalidError(c.Subject+".metadata", "has an empty key or invalid UTF-8")
		}
	}
	return nil
}

func isControl(r rune) bool { return r < ' ' || r == 0x7f }

// checkPlan validates the document's plan member. p is nil if the contract has no such member; the caller has already
// checked that it is present where required.
func checkPlan(p *api.InputPlan) error {
	switch {
	case p == nil:
		return nil
	case p.Deferred < 0 || p.Targets == nil || p.Replace == nil:
		return invalidError("plan", "has a negative number, or null for a list")
	case !utf8.ValidString(strings.Join(slices.Concat(p.Targets, p.Replace, p.Exclude, p.Options), "\n")):
		return invalidError("plan", "has an address with invalid UTF-8")
	}
	return nil
}

func (c Contract) checkInvocations(all []api.InputInvocation) error {
	for i, in := range all {
		at := fmt.Sprintf("action_invocations[%d]", i)
		switch {
		case c.bare:
			return invalidError(at, "is not part of %s", c.InputVersion)
		case in.Address == "" || in.Type == "":
			return invalidError(at, "has no address or no type")
		case !isMarks(in.ConfigUnknown) || !isMarks(in.ConfigSensitive):
			return invalidError(at, "has a config_unknown or config_sensitive that is not a map of booleans")
		case !isMasked(in.ConfigValues, in.ConfigSensitive):
			return invalidError(at+".config_values", "shows a value that config_sensitive marks as sensitive")
		}
	}
	return nil
}

// checkChanges rejects changes that would let a policy mistake one object for another
// (docs/reference/policy-input.md#fields).
func (c Contract) checkChanges(changes []api.InputChange) error {
	type identity struct{ address, deposed string }
	known := map[identity]bool{}
	for i := range changes {
		ch := &changes[i]
		at := fmt.Sprintf("resource_changes[%d]", i)
		if err := c.checkChange(at, ch); err != nil {
			return err
		}
		id := identity{ch.Address, ch.Deposed}
		if known[id] && c.bare {
			return invalidError(at, "repeats the address %s: %s cannot tell a deposed object from the current one", ch.Address, c.InputVersion)
		}
		if known[id] {
			return invalidError(at, "repeats an address and deposed key: %s %s", ch.Address, ch.Deposed)
		}
		known[id] = true
	}
	return nil
}

// checkChange requires the fields that policies select by. A change without type, mode or provider
// would be skipped by every rule that names one.
func (c Contract) checkChange(at string, ch *api.InputChange) error {
	more := ch.Deposed+ch.PreviousAddress+ch.Mode+ch.Type+ch.Name+ch.ActionReason != "" || ch.Importing || ch.Change.AfterUnknown != nil
	switch {
	case ch.Address == "":
		return invalidError(at, "has no address")
	case ch.ProviderName == "":
		return invalidError(at, "(%s) has no provider_name", ch.Address)
	case c.bare && more:
		return invalidError(at, "has a field that %s does not have", c.InputVersion)
	case !c.bare && ch.Mode != "managed" && ch.Mode != "data" && ch.Mode != "ephemeral":
		return invalidError(at+".mode", "must be managed, data or ephemeral")
	case !c.bare && (ch.Type == "" || ch.Name == ""):
		return invalidError(at, "(%s) has no type or no name", ch.Address)
	case !isTuple(ch.Change.Actions):
		return invalidError(at+".change.actions", "is an unknown action (%s)", ch.Address)
	}
	return c.checkDelta(at+".change", &ch.Change)
}

// isTuple reports whether actions is a combination that the tools produce
// (docs/reference/policy-input.md#fields).
func isTuple(actions []string) bool {
	switch strings.Join(actions, ",") {
	case "no-op", "create", "read", "update", "delete", "forget":
		return len(actions) == 1
	case "delete,create", "create,delete", "create,forget", "forget,create":
		return len(actions) == 2 // the single element "delete,create" would join to the same text
	}
	return false
}

// checkDelta independently verifies that marked values were removed, to catch redaction bugs.
func (c Contract) checkDelta(at string, d *api.InputDelta) error {
	for _, side := range []struct {
		name         string
		value, marks any
	}{{"before", d.Before, d.BeforeSensitive}, {"after", d.After, d.AfterSensitive}} {
		_, object := side.value.(map[string]any)
		switch {
		case side.value != nil && !object:
			return invalidError(at+"."+side.name, "is neither an object nor null")
		case !isMarks(side.marks):
			return invalidError(at+"."+side.name+"_sensitive", "must be a map of booleans")
		case !isMasked(side.value, side.marks):
			return invalidError(at+"."+side.name, "shows a value that %s_sensitive calls sensitive", side.name)
		}
	}
	if !c.bare && !isMarks(d.AfterUnknown) {
		return invalidError(at+".after_unknown", "must be a map of booleans")
	}
	return nil
}

// isMarks reports whether m consists of booleans, objects and lists alone. A
// text "true" or a null would be read differently by each policy.
func isMarks(m any) bool {
	switch m := m.(type) {
	case bool:
		return true
	case []any:
		for _, e := range m {
			if !isMarks(e) {
				return false
			}
		}
		return true
	case map[string]any:
		for _, e := range m {
			if !isMarks(e) {
				return false
			}
		}
		return true
	}
	return false
}

// isMasked reports whether v is redacted wherever marks is true. Marks that do not match the value's
// shape could apply to any part of it (docs/reference/policy-input.md#sensitive-values).
func isMasked(v, marks any) bool {
	if v == nil || !mark.Any(marks) {
		return true
	}
	switch m := marks.(type) {
	case map[string]any:
		object, ok := v.(map[string]any)
		for k, e := range m {
			ok = ok && isMasked(object[k], e)
		}
		return ok
	case []any:
		list, ok := v.([]any)
		if !ok || len(list) != len(m) {
			return false
		}
		for i, e := range m {
			ok = ok && isMasked(list[i], e)
		}
		return ok
	}
	return false
}
