package setup

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// checkovRules matches a list of rule IDs. Severities need an API key, and patterns match differently in --check.
var checkovRules = lazy.Regexp(`^CKV2?_\w+(,CKV2?_\w+)*$`)

// splitByRules splits a checkov call with --soft-fail-on or --hard-fail-on into a blocking call for the rules that fail
// it and an advisory call for the other rules. It returns nil if the two calls would not be equivalent to the original.
func (c stepConverter) splitByRules(call scannerCall) []scannerCall {
	if call.program != "checkov" || c.exportVariables(call.program) != "" {
		return nil
	}
	var option string
	var rules, rest []string
	for i := 0; i < len(call.args); i++ {
		flag, value, hasValue := strings.Cut(call.args[i], "=")
		if flag != "--soft-fail-on" && flag != "--hard-fail-on" {
			rest = append(rest, call.args[i])
			continue
		}
		if !hasValue && i+1 < len(call.args) {
			i++
			value = call.args[i]
		}
		if !checkovRules().MatchString(value) || option != "" && option != flag {
			return nil
		}
		option, rules = flag, append(rules, value)
	}
	call.args = rest
	kept, obstacle := c.keptArguments(call)
	files, _ := c.listConfigFiles(kept) // configuration files may select rules too
	if option == "" || obstacle != "" || kept.advisory || len(files) > 0 || len(kept.optionValues("-c", "--check", "--skip-check")) > 0 {
		return nil
	}
	only, others := call, call
	only.args = append(slices.Clone(rest), "--check", strings.Join(rules, ","))
	others.args = append(slices.Clone(rest), "--skip-check", strings.Join(rules, ","))
	if option == "--soft-fail-on" {
		only.advisory = true
		return []scannerCall{others, only}
	}
	others.advisory = true
	return []scannerCall{only, others}
}

// addConftestCheck converts a conftest call to a check that runs conftest itself. This is for calls that an Assize
// policy cannot replace: a policy's warnings never block, and two policies share no rules. files are the call's rules
// and data, relative to the repository's root.
func (c stepConverter) addConftestCheck(call scannerCall, enforcement string, files []string) bool {
	words := append([]string{call.program}, call.args...)
	if i := slices.Index(words, "-"); i >= 0 {
		words[i] = planJSON
	}
	entry := checkEntry{Name: call.program, program: call.program, Format: "exit-code", Enforcement: enforcement, Command: strings.Join(words, " ")}
	// The files that define a check must not include the stack's code, so the call cannot be converted if its rules are
	// in the stack's directory or the repository's root.
	if slices.Contains(files, ".") || slices.Contains(files, c.project.Dir) {
		return false
	}
	for _, name := range append(files, joinRelative(c.project.Dir, "conftest.toml")) {
		entry.Files = withDirectory(entry.Files, name)
	}
	return c.addCheck(entry)
}
