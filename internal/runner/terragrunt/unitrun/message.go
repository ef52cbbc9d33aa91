package unitrun

import (
	"fmt"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// Terragrunt calls Assize's shim in place of the tool. This file edits Terragrunt's messages
// so that they read as if it had called the tool itself.

// bareLine returns a line without colours, indentation and Terragrunt's prefix.
func bareLine(line string) string {
	return strings.TrimSpace(strings.TrimPrefix(ansi.Strip(line), "terragrunt:"))
}

// lineSet returns the set of a text's lines, each cleaned by [bareLine], or nil if the text is blank.
func lineSet(text string) map[string]bool {
	if strings.TrimSpace(text) == "" {
		return nil
	}
	lines := map[string]bool{}
	for line := range strings.Lines(text) {
		lines[bareLine(line)] = true
	}
	return lines
}

// tidyText drops the tool's output, which Terragrunt repeats, and names the tool instead of the shim.
func (o *output) tidyText(text []byte, tool string) (kept []byte) {
	for line := range strings.Lines(string(text)) {
		if o.echoes != nil && o.echoes[bareLine(line)] {
			continue
		}
		if o.shim != "" {
			line = strings.ReplaceAll(line, o.shim, tool)
		}
		kept = append(kept, line...)
	}
	return kept
}

var unknownDependency = lazy.Regexp(`(?m)^terragrunt: Error: Unknown variable\n(?:terragrunt:  .*\n)*terragrunt: There is no variable named "dependency"\.\n` +
	`|\s*^\* .*: Unknown variable; There is no variable named "dependency"\..*`)

// DropConsequences removes follow-on errors from Terragrunt's output. After Terragrunt has failed to
// read a dependency's outputs, it adds an "Unknown variable" error for each reference to a dependency.
func DropConsequences(output string) string {
	if !strings.Contains(output, "* resolving dependency ") {
		return output
	}
	return strings.Replace(unknownDependency().ReplaceAllString(output, ""), "terragrunt: 2 errors occurred:", "terragrunt: error occurred:", 1)
}

// FindCause returns the first error in the output of a failed Terragrunt, on one line, or "".
func FindCause(output string) string {
	_, errors, _ := strings.Cut("\n"+output, "\nterragrunt: ") // hooks and run_cmd may print before Terragrunt's first message
	// Terragrunt's final list of errors is preferred, because it has source positions.
	if _, listed, ok := strings.Cut(errors, " occurred:\n\n* "); ok {
		errors = listed
	}
	for line := range strings.Lines(errors) {
		if line = strings.TrimPrefix(bareLine(line), "Error: "); line != "" {
			return fmt.Sprintf("%.200s", dropExplanation(line, output))
		}
	}
	return ""
}

// dropExplanation removes the detail from a line of the form "POSITION: SUMMARY; DETAIL", if
// Terragrunt's output also has that error in full.
func dropExplanation(line, output string) string {
	head, _, _ := strings.Cut(line, "; ")
	if _, summary, ok := strings.Cut(head, ": "); ok && strings.Contains(output, "terragrunt: Error: "+summary+"\n") {
		return head
	}
	return line
}

// TrimCause returns the output of a failed Terragrunt without its last line, if that line
// only repeats the error from [FindCause].
func TrimCause(output string) string {
	output = strings.TrimSpace(output)
	last := strings.LastIndexByte(output, '\n') + 1
	if dropExplanation(strings.TrimPrefix(bareLine(output[last:]), "* "), output) != FindCause(output) {
		return output
	}
	return strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(output[:last]), "terragrunt: error occurred:"))
}
