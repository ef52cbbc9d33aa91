// Package checkspec defines a check and its result as they pass between a checkout, the
// server and a runner (docs/guides/checks.md). It runs nothing and reads no files.
package checkspec

import (
	"encoding/json"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/problem"
)

// A Definition says how a check runs.
type Definition struct {
	Command        string         `json:"command"`
	Format         check.Format   `json:"format"`
	BeforePlan     bool           `json:"before_plan,omitempty"`
	Timeout        time.Duration  `json:"timeout"`
	Secrets        []string       `json:"secrets,omitempty"` // names of environment variables
	Globs          []string       `json:"globs,omitempty"`   // see [Definition.Owner]
	BlockUnchanged bool           `json:"block_unchanged,omitempty"`
	MinSeverity    check.Severity `json:"min_severity,omitempty"`
}

// A Spec is a check with its own files, which are named from the root.
type Spec struct {
	Name string `json:"name"`
	Definition
	Files []policy.File `json:"files,omitempty"`
}

// The names in a [policy.Source].
const (
	definitionFile = "check.json"
	filesPrefix    = "files/"
)

// Source returns the check as a policy, whose digest covers the definition and the files.
func (s Spec) Source(enforcement api.Enforcement) policy.Source {
	definition, _ := json.Marshal(s.Definition) // it has only plain values
	src := policy.Source{Path: s.Name, Language: api.Checks, Enforcement: enforcement, Files: []policy.File{{Name: definitionFile, Data: definition}}}
	for _, f := range s.Files {
		src.Files = append(src.Files, policy.File{Name: filesPrefix + f.Name, Data: f.Data})
	}
	return src
}

// FromSource reverses [Spec.Source].
func FromSource(src policy.Source) (Spec, error) {
	s := Spec{Name: src.Path}
	if src.Language != api.Checks || len(src.Files) == 0 || json.Unmarshal(src.Files[0].Data, &s.Definition) != nil {
		return s, problem.New(api.Invalid, "cannot read the definition of check %s", src.Path).WithHint("publish the policy set again")
	}
	for _, f := range src.Files[1:] {
		s.Files = append(s.Files, policy.File{Name: strings.TrimPrefix(f.Name, filesPrefix), Data: f.Data})
	}
	return s, nil
}

// scannerConfig matches the files and directories that common tools read without being told to.
var scannerConfig = lazy.Regexp(`(^|/)(\.tflint\.(hcl|json|d)|\.checkov\.(ya?ml|baseline)|trivy(-secret)?\.ya?ml|\.trivyignore(\.ya?ml)?|\.tfsec|` +
	`\.infracost|infracost(-usage)?\.ya?ml|\.semgrep(ignore|\.ya?ml)?|\.gitleaks(ignore|\.toml))(/|$)`)

// stackCode matches the files that a check is about, even if its command names them.
var stackCode = lazy.Regexp(`\.(tf|tofu|tfvars)(\.json)?$|(^|/)(\.terraform\.lock\.hcl|terragrunt\.hcl)$`)

const scriptExtension = `\.(sh|bash|py|rb|pl|[cm]?js)$`

var (
	// ownPath matches the words of a command that name a script, or a file by its path.
	ownPath    = lazy.Regexp(`/|` + scriptExtension)
	scriptName = lazy.Regexp(scriptExtension)
	// precedesOwnPath matches interpreters and the options that take a configuration or ignore file.
	precedesOwnPath = lazy.Regexp(`^((ba|da|z)?sh|source|\.|python3?|node|ruby|perl|-c|--?[\w-]*conf[\w-]*|` +
		`--(baseline|baseline-path|ignorefile|ignore-policy|gitleaks-ignore-path|usage-file)|\w+_CONFIG(_FILE)?)$`)
	// precedesRules matches the options that take a directory of custom rules.
	precedesRules = lazy.Regexp(`^--(external-checks-dir|custom-check-dir|config-check)$`)
)

// Owner returns a function that reports whether a file, named from the root, is a script or
// configuration of the check. A name in the command matches in every directory, because the
// command can reach it through variables, links and cd. Other words may name files to scan.
func (d Definition) Owner() func(name string) bool { return d.matchFiles(ownPath().MatchString) }

// CertainOwner is [Definition.Owner] without the files that only a slash marks, which may be the command's output.
func (d Definition) CertainOwner() func(name string) bool {
	return d.matchFiles(scriptName().MatchString)
}

// Words returns the parts of the command that may name a file.
func (d Definition) Words() []string {
	return strings.FieldsFunc(d.Command, func(r rune) bool { return strings.ContainsRune(" \t\r\n\"'`=,;:|&<>(){}", r) })
}

func (d Definition) matchFiles(isOwnWord func(string) bool) func(name string) bool {
	named, previous := map[string]bool{}, ""
	var ruleDirs []string
	for _, word := range d.Words() {
		if isOwnWord(word) || precedesOwnPath().MatchString(previous) {
			named[path.Base(word)] = true
		}
		if precedesRules().MatchString(previous) {
			ruleDirs = append(ruleDirs, "/"+path.Base(word)+"/")
		}
		previous = word
	}
	return func(name string) bool {
		matches := func(glob string) bool {
			return doublestar.MatchUnvalidated(glob, name) || doublestar.MatchUnvalidated(glob+"/**", name)
		}
		holds := func(dir string) bool { return strings.Contains("/"+name, dir) }
		owned := slices.ContainsFunc(ruleDirs, holds) || named[path.Base(name)] || scannerConfig().MatchString(name) || slices.ContainsFunc(d.Globs, matches)
		return owned && !stackCode().MatchString(name)
	}
}

// OwnsDirectory reports whether a function from [Definition.Owner] covers the files of a directory, whatever their names.
func OwnsDirectory(owns func(string) bool, dir string) bool { return owns(dir + "/\x00") }
