// Package checkrun runs the command of a check without the stack's credentials, and reads its report.
package checkrun

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// A Check is one run of a check's command (docs/reference/checks.md#environment).
type Check struct {
	checkspec.Spec
	Root     string    // the top directory of the repository or upload
	Dir      string    // the stack's directory, slash-separated and relative to Root
	Key      string    // the stack's key
	Tool     tofu.Tool // the tool, whose environment supplies the declared secrets
	PlanJSON []byte    // nil before the plan

	ServerStack string   // the stack's name, in a remote run
	Generated   []string // the sorted files that a hook has changed, in a remote run

	Environ  []string // in a checkout, this process's environment, for [readCheckSecrets]
	VarFiles []string // the absolute paths of the stack's var files, in a checkout

	// CopyBase writes Root, as the base commit has it, into dir. It is nil unless a checkout compares with a base commit.
	CopyBase  func(ctx context.Context, dir string) error
	FormerDir string // the directory that a renamed stack has in the base commit
	onBase    bool   // Root is a copy of the base commit
}

const (
	checkGrace      = 2 * time.Second // the time between interrupting a check and killing it
	checkErrorLines = 10              // how many lines of output the error of a check quotes
	checkStderrMax  = 1 << 20
	checkPlanFile   = "plan.json"
)

// checkVariables matches the variables that every check inherits. None is a credential.
var checkVariables = lazy.Regexp(`(?i)^(PATH|HOME|USER|TMPDIR|TZ|LANG|LC_\w+|TF_DATA_DIR|TF_WORKSPACE|(HTTPS?|NO)_PROXY|SSL_CERT_(FILE|DIR)|` +
	`GIT_SSL_CAINFO|(CURL|REQUESTS)_CA_BUNDLE|NODE_EXTRA_CA_CERTS|SYSTEMROOT|COMSPEC|PATHEXT|TE?MP|USERPROFILE|(LOCAL)?APPDATA)$`)

// RunInCheckout is like [Check.Run], but also records a digest of the check's scripts and
// configuration. If the report needs a comparison, it runs the check on the base commit too.
func (c Check) RunInCheckout(ctx context.Context, scratch string) checkspec.Result {
	before := c.readOwnFiles()
	result := c.Run(ctx, scratch)
	result.Files = c.describeOwnFiles(before)
	if c.CopyBase != nil && result.Report.NeedsBase() {
		result = result.WithBase(c.runOnCopyOfBase(ctx, scratch))
	}
	return result
}

// runOnce executes the check's command and reads its report. The command's output is never
// printed, because it can quote the plan's secrets, which are masked only in the final verdict.
func (c Check) runOnce(ctx context.Context, scratch string) checkspec.Result {
	shown := check.PlanLines{JSON: c.PlanJSON}
	if c.Format == check.SARIF && c.PlanJSON != nil {
		shown = check.SplitPlan(c.PlanJSON)
	}
	env, secrets, err := c.prepareEnvironment(scratch, shown.JSON)
	if err != nil {
		return checkspec.Failure(err)
	}
	stdout := &checkOutput{limit: check.MaxReportSize + 1}
	stderr := &checkOutput{limit: checkStderrMax}
	if c.Format == check.ExitCode {
		stderr = stdout
	}
	var report check.Report
	script := checkScript{command: c.Command, format: c.Format, scratch: scratch}
	var stamps map[string]fileStamp
	if (c.ServerStack != "" || c.onBase) && c.Format == check.SARIF {
		// A user's checkout can be large, so files are stamped only in a remote run and in the copy of a base commit.
		stamps = stampFiles(c.Root)
	}
	inputs := c.watchInputs()
	code, err := c.executeCommand(ctx, script, env, stdout, stderr)
	// If the plan's input files changed while the check ran, the check fails, because its report is not about the
	// planned code.
	if names := inputs.listChanges(); len(names) > 0 {
		result := checkspec.Failure(c.changedInputsError(names))
		result.Error = secrets.Text(result.Error)
		result.ChangedInputs = true
		return result
	}
	if err == nil {
		report, err = c.readReport(script, stdout.data, code, secrets)
	}
	if err != nil {
		result := checkspec.Failure(err)
		result.Error = strings.TrimSpace(secrets.Text(result.Error) + "\n" + stderr.lastLines(secrets))
		return result
	}
	report.AddWarnings(stderr.maskedLines(secrets))
	report = verifyPlanLines(shown, scratch).Locate(report, filepath.Base(scratch)+"/"+checkPlanFile)
	root, err := os.OpenRoot(c.Root)
	if err != nil {
		return checkspec.Failure(err)
	}
	defer root.Close()
	report.Origin = c.readOrigin(scratch)
	report = report.Locate(c.Dir, func(name string) ([]byte, bool) { return readSource(root, name) })
	report = c.addUnscanned(report, root)
	c.unlocateGenerated(report.Results, stamps)
	return checkspec.Result{Report: report, KnowsScans: c.Scans != nil}
}

func (c Check) prepareEnvironment(scratch string, planJSON []byte) (env []string, secrets *redact.Set, err error) {
	for _, entry := range c.Tool.Environ() {
		if name, _, _ := strings.Cut(entry, "="); checkVariables().MatchString(name) {
			env = append(env, entry)
		}
	}
	var values []string
	for _, name := range c.Secrets {
		value := cmp.Or(readCheckSecrets(c.Environ)[name], c.Tool.Getenv(name), tofu.Tool{Env: append([]string{}, c.Environ...)}.Getenv(name))
		if value == "" {
			return nil, nil, c.missingSecret(name)
		}
		env = append(env, name+"="+value)
		values = append(values, value)
	}
	values = append(values, c.readSensitiveTexts()...)
	search, err := c.Tool.OnPath(filepath.Join(scratch, "bin"))
	if err != nil {
		return nil, nil, disk.WriteError(scratch, err)
	}
	if search, err = wrapScanners(scratch, search, c.Format); err != nil {
		return nil, nil, disk.WriteError(scratch, err)
	}
	if planJSON != nil {
		shown := filepath.Join(scratch, checkPlanFile)
		if err := os.WriteFile(shown, planJSON, 0o600); err != nil {
			return nil, nil, disk.WriteError(shown, err)
		}
		env = append(env, "ASSIZE_PLAN_JSON="+shown)
	}
	// These variables point to a path without credentials, so that cloud SDKs find none in the home directory or on the
	// machine.
	for _, name := range []string{"AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "AZURE_CONFIG_DIR", "CLOUDSDK_CONFIG"} {
		env = append(env, name+"="+filepath.Join(scratch, "no-credentials"))
	}
	env = append(env, search, "AWS_EC2_METADATA_DISABLED=true", "CKV_PARSE_ERROR_FAIL=true", "ASSIZE_STACK="+c.Key,
		// ASSIZE_ROOT is the directory of the assize.yaml that defines the check. For an outer assize.yaml, the check's
		// name starts with the path to that directory.
		"ASSIZE_ROOT="+filepath.Join(c.Root, filepath.Dir(c.Name)),
		"ASSIZE_REPORT="+reportFile(scratch))
	return env, secret.Given(values...).ForLog(), nil
}

// readSensitiveTexts returns the sensitive values that a check's command can quote from the stack's files. The plan
// cannot be relied on to mask them: it knows only its own values, and there is no plan if the check stops the run.
func (c Check) readSensitiveTexts() []string {
	texts := rootmodule.Load(filepath.Join(c.Root, filepath.FromSlash(c.Dir)), c.Tool.Name).SensitiveTexts(c.VarFiles)
	if c.BeforePlan {
		return texts
	}
	// Common words are left to the plan's own masking, which knows which of them are secrets.
	return slices.DeleteFunc(texts, secret.IsCommon)
}

// readCheckSecrets returns the value of each environment variable ASSIZE_CHECK_NAME_SECRET,
// by NAME. The tool and hooks get no variable of that form. See also [WithholdSecrets].
func readCheckSecrets(environ []string) map[string]string {
	secrets := map[string]string{}
	for _, entry := range environ {
		variable, value, _ := strings.Cut(entry, "=")
		name, hasPrefix := strings.CutPrefix(variable, "ASSIZE_CHECK_")
		name, hasSuffix := strings.CutSuffix(name, "_SECRET")
		if hasPrefix && hasSuffix {
			secrets[name] = value
		}
	}
	return secrets
}

// WithholdSecrets returns environ without the named variables, which only checks may get,
// and the removed values that must be masked. A variable stays if checks get their own value
// from ASSIZE_CHECK_NAME_SECRET, because a provider may need the variable too.
func WithholdSecrets(environ, names []string) (kept, secrets []string) {
	own := readCheckSecrets(environ)
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		if !slices.Contains(names, name) || own[name] != "" || checkVariables().MatchString(name) {
			kept = append(kept, entry)
		} else if masking.HoldsSecret(name) {
			secrets = append(secrets, value)
		}
	}
	return kept, secrets
}

func (c Check) missingSecret(name string) error {
	err := problem.New(api.Invalid, "the secret %s is not set", name)
	if c.ServerStack == "" {
		return err.WithHint("export %s and plan again", name)
	}
	return err.WithHint("run `assize variable set %s %s --env --sensitive` and plan again", c.ServerStack, name)
}

func reportFile(scratch string) string { return filepath.Join(scratch, "report.json") }

// executeCommand returns the command's exit code, or an error if it did not end by itself.
func (c Check) executeCommand(ctx context.Context, script checkScript, env []string, stdout, stderr io.Writer) (int, error) {
	limited, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	session := tofu.NewSession(tofu.Config{Dir: filepath.Join(c.Root, filepath.FromSlash(c.Dir)), Console: tofu.Console{Out: stdout, Err: stderr, Grace: checkGrace}})
	sh := findShell(ctx, c.Tool.Getenv("PATH"))
	err := session.RunProgram(limited, "the command", sh.path, script.buildArguments(sh), env)
	exit, exited := errors.AsType[*exec.ExitError](err)
	deadline, _ := limited.Deadline()
	switch {
	case ctx.Err() != nil:
		return 0, problem.New(api.Unavailable, "interrupted")
	case limited.Err() != nil && !script.endedBefore(deadline):
		// A timeout counts even if the command handled the interrupt and succeeded.
		return 0, problem.New(api.Invalid, "the command did not finish within %v", c.Timeout).WithHint("raise the check's timeout")
	case exited && !errors.Is(err, tofu.ErrKilled):
		return exit.ExitCode(), nil
	}
	return 0, err
}

// readReport parses the file $ASSIZE_REPORT, or the command's standard output if that file
// does not exist. SARIF is read from both places, because a command can run several scanners.
func (c Check) readReport(script checkScript, text []byte, code int, secrets *redact.Set) (check.Report, error) {
	const notFound = 127
	if script.hasTrace(missingFile) { // a missing program counts even if a pipeline or a condition hid its exit code
		code = notFound
	}
	if script.hasTrace(fixFile) {
		return check.Report{}, problem.New(api.Invalid, "tflint --fix was not run, because a check must not change files").WithHint("remove --fix from the command")
	}
	if script.hasTrace(unparsedFile) {
		return check.Report{}, problem.New(api.Invalid, "checkov could not parse a file, so it has not checked it").
			WithHint("run checkov with -o cli to see the file; rewrite it, or exclude it with --skip-path")
	}
	scratch := script.scratch
	var printed []byte // a second report on standard output
	// An exit code that means a missing program is reported first, because it explains why there is no report.
	if _, err := (check.Report{Format: check.ExitCode}).WithExitCode(code); err != nil {
		return check.Report{}, err
	}
	if code == 0 {
		if err := script.checkEndReached(); err != nil {
			return check.Report{}, err
		}
	}
	if _, absent := os.Lstat(reportFile(scratch)); !errors.Is(absent, fs.ErrNotExist) {
		f, err := disk.OpenRegular(reportFile(scratch))
		if errors.Is(err, disk.ErrIrregular) {
			return check.Report{}, problem.New(api.Invalid, "cannot read $ASSIZE_REPORT: %w", err).
				WithHint(`write a file there; checkov makes a directory unless the path ends with a comma: --output-file-path "$ASSIZE_REPORT,"`)
		}
		if err != nil {
			return check.Report{}, fmt.Errorf("cannot read $ASSIZE_REPORT: %w", err)
		}
		defer f.Close()
		if c.Format == check.SARIF && sarifRuns().Match(text) && bytes.Contains(text, []byte(`"2.1.0"`)) {
			printed = text
		}
		if text, err = io.ReadAll(io.LimitReader(f, check.MaxReportSize+1)); err != nil {
			return check.Report{}, fmt.Errorf("cannot read $ASSIZE_REPORT: %w", err)
		}
	}
	var last []byte
	if len(text) <= check.MaxReportSize { // a truncated report must stay above the limit, so that parsing rejects it
		text, last = splitOutput(text)
		text = addPrintedReport(text, printed)
	}
	if (len(c.Secrets) > 0 || c.Format == check.ExitCode) && len(text) <= check.MaxReportSize {
		// A truncated report is not masked, because masking could shorten it below the size limit and let it pass as
		// complete.
		text = []byte(secrets.Text(string(text)))
	}
	report, err := check.Parse(c.Format, bytes.NewReader(text))
	if err != nil && code != 0 && len(bytes.TrimSpace(text)) == 0 {
		return report, problem.New(api.Invalid, "the command exited with code %d and gave no report", code).WithHint("resolve the command's error, and plan again")
	}
	if err != nil {
		return report, err
	}
	report.Output = secrets.Text(report.Output) // colour codes or the report's encoding may have hidden a secret from the first masking
	report.Warning = secrets.Text(report.Warning)
	for i := range report.Results {
		report.Results[i].Message = secrets.Text(report.Results[i].Message)
	}
	report, err = report.WithExitCode(code)
	if err == nil && code != 0 && c.Format != check.ExitCode {
		err = script.checkFinished(code, last)
	}
	return report, err
}

var sarifRuns = lazy.Regexp(`"runs"\s*:`)

// addPrintedReport joins the SARIF report from $ASSIZE_REPORT with the report on standard output.
// If standard output already includes the file's report, that report is not added twice.
func addPrintedReport(file, printed []byte) []byte {
	switch {
	// A file that is not SARIF is returned alone, so that a valid report on standard output cannot hide that error.
	case len(printed) == 0, !sarifRuns().Match(file):
		return file
	// Standard output was truncated. It is returned as it is, so that parsing rejects it as too large.
	case len(printed) > check.MaxReportSize:
		return printed
	}
	printed, _ = splitOutput(printed)
	if bytes.Contains(printed, bytes.TrimSpace(file)) {
		return printed
	}
	return slices.Concat(printed, []byte("\n"), file)
}

// readSource reads a source file that a report names, and reports whether the file could be
// read. It returns no content for a file that is too large to be configuration.
func readSource(root *os.Root, name string) ([]byte, bool) {
	info, err := root.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return nil, false
	}
	if info.Size() > check.MaxSourceSize {
		return nil, true
	}
	data, err := root.ReadFile(name)
	return data, err == nil
}

// A checkOutput keeps the start of a stream, and discards the rest.
type checkOutput struct {
	data  []byte
	limit int
}

func (o *checkOutput) Write(p []byte) (int, error) {
	o.data = append(o.data, p[:min(len(p), o.limit-len(o.data))]...)
	return len(p), nil
}

func (o *checkOutput) lastLines(secrets *redact.Set) string {
	lines := o.maskedLines(secrets)
	return strings.Join(lines[max(0, len(lines)-checkErrorLines):], "\n")
}

// maskedLines returns the captured lines with their secrets masked. It drops truncated
// lines, because part of a secret would not be masked.
func (o *checkOutput) maskedLines(secrets *redact.Set) []string {
	text := o.data[max(0, len(o.data)-checkStderrMax):]
	lines := strings.Split(strings.ToValidUTF8(secrets.Text(ansi.Strip(secrets.Text(string(text)))), "?"), "\n")
	if len(o.data) == o.limit {
		lines = lines[:len(lines)-1]
	}
	if len(text) < len(o.data) && len(lines) > 0 {
		lines = lines[1:]
	}
	return slices.DeleteFunc(lines, func(line string) bool { return strings.TrimSpace(line) == "" })
}
