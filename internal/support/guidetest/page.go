// Package guidetest follows a page of the manual as its reader would.
//
// An indented line that begins with "$ " is a command. The lines below it are its output, both
// streams in one: "..." stands for any lines, and a last line "(exit code N)" shows a failure.
// In a table's cell, "..." stands for a value that varies, such as the elapsed time.
//
// A fenced block is a file if the text before it ends with the file's name, as in
// "Create `app/main.tf`:". A block in the language diff edits that file.
package guidetest

import (
	"regexp"
	"strings"
)

// A step is a command with its output, or a file with its content or diff.
type step struct {
	command string
	file    string
	isDiff  bool
	lines   []string
}

var fileIntroduction = regexp.MustCompile("`([\\w./-]*\\.\\w+)`:$")

// parseSteps returns the steps of a page in order.
func parseSteps(page string) []step {
	var steps []step
	var lastProse string
	lines := strings.Split(page, "\n")
	for len(lines) > 0 {
		line := lines[0]
		lines = lines[1:]
		var body []string
		switch {
		case strings.HasPrefix(line, commandPrefix):
			for strings.HasSuffix(line, `\`) && len(lines) > 0 { // the command continues
				line += "\n" + lines[0]
				lines = lines[1:]
			}
			body, lines = cutOutput(lines)
			steps = append(steps, step{command: strings.TrimPrefix(line, commandPrefix), lines: body})
		case strings.HasPrefix(line, fence):
			body, lines = cutFenced(lines)
			if name := fileIntroduction.FindStringSubmatch(lastProse); name != nil {
				steps = append(steps, step{file: name[1], isDiff: line == fence+"diff", lines: body})
			}
		}
		if line != "" {
			lastProse = line
		}
	}
	return steps
}

const (
	indent        = "    "
	commandPrefix = indent + "$ "
	fence         = "```"
)

// cutOutput returns a command's output, which ends at the next command or prose, and the remaining lines. It drops
// empty lines from the output.
func cutOutput(lines []string) (output, rest []string) {
	for i, line := range lines {
		if line == "" {
			continue
		}
		text, isIndented := strings.CutPrefix(line, indent)
		if !isIndented || strings.HasPrefix(line, commandPrefix) {
			return output, lines[i:]
		}
		output = append(output, text)
	}
	return output, nil
}

// cutFenced returns the lines of a fenced block up to its closing fence, and the lines after that fence.
func cutFenced(lines []string) (body, rest []string) {
	for i, line := range lines {
		if line == fence {
			return lines[:i], lines[i+1:]
		}
	}
	return lines, nil
}
