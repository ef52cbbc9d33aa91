package settings

import (
	"slices"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/strict"
)

// The stages of a [Check].
const (
	BeforePlan = "before_plan"
	AfterPlan  = "after_plan"
)

const (
	checksMax           = 32
	checkCommandMax     = 8000 // bytes
	checkTimeoutDefault = 10 * time.Minute
	checkTimeoutMax     = time.Hour
)

// A Check is a command whose report becomes findings (docs/guides/checks.md).
type Check struct {
	Name        string
	Command     string // for sh, in the stack's directory
	Format      string // sarif, infracost or exit-code
	Stage       string
	Enforcement api.Enforcement
	Stacks      []string // globs of path or path:instance; empty means all
	Timeout     time.Duration
	Secrets     []string // names of environment variables
	// Files are globs, relative to the root, of the check's own files. The check ignores a pull request's changes to
	// them.
	Files []string
	// Scans are globs of the files that the check examines. Unless Scans is nil, the check takes only these files and
	// the code from a pull request.
	Scans []string

	ExcludeStacks  []string // globs as in Stacks; an exclusion wins
	BlockUnchanged bool     // findings in code that a pull request leaves unchanged also block it
	MinSeverity    string   // the lowest level of SARIF that denies; "" for the default

	At Position
}

// Binds reports whether the check covers a directory, or some of its instances.
func (c Check) Binds(path string) bool {
	return !matchesStack(c.ExcludeStacks, stack.Key{Path: path}) && (len(c.Stacks) == 0 || slices.ContainsFunc(c.Stacks, func(glob string) bool {
		dirs, _, _ := strings.Cut(glob, ":")
		return doublestar.MatchUnvalidated(dirs, path)
	}))
}

// Covers reports whether the check runs for a stack.
func (c Check) Covers(k stack.Key) bool {
	return !matchesStack(c.ExcludeStacks, k) && (len(c.Stacks) == 0 || matchesStack(c.Stacks, k))
}

func matchesStack(globs []string, k stack.Key) bool {
	return slices.ContainsFunc(globs, func(glob string) bool {
		dirs, instances, named := strings.Cut(glob, ":")
		return doublestar.MatchUnvalidated(dirs, k.Path) && (!named || k.Instance != "" && doublestar.MatchUnvalidated(instances, k.Instance))
	})
}

// WithChecksOf returns a copy of r with only the checks that run for a stack.
func (r Root) WithChecksOf(k stack.Key) *Root {
	r.Checks = slices.DeleteFunc(slices.Clone(r.Checks), func(c Check) bool { return !c.Covers(k) })
	return &r
}

const checkNamePattern = `^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$`

var (
	checkName       = lazy.Regexp(checkNamePattern)
	checkSecretName = lazy.Regexp(`^[A-Za-z_][A-Za-z0-9_]*$`)
	// withheldFromChecks matches cloud credentials, and the variables that control a check's process.
	withheldFromChecks = lazy.Regexp(`(?i)^((AWS|ARM|AZURE|GOOGLE|GCLOUD|CLOUDSDK|ACTIONS|ASSIZE|TF|TFC|TFE|LD)_\w*|PATH|HOME|TMPDIR)$`)
)

func (r *reader) readChecks(policies []Policy) []Check {
	var out []Check
	for i, item := range r.readItems("checks") {
		entry := r.entryReader("checks", i, item, "name", "command", "format", "stage", "enforcement", "stacks", "timeout", "secrets", "files",
			"block_unchanged", "min_severity", "exclude_stacks", "scans")
		c := entry.readCheck(item)
		taken := slices.ContainsFunc(out, func(other Check) bool { return other.Name == c.Name }) ||
			slices.ContainsFunc(policies, func(p Policy) bool { return p.Path == c.Name })
		if taken && c.Name != "" {
			entry.Fault(item, "name %q is already that of a check or a policy", strict.Cut(c.Name))
		}
		if i == checksMax {
			entry.Fault(item, "the limit is %d checks", checksMax)
		}
		out = append(out, c)
	}
	if r.shape != nil {
		e := r.withShape("checks")
		e.readCheck(strict.Node{})
		e.shape.Schema["required"] = []string{"name", "command"}
		r.shape.Set("checks", map[string]any{"type": "array", "items": e.shape.Schema, "maxItems": checksMax})
	}
	return out
}

func (r *reader) readCheck(item strict.Node) Check {
	c := Check{At: r.positionOf(item), Name: r.requiredText(item, "name"), Command: r.requiredText(item, "command")}
	r.shape.Set("name", map[string]any{"type": "string", "pattern": checkNamePattern})
	if c.Name != "" && !checkName().MatchString(c.Name) {
		r.Fault(r.Got["name"], "invalid name %q: must have at most 64 letters, digits, dashes and underscores", strict.Cut(c.Name))
	}
	if len(c.Command) > checkCommandMax || strings.Contains(c.Command, "\x00") {
		r.Fault(r.Got["command"], "command must have at most %d bytes and no NUL; move it to a script", checkCommandMax)
	}
	c.Format = r.readWord("format", "exit-code", "sarif", "infracost", "exit-code").Value
	c.Stage = r.readWord("stage", AfterPlan, BeforePlan, AfterPlan).Value
	if c.Format == "infracost" && c.Stage == BeforePlan && strings.Contains(c.Command, "ASSIZE_PLAN_JSON") {
		r.Fault(r.Got["stage"], "an estimate from ASSIZE_PLAN_JSON needs stage: after_plan")
	}
	c.Enforcement = api.Enforcement(r.readWord("enforcement", string(api.HardMandatory),
		string(api.Advisory), string(api.SoftMandatory), string(api.HardMandatory)).Value)
	c.Stacks, c.ExcludeStacks = r.checkStacks("stacks"), r.checkStacks("exclude_stacks")
	c.Timeout = r.checkTimeout()
	c.Secrets = r.checkSecrets()
	c.Files = r.readGlobs("files")
	c.Scans = r.readGlobs("scans")
	if _, declared := r.Got["scans"]; declared && c.Scans == nil {
		c.Scans = []string{}
	}
	c.BlockUnchanged = r.readFlag("block_unchanged", false).Value
	c.MinSeverity = r.readWord("min_severity", "", "note", "warning", "error").Value
	if c.MinSeverity != "" && c.Format != "sarif" {
		r.Fault(r.Got["min_severity"], "min_severity needs format: sarif, because other reports have no severities")
	}
	return c
}

func (r *reader) requiredText(item strict.Node, name string) string {
	r.shape.Set(name, map[string]any{"type": "string", "minLength": 1})
	v, ok := r.Got[name]
	if !ok {
		r.Fault(item, "%s is required", name)
		return ""
	}
	return r.Prose(v, name)
}

func (r *reader) checkStacks(key string) []string {
	globs := r.readGlobs(key)
	for i, glob := range globs {
		dirs, instances, named := strings.Cut(glob, ":")
		if named && wrongGlob(glob) == "" && (wrongGlob(dirs) != "" || wrongGlob(instances) != "") {
			r.Fault(r.Got[key].Items[i], "%s: invalid pattern %q: must be PATH or PATH:INSTANCE, such as infra/**:prod", key, strict.Cut(glob))
		}
	}
	return globs
}

func (r *reader) checkTimeout() time.Duration {
	text := r.readOptional("timeout").Value
	if text == "" {
		return checkTimeoutDefault
	}
	timeout, err := time.ParseDuration(text)
	if err != nil || timeout < time.Second || timeout > checkTimeoutMax {
		r.Fault(r.Got["timeout"], "invalid timeout %q: must be a duration from 1s to 1h, such as 5m", strict.Cut(text))
	}
	return timeout
}

func (r *reader) checkSecrets() []string {
	names := r.readLiterals("secrets")
	for i, name := range names {
		switch item := r.Got["secrets"].Items[i]; {
		case name == "": // the empty name has already been reported
		case !checkSecretName().MatchString(name):
			// An invalid name may be the secret's value, so the error does not quote it.
			r.Fault(item, "secrets: entry %d must be the name of an environment variable", i+1)
		case withheldFromChecks().MatchString(name):
			r.Fault(item, "secrets: a check cannot get %s, because it runs without cloud credentials and the tool's settings", strict.Cut(name))
		}
	}
	return names
}
