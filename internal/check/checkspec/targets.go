package checkspec

import (
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// scanners holds the programs whose operands are the files that they examine, each with its short
// options that take such a file.
var scanners = map[string][]string{
	"checkov": {"-f", "-d"}, "terrascan": {"-f", "-d"}, "kics": {"-p"}, "infracost": {"-p"}, "gitleaks": {"-s"}, "opa": {"-i"},
	"cfn-lint": {"-t"}, "helm": {"-f"}, "shellcheck": {"-x"}, "yamllint": {"-s"},
	"conftest": nil, "tflint": nil, "trivy": nil, "tfsec": nil, "semgrep": nil, "hadolint": nil, "actionlint": nil,
	"kubeconform": nil, "kube-linter": nil, "kube-score": nil, "kustomize": nil,
}

var (
	// simpleCommand matches the text between shell operators. It also splits at a quoted operator, which only means
	// that fewer words are removed as files to scan.
	simpleCommand = lazy.Regexp("[^;|&\n()`]+")
	// beforeProgram matches the words that can precede a program's name.
	beforeProgram = lazy.Regexp(`^(\w+=.*|[!{]|if|then|else|do|exec|env|time)$`)
	// steeringOption matches the options of a scanner whose value may be configuration or rules.
	steeringOption = lazy.Regexp(`^-\w$|^-.*(conf|rule|polic|ignore|data|schema|baseline|check|bundle|capabilit|rcfile|quer|usage|proto|exclude|render|include)`)
	pipedCat       = lazy.Regexp(`\bcat(?: +[-\w./${}"'*]+)+ *\| *(\S+)`)
)

// withoutTargets returns a command without the files that it gives to a known scanner to examine.
// Those must come from the pull request, however they are named.
func withoutTargets(command string) string {
	command = pipedCat().ReplaceAllStringFunc(strings.ReplaceAll(command, "\\\n", " "), func(text string) string {
		program := pipedCat().FindStringSubmatch(text)[1]
		if _, isScanner := scanners[path.Base(program)]; isScanner {
			return "cat | " + program
		}
		return text
	})
	return simpleCommand().ReplaceAllStringFunc(command, func(text string) string {
		words := strings.Fields(text)
		at := slices.IndexFunc(words, func(word string) bool { return !beforeProgram().MatchString(word) })
		if at < 0 {
			return text
		}
		targetOptions, isScanner := scanners[path.Base(strings.Trim(words[at], `"'`))]
		if !isScanner {
			return text
		}
		steers := func(option string) bool {
			return steeringOption().MatchString(option) && !slices.Contains(targetOptions, option)
		}
		for i, previous := at+1, ""; i < len(words); i++ {
			word := words[i]
			option, _, hasValue := strings.Cut(word, "=")
			switch isOption := strings.HasPrefix(word, "-"); {
			case isOption && hasValue && !steers(option):
				words[i] = option + "=-"
			case !isOption && (!steers(previous) || strings.Contains(previous, "=")):
				words[i] = "-"
			}
			previous = word
		}
		return " " + strings.Join(words, " ") + " "
	})
}
