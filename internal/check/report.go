// Package check reads the reports of scanners and cost estimators and turns them into
// verdicts (docs/reference/scanners.md, docs/reference/cost.md). It runs nothing and reads no files.
//
// A caller uses [Parse], [Report.WithExitCode], [Report.Locate] and [Verdict], in that
// order. A Report can be stored as JSON once it is located.
package check

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/textfile"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// A Format is a check's output format.
type Format string

// The supported output formats of a check.
const (
	SARIF     Format = "sarif"
	Infracost Format = "infracost"
	ExitCode  Format = "exit-code"
)

// Formats lists every format.
func Formats() []Format { return []Format{SARIF, Infracost, ExitCode} }

// The limits of one report. A larger one is an error, and is never truncated.
const (
	MaxReportSize = 128 << 20
	MaxResults    = 200_000
)

// outputLines is the number of last lines that a failed exit-code check quotes.
const outputLines = 20

// A Report is the output of one check.
type Report struct {
	Format  Format   `json:"format"`
	Results []Result `json:"results,omitempty"`
	Cost    *Cost    `json:"cost,omitempty"`
	Output  string   `json:"output,omitempty"` // the last lines of an exit-code check

	// Warnings counts the tool's own warnings, which are not results. Warning is the first.
	Warnings int    `json:"warnings,omitempty"`
	Warning  string `json:"warning,omitempty"`

	BaseFailed bool `json:"base_failed,omitempty"` // the check gave no report for the base commit

	Tool   string `json:"-"` // the tool that wrote the last SARIF run, for [Report.WithExitCode]
	Origin Origin `json:"-"` // where the report's paths start, for [Report.Locate]
}

// An Origin holds the directories against which the file paths in a scanner's report are resolved.
type Origin struct {
	Roots []string // the absolute paths of the repository

	// Dirs holds the directories in which each scanner was seen to start, by the scanner's lower-case name. The
	// directory "" stands for any directory outside the repository.
	Dirs map[string][]string

	// ChangesDir is set if the check's command or scripts change directory. A scanner that is not in Dirs may then have
	// started anywhere.
	ChangesDir bool
}

// A Result is one message of a scanner.
type Result struct {
	Rule    string    `json:"rule"`
	Level   api.Level `json:"level"`
	Message string    `json:"message"`
	// File is the path as the scanner reported it; relative to the repository if Located is true.
	File  string `json:"file,omitempty"`
	Lines Lines  `json:"lines,omitzero"`

	Severity Severity `json:"severity,omitempty"` // set if a severity threshold can change Level

	Address  string `json:"address,omitempty"`  // the resource's address, for a result in the plan's JSON
	Instance string `json:"instance,omitempty"` // the scanner's name for the instance of Block, if it gives one

	Suppressed bool `json:"suppressed,omitempty"` // the scanner's own ignore comment or ignore file suppresses the result
	// Commented is set if the result is suppressed by a comment that [Ignores] would disable if the comment were new.
	Commented bool `json:"commented,omitempty"`

	// The following fields help to choose between files of the same name. [Report.Locate] clears them.
	Snippet string `json:"-"` // the code at Lines, which may hold secrets
	Exact   bool   `json:"-"` // the tool keeps the leading ../ of a path
	Scanner string `json:"-"` // the scanner's lower-case name, the key in [Origin.Dirs]

	// [Report.Locate] sets the following fields.
	Located   bool   `json:"located,omitempty"`   // File is a file of the repository
	Block     string `json:"block,omitempty"`     // the block that contains the result, such as aws_s3_bucket.logs or module.net
	Attribute string `json:"attribute,omitempty"` // names of nested blocks and the attribute, joined by dots
	Code      Digest `json:"-"`                   // a digest of the result's source code; never stored, because the code may hold a short secret

	Unverified bool `json:"unverified,omitempty"` // File is only the best guess
	// UnknownFile is set if several files fit the reported path, or the directory that it is relative to is unknown.
	UnknownFile bool `json:"unknown_file,omitempty"`

	InBase bool `json:"in_base,omitempty"` // the scan of the base commit has this result too; see [Report.WithBase]
}

// A Digest identifies the code that a result is about.
type Digest [sha256.Size]byte

// A Severity is a level of SARIF.
type Severity string

// The severities, from the lowest.
const (
	Note    Severity = "note"
	Warning Severity = "warning"
	Error   Severity = "error"
)

// levelAt returns the result's level if threshold is the lowest severity that denies.
func (r Result) levelAt(threshold Severity) api.Level {
	switch {
	case r.Severity == Warning && threshold == Error:
		return api.Warn
	case r.Severity == Note && threshold == Note:
		return api.Deny
	}
	return r.Level
}

// Lines is an inclusive range of line numbers, counted from 1.
type Lines struct {
	First int `json:"first"`
	Last  int `json:"last"`
}

// Parse reads a report. It fails for a malformed or oversized one, and for one in which
// the tool says that it could not finish. Text around the JSON is ignored.
func Parse(format Format, r io.Reader) (Report, error) {
	if !slices.Contains(Formats(), format) {
		return Report{}, problem.New(api.Invalid, "invalid report format %q: must be sarif, infracost or exit-code", format)
	}
	data, err := io.ReadAll(io.LimitReader(r, MaxReportSize+1))
	if err != nil {
		return Report{}, fmt.Errorf("cannot read the report: %w", err)
	}
	if len(data) > MaxReportSize {
		return Report{}, problem.New(api.TooLarge, "the report is larger than %d MiB", MaxReportSize>>20).WithHint(narrowHint)
	}
	text, err := textfile.ToUTF8(data)
	report := Report{Format: format}
	switch {
	case format == ExitCode && err != nil: // an exit-code check may print anything, even text that cannot be decoded
		return report, nil
	case format == ExitCode:
		report.Output = ansi.Strip(lastLines(text, outputLines))
	case err != nil:
		err = malformedError(format, "%v", err)
	case format == SARIF:
		err = report.addSARIF(text)
	default:
		err = report.addInfracost(text)
	}
	if err != nil {
		return Report{}, err
	}
	return report, nil
}

// warningLine matches a warning, also as checkov abbreviates it, but no total such as "0 warnings".
var warningLine = lazy.Regexp(`(?i)\bwarn(i|ing)?\b`)

// AddWarnings counts the warnings among the lines that a command printed.
func (r *Report) AddWarnings(lines []string) {
	for _, line := range lines {
		if warningLine().MatchString(line) {
			r.addWarning(line)
		}
	}
}

func (r *Report) addWarning(text string) {
	r.Warnings++
	r.Warning = cmp.Or(r.Warning, strings.TrimSpace(text))
}

// WithExitCode returns the report of a command that ended with code, or an error if the
// command crashed. Scanners exit with a non-zero code when they have results.
func (r Report) WithExitCode(code int) (Report, error) {
	const cannotExecute = 126 // shells use this code and higher ones for a command that cannot start or is killed
	switch {
	case code == 0:
	case code < 0 || code >= cannotExecute:
		return Report{}, problem.New(api.Invalid, "the command did not start or was killed (exit code %d)", code).
			WithHint("check that it is installed and has enough memory")
	case r.Format == ExitCode:
		message := strings.TrimSuffix(fmt.Sprintf("the command exited with code %d:\n%s", code, r.Output), ":\n")
		r.Results = []Result{{Rule: string(ExitCode), Level: api.Deny, Message: message}}
	case len(r.Results) == 0:
		return Report{}, problem.New(api.Invalid, "the command exited with code %d, but its report has no results", code).WithHint(logHint)
	case !r.explainsExitCode(code):
		return Report{}, problem.New(api.Invalid, "the command exited with code %d, which its report does not explain", code).WithHint(logHint)
	}
	return r, nil
}

// explainsExitCode reports whether the scanner's nonzero exit code is the one it uses for having results, and not a
// sign of a crash.
func (r Report) explainsExitCode(code int) bool {
	switch r.Tool {
	case "tflint", "tflint-errors":
		return code == 2
	case "Checkov":
		return code == 1
	case "Trivy": // Trivy's --exit-code option can choose any code, for results of any level
		return true
	}
	return slices.ContainsFunc(r.Results, func(result Result) bool { return result.Level == api.Deny && !result.Suppressed })
}

func lastLines(text []byte, n int) string {
	const maxBytes = 64 << 10
	text = bytes.TrimSpace(text)
	start := len(text)
	for ; n > 0 && start > 0; n-- {
		previous := max(0, bytes.LastIndexByte(text[:start], '\n'))
		if len(text)-previous > maxBytes { // keep only whole lines, because a secret that is cut in two would not be masked
			break
		}
		start = previous
	}
	return strings.ToValidUTF8(string(bytes.TrimSpace(text[start:])), "\ufffd")
}

const (
	narrowHint = "scan fewer files, or disable rules in the tool's configuration"
	logHint    = "run the command to see its full output"
)

func malformedError(format Format, reason string, args ...any) error {
	hint := "print SARIF 2.1.0 or write it to $ASSIZE_REPORT, as with `tflint --format sarif` or `checkov -o sarif --output-file-path \"$ASSIZE_REPORT,\"`"
	if format == Infracost {
		hint = infracostHint
	}
	return problem.New(api.Invalid, "invalid %s report: %s", format, fmt.Sprintf(reason, args...)).WithHint("%s", hint)
}

func toolFailed(message string) error {
	return problem.New(api.Invalid, "%s", strings.TrimSuffix("the tool could not finish: "+strings.TrimSpace(message), ": ")).WithHint(logHint)
}
