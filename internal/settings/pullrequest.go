package settings

import (
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/strict"
)

// entriesMax bounds the entries of branches, trusted_bots, policy_owners and apply.require_checks.
const entriesMax = 100

// A Branch is an environment branch: its stacks are applied from pull requests into it.
type Branch struct {
	Name   string
	Stacks []string // keys, directories or globs
	At     Position
}

func (r *reader) readDuration(key string, hoursMax int) Positioned[time.Duration] {
	text := r.readOptional(key)
	if text.At == (Position{}) {
		return Positioned[time.Duration]{}
	}
	wait, err := time.ParseDuration(text.Value)
	if err != nil || wait < 0 || wait > time.Duration(hoursMax)*time.Hour {
		r.Fault(r.Got[key], "invalid %s %q: must be a duration from 0s to %dh, such as 20m", key, strict.Cut(text.Value), hoursMax)
	}
	return Positioned[time.Duration]{Value: wait, At: text.At}
}

// readNames reads a bounded list of strings. want describes those that valid accepts.
func (r *reader) readNames(key string, valid func(string) bool, want string) Positioned[[]string] {
	names := r.readLiterals(key)
	v, ok := r.Got[key]
	if !ok {
		return Positioned[[]string]{}
	}
	if len(names) > entriesMax {
		r.Fault(v, "%s has %d entries; the limit is %d", key, len(names), entriesMax)
	}
	for i, name := range names {
		if name != "" && !valid(name) {
			r.Fault(v.Items[i], "%s: invalid entry %q: must be %s", key, strict.Cut(name), want)
		}
	}
	return Positioned[[]string]{Value: names, At: r.positionOf(v)}
}

func (p *Positioned[T]) overrideWith(other Positioned[T]) {
	if other.At != (Position{}) {
		*p = other
	}
}

const whenReady = "_when_ready"

// MergeMethod returns the method of apply.auto_merge, or "" if that is off. withoutApply means
// that an approved pull request is also merged if its stacks have no changes.
func (a ApplyPolicy) MergeMethod() (method string, withoutApply bool) {
	if a.AutoMerge.Value == "off" {
		return "", false
	}
	return strings.CutSuffix(a.AutoMerge.Value, whenReady)
}

// autoMerge reads apply.auto_merge, which is valid only if pull requests are applied before they are merged.
func (r *reader) autoMerge(mode Text) Text {
	if v := r.Got["auto_merge"]; v.Kind == strict.Boolean {
		r.Fault(v, "auto_merge is a merge method; set it to merge, squash or rebase, or to off")
		return Text{}
	}
	method := r.readWord("auto_merge", "off", "off", "merge", "squash", "rebase", "merge"+whenReady, "squash"+whenReady, "rebase"+whenReady)
	if method.Value != "off" && mode.Value == "on_merge" {
		r.Fault(r.Got["auto_merge"], "auto_merge cannot be combined with mode: on_merge, where the merge comes before the apply; remove one")
	}
	return method
}

var forgeLogin = lazy.Regexp(`^\w[\w.-]{0,99}(\[bot\])?$`)

func (r *reader) trustedBots() Positioned[[]string] {
	return r.readNames("trusted_bots", forgeLogin().MatchString, `a login, such as "renovate[bot]"`)
}

// PolicyOwners are the forge's users and teams who may override the repository's soft-mandatory policies and checks.
type PolicyOwners struct{ Users, Teams Positioned[[]string] }

var forgeTeam = lazy.Regexp(`^\w[\w./-]{0,199}$`)

func (r *reader) readPolicyOwners() PolicyOwners {
	owners := r.childReader("policy_owners", "users", "teams")
	return PolicyOwners{
		Users: owners.readNames("users", forgeLogin().MatchString, "a login on the forge, without @"),
		Teams: owners.readNames("teams", forgeTeam().MatchString, "a team's name as in its URL, such as security or acme/security"),
	}
}

var branchName = lazy.Regexp(`^[^\x00-\x20\x7f~^:?*\[\\]{1,200}$`)

// ValidBranch reports whether a name can be a key of branches.
func ValidBranch(name string) bool {
	invalid := func(segment string) bool {
		return segment == "" || segment[0] == '.' || strings.HasSuffix(segment, ".lock") || strings.HasSuffix(segment, ".")
	}
	return branchName().MatchString(name) && !strings.Contains(name, "..") && !strings.Contains(name, "@{") &&
		!slices.ContainsFunc(strings.Split(name, "/"), invalid)
}

// readBranches reads the environment branches in the order of the file.
func (r *reader) readBranches() []Branch {
	patterns := textsSchema()
	patterns["minItems"] = 1
	r.shape.Set("branches", map[string]any{"type": "object", "maxProperties": entriesMax, "additionalProperties": patterns})
	members := r.readMembers("branches")
	if len(members) > entriesMax {
		r.Fault(r.Got["branches"], "branches has %d entries; the limit is %d", len(members), entriesMax)
	}
	var out []Branch
	for _, m := range members {
		name := m.Key.Text
		if !ValidBranch(name) {
			r.Fault(m.Key, "branches: invalid branch %q: must be one branch's name of at most 200 characters, not a pattern", strict.Cut(name))
			continue
		}
		entry := newReader(r.Diagnostics, r.File, "branches", r.Got["branches"])
		entry.Got = map[string]strict.Node{name: m.Value}
		if m.Value.Kind == strict.List && len(m.Value.Items) == 0 {
			r.Fault(m.Value, "branches: %s has no stacks; list some or remove it", name)
		}
		out = append(out, Branch{Name: name, Stacks: entry.readGlobs(name), At: r.positionOf(m.Key)})
	}
	return out
}
