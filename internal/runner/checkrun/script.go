package checkrun

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"time"

	"mvdan.cc/sh/v3/syntax"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A checkScript runs a check's command so that a failure cannot be mistaken for a finished scan. The exit
// code alone cannot tell them apart, because scanners also exit with a nonzero code when they have findings.
type checkScript struct {
	command string
	format  check.Format
	scratch string
}

// A check's script records what has happened in these traces: files in its scratch directory, and a mark in its output.
const (
	missingFile    = "missing"     // a program was not found
	unparsedFile   = "unparsed"    // checkov could not parse a file
	fixFile        = "fix"         // tflint was asked to rewrite files
	lastFile       = "last"        // created when the script's last command starts
	earlyFile      = "early"       // $ASSIZE_REPORT was written before the last command started
	endedFile      = "ended"       // created when the script's shell exits
	lastOutputMark = "assize-last" // precedes the last command's output, between two 0x1e bytes
)

var (
	// testedPipeline matches a pipeline that is a condition. With pipefail,
	// `scan | grep -q HIGH && exit 1` would pass whenever scan fails because it found something.
	testedPipeline = lazy.Regexp(`(^|[\s;&({])(!|if|elif|while|until)\s[^;\n]*[^|]\|[^|]|[^|]\|\s*[^|\s][^;\n]*(&&|\|\|)`)
	// copyingStage matches a tee or cat stage of a pipeline, which only copies the output and tests nothing.
	copyingStage = lazy.Regexp(`([^|])\|&?\s*(tee|cat)\b`)
	// severalCommands matches a simple command that runs other commands, such as make or a
	// script, and so may fail before it has run them all.
	severalCommands = lazy.Regexp(`^(eval|source|\.)\s|(^|[\s/])((ba|da|z)?sh|make|xargs|-exec)\s|\.(sh|bash)\b`)
	exitCommand     = lazy.Regexp(`^exit\b`)
)

// buildArguments returns the arguments with which a shell runs the script.
func (s checkScript) buildArguments(sh shell) (args []string) {
	// The prelude has no line break, so that the shell's messages have the command's line numbers.
	prelude := `assize_scratch=${ASSIZE_REPORT%/*}; trap ': >"$assize_scratch/` + endedFile + `"' EXIT; `
	if sh.isBash {
		args = []string{"--norc"}
		prelude += `shopt -s xpg_echo inherit_errexit 2>/dev/null || :; ` // these options make echo and set -e work as in sh
	}
	if sh.isCurrent {
		prelude += `command_not_found_handle() { echo "$1: not found" >&2; : >"$assize_scratch/` + missingFile + `"; return 127; }; `
	}
	prelude += needFunction
	tested := strings.ReplaceAll(s.command, "\\\n", " ")
	// tee and cat stages are ignored only for the exit-code format. In other formats, a scanner's nonzero exit code may
	// only mean that it has findings.
	if s.format == check.ExitCode {
		tested = copyingStage().ReplaceAllString(tested, "$1 ")
	}
	if !testedPipeline().MatchString(tested) {
		prelude += "if (set -o pipefail) 2>/dev/null; then set -o pipefail; fi; "
	}
	command := s.command
	if at, ok := findLastCommand(command); ok && s.format == check.SARIF {
		prelude += `assize_mark() { set -- $?; : >"$assize_scratch/` + lastFile + `"; ` +
			`if [ -s "$ASSIZE_REPORT" ]; then : >"$assize_scratch/` + earlyFile + `"; fi; ` +
			`printf '\036` + lastOutputMark + `\036'; return $1; }; `
		// With "&& :", a nonzero $? from assize_mark is kept and does not end the script under set -e.
		command = command[:at] + "{ assize_mark && :; " + command[at:] + "\n}"
	}
	return append(args, "-e", "-c", prelude+addTraces(command, sh))
}

func (s checkScript) hasTrace(name string) bool {
	_, err := os.Lstat(filepath.Join(s.scratch, name))
	return err == nil
}

// endedBefore reports whether the shell exited before the deadline. The command can seem to
// time out even then, if a background process keeps its output open.
func (s checkScript) endedBefore(deadline time.Time) bool {
	// File times lag behind the clock, so without this margin a shell that was interrupted at the deadline would seem
	// to have ended in time.
	const clockLag = 100 * time.Millisecond
	info, err := os.Lstat(filepath.Join(s.scratch, endedFile))
	// A time in whole seconds, which is all that some file systems keep, is too coarse to compare with the deadline.
	return err == nil && info.ModTime().Nanosecond() != 0 && info.ModTime().Add(clockLag).Before(deadline)
}

// splitOutput returns a command's output without [lastOutputMark], and the part after the
// mark, which the script's last command has printed.
func splitOutput(text []byte) (whole, last []byte) {
	before, after, marked := bytes.Cut(text, []byte("\x1e"+lastOutputMark+"\x1e"))
	if !marked {
		return text, text
	}
	return append(before[:len(before):len(before)], after...), after
}

// checkFinished returns an error unless a nonzero exit code comes from the script's last command, and that command
// either reported findings or is an explicit exit. last is the output of that command, from [splitOutput].
func (s checkScript) checkFinished(code int, last []byte) error {
	const hint = "only a scanner that is the last command may exit with a nonzero code; " +
		"elsewhere, use an option such as tflint's --force or checkov's --soft-fail"
	at, known := findLastCommand(s.command)
	switch {
	case !known:
		return problem.New(api.Invalid, "the command exited with code %d, and may have stopped early", code).WithHint(hint)
	case !s.hasTrace(lastFile):
		return problem.New(api.Invalid, "the command stopped early with exit code %d", code).WithHint(hint)
	case exitCommand().MatchString(s.command[at:]):
		return nil
	}
	report, err := check.Parse(s.format, bytes.NewReader(last))
	if err != nil || len(report.Results) == 0 || s.hasTrace(earlyFile) {
		return problem.New(api.Invalid, "the command failed with exit code %d after its report", code).WithHint(hint)
	}
	return nil
}

// findLastCommand returns the offset of a script's last pipeline. ok is false if the script
// ends with a compound command or with a call of another script, or if it cannot be parsed.
func findLastCommand(script string) (at int, ok bool) {
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil || len(file.Stmts) == 0 {
		return 0, false
	}

	last := file.Stmts[len(file.Stmts)-1]
	if list, ok := last.Cmd.(*syntax.BinaryCmd); ok && (list.Op == syntax.AndStmt || list.Op == syntax.OrStmt) {
		last = list.Y
	}
	at = int(last.Pos().Offset())
	return at, isSimplePipeline(last) && !severalCommands().MatchString(script[at:])
}

func isSimplePipeline(s *syntax.Stmt) bool {
	if pipe, ok := s.Cmd.(*syntax.BinaryCmd); ok {
		return isSimplePipeline(pipe.X) && isSimplePipeline(pipe.Y)
	}
	_, isCall := s.Cmd.(*syntax.CallExpr)
	return isCall
}
