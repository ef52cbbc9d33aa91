package checkspec

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// scannerConfig matches the files and directories that common tools read without being told to.
var scannerConfig = lazy.Regexp(`(^|/)(\.tflint\.(hcl|json|d)|\.checkov\.(ya?ml|baseline)|trivy(-secret)?\.ya?ml|\.trivyignore(\.ya?ml)?|\.tfsec|` +
	`\.infracost|infracost(-usage)?\.ya?ml|\.semgrep(ignore|\.ya?ml)?|\.gitleaks(ignore|\.toml)|conftest\.(toml|json|ya?ml|env|dotenv))(/|$)`)

// stackCode matches Terraform and Terragrunt code, which a check examines. Such a file is never one of the check's own
// files, even if the check's command names it.
var stackCode = lazy.Regexp(`\.(tf|tofu|tfvars)(\.json)?$|(^|/)(\.terraform\.lock\.hcl|terragrunt\.hcl)$`)

const scriptExtension = `\.(sh|bash|py|rb|pl|[cm]?js)$`

var (
	// ownPath matches the words of a command that name a script, or a file by its path.
	ownPath    = lazy.Regexp(`/|` + scriptExtension)
	scriptName = lazy.Regexp(scriptExtension)
	// precedesOwnPath matches interpreters and the options that take a configuration or ignore file.
	precedesOwnPath = lazy.Regexp(`^((ba|da|z)?sh|source|\.|python3?|node|ruby|perl|-c|--?[\w-]*conf[\w-]*|` +
		`--(baseline|baseline-path|ignorefile|ignore-policy|gitleaks-ignore-path|usage-file)|\w+_CONFIG(_FILE)?)$`)
	// precedesRules matches the options and variables that take a directory of custom rules.
	precedesRules = lazy.Regexp(`^(--(external-checks-dir|custom-check-dir|config-check|config-policy|config-data|rego-policy-dir)|` +
		`TFLINT_OPA_POLICY_DIR|CKV_EXTERNAL_CHECKS_DIR|CONFTEST_(POLICY|DATA))$`)
	// regoCall matches a call that evaluates Rego, as opposed to one that lints or tests it.
	regoCall = lazy.Regexp(`\b(conftest\s(?:[^;|&\n]*\s)?test|opa\s+(?:eval|exec))\s[^;|&\n]*`)
	// regoOption matches an option that gives rules or data to a conftest or opa call. It applies only within such
	// calls, because other programs use -p and -d for the files that they scan.
	regoOption     = lazy.Regexp(`\s(?:--(?:policy|data|bundle)[\s=]+|-[pdb][\s=]*)(\S+)`)
	bracedVariable = lazy.Regexp(`\$\{(\w+)\}`)
	variable       = lazy.Regexp(`\$\w+`)
	// pathStart matches the leading ./, ../ and $VARIABLE/ segments of a path.
	pathStart = lazy.Regexp(`^(\$\w+/|\.\.?/)+`)
)

// Owner returns a function that reports whether a file, by its path from the repository's root, is a script or
// configuration of the check. A script name in the check's command matches in every directory, because the command
// can reach the file through variables, links and cd. The command's other words may name files to scan.
//
// Add no more heuristics here: a check that the existing ones do not fit must declare its files and scans.
func (d Definition) Owner() func(name string) bool { return d.matchFiles(ownPath().MatchString) }

// CertainOwner is like [Definition.Owner], but a word of the command does not count as the check's file merely because
// it contains a slash. Such a word may name the command's output.
func (d Definition) CertainOwner() func(name string) bool {
	return d.matchFiles(scriptName().MatchString)
}

// Words returns the parts of the command that may name a file.
func (d Definition) Words() []string { return splitWords(d.Command) }

func splitWords(command string) []string {
	return strings.FieldsFunc(command, func(r rune) bool { return strings.ContainsRune(" \t\r\n\"'`=,;:|&<>(){}", r) })
}

func (d Definition) matchFiles(isOwnWord func(string) bool) func(name string) bool {
	named, previous := map[string]bool{}, ""
	ruleDirs, readsRego := listRegoPaths(d.Command)
	for _, name := range ruleDirs { // a path of rules may name a file instead of a directory
		named[name] = true
	}
	command := withoutTargets(d.Command)
	for _, word := range splitWords(command) {
		if isOwnWord(word) || precedesOwnPath().MatchString(previous) {
			named[path.Base(word)] = true
		}
		if precedesRules().MatchString(previous) {
			ruleDirs = append(ruleDirs, path.Base(word))
		}
		previous = word
	}
	patterns := listVariablePaths(command)
	return func(name string) bool {
		holds := func(dir string) bool { return strings.Contains("/"+name, "/"+dir+"/") }
		owned := slices.ContainsFunc(ruleDirs, holds) || named[path.Base(name)] || scannerConfig().MatchString(name) || matchesAny(d.Globs, name) ||
			readsRego && path.Ext(name) == ".rego" || slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool { return p.MatchString(name) })
		return owned && !d.IsScanned(name)
	}
}

// listRegoPaths returns the base names of the rules and data that a command gives to conftest or OPA.
func listRegoPaths(command string) (names []string, readsRego bool) {
	for _, call := range regoCall().FindAllString(strings.ReplaceAll(command, "\\\n", " ")+" ", -1) {
		readsRego = true
		for _, option := range regoOption().FindAllStringSubmatch(call, -1) {
			for _, word := range splitWords(option[1]) {
				names = append(names, path.Base(word))
			}
		}
	}
	return names, readsRego
}

// listVariablePaths returns a pattern for each script or configuration whose name has a variable, such as
// ci/$ASSIZE_STACK-lint. A name with too little fixed text is left out, because it would match the files to scan.
func listVariablePaths(command string) (patterns []*regexp.Regexp) {
	const mark = "\x00"
	command = variable().ReplaceAllString(bracedVariable().ReplaceAllString(command, "$$${1}"+mark), "$0"+mark)
	previous := ""
	for _, word := range splitWords(strings.NewReplacer(`"`, "", "'", "").Replace(command)) {
		isOwn := scriptName().MatchString(word) || precedesOwnPath().MatchString(previous) || previous == ""
		previous = word
		word = pathStart().ReplaceAllString(strings.NewReplacer(mark+mark+"/", "/", mark+"/", "/").Replace(word), "")
		word = strings.ReplaceAll(variable().ReplaceAllString(word, "*"), mark, "")
		base := path.Base(word)
		if isOwn && strings.Contains(base, "*") && !strings.HasSuffix(base, "*") && strings.Trim(strings.TrimSuffix(word, path.Ext(word)), "*/") != "" {
			if pattern, err := regexp.Compile(`(^|/)` + strings.ReplaceAll(regexp.QuoteMeta(word), `\*`, ".*") + `$`); err == nil {
				patterns = append(patterns, pattern)
			}
		}
	}
	return patterns
}

// OwnsDirectory reports whether a function from [Definition.Owner] covers the files of a directory, whatever their names.
func OwnsDirectory(owns func(string) bool, dir string) bool { return owns(dir + "/\x00") }

var (
	// formatCall matches a plain tofu fmt or terraform fmt command, which reads only the stack's code.
	formatCall = lazy.Regexp(`^\s*(tofu|terraform) fmt( +-[-\w=]+)*\s*$`)
	// inertFile matches documentation, and the files that configure Assize.
	inertFile = lazy.Regexp(`\.(md|png|jpe?g|svg)$|(^|/)\.?assize\.yaml$|/$`)
)

// MaySteer reports whether a file could be a script, rules or configuration of some check.
func MaySteer(name string) bool {
	return !stackCode().MatchString(name) && !inertFile().MatchString(name)
}

// SplitChanges divides the changed files. owned are the files that the check takes from its own source. exposed are the
// other files that may influence the check. Only a definition with Scans can rule such files out, because a script or a
// configuration can name any file.
func (d Definition) SplitChanges(changed []string) (owned, exposed []string) {
	owns, readsOnlyCode := d.Owner(), formatCall().MatchString(d.Command)
	isNamed := Definition{Command: d.Command}.CertainOwner()
	for _, name := range changed {
		switch {
		case strings.HasSuffix(name, "/"):
		case owns(name), d.Scans != nil && !d.IsScanned(name) && MaySteer(name):
			owned = append(owned, name)
		case MaySteer(name) && !readsOnlyCode && (d.Scans == nil || isNamed(name)):
			exposed = append(exposed, name)
		}
	}
	return owned, exposed
}
