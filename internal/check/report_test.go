package check_test

import (
	"encoding/binary"
	"io"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/support/problem"
)

// sarifReport returns a report with one run, which has the given members.
func sarifReport(tool, members string) string {
	return `{"version": "2.1.0", "runs": [{"tool": {"driver": {"name": "` + tool + `"}}, ` + members + "}]}\n"
}

func mustParse(t *testing.T, format check.Format, text string) check.Report {
	t.Helper()
	r, err := check.Parse(format, strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// The reports have the members that each tool's SARIF writer emits.
func TestSARIF(t *testing.T) {
	for name, tc := range map[string]struct {
		report string
		want   []check.Result
	}{
		"tflint": {`{"version": "2.1.0", "runs": [{"tool": {"driver": {"name": "tflint"}}, "results": [
			{"ruleId": "unused", "level": "warning", "message": {"text": "x is not used"}, "locations": [{"physicalLocation":
				{"artifactLocation": {"uri": "100%.tf"}, "region": {"startLine": 3, "startColumn": 1, "endLine": 3, "endColumn": 9}}}]},
			{"ruleId": "version", "level": "note", "message": {"text": "add one"}, "locations": [{"physicalLocation":
				{"artifactLocation": {"uri": ""}, "region": {"startLine": 0, "endLine": 1}}}]}]},
			{"tool": {"driver": {"name": "tflint-errors"}}, "results": []}]}`,
			[]check.Result{{Rule: "unused", Level: api.Deny, Severity: check.Warning, Message: "x is not used", File: "100%.tf", Exact: true, Lines: check.Lines{First: 3, Last: 3}},
				{Rule: "version", Level: api.Warn, Severity: check.Note, Message: "add one"}}},
		"checkov": {sarifReport("Checkov", `"results": [{"ruleId": "CKV_1", "ruleIndex": 0, "level": "warning", "attachments": [], "message": {"text": "Log access"},
			"locations": [{"physicalLocation": {"artifactLocation": {"uri": "my%20dir/a.tf"}, "region": {"startLine": 1, "endLine": 4, "snippet": {"text": "x"}}}}],
			"suppressions": [{"kind": "inSource", "justification": " public"}]}]`),
			[]check.Result{{Rule: "CKV_1", Level: api.Deny, Message: "Log access (suppressed in the scanner: public)", File: "my dir/a.tf", Snippet: "x", Lines: check.Lines{First: 1, Last: 4}, Suppressed: true, Commented: true}}},
		"trivy": {sarifReport("Trivy", `"results": [
			{"ruleId": "AVD-1", "level": "error", "message": {"text": "Artifact: a.tf\nType: terraform\nVulnerability AVD-1\nSeverity: HIGH\nMessage: Not encrypted.\nLink: [AVD-1](https://example.com)"}},
			{"ruleId": "key", "level": "error", "message": {"text": "Secret Key\nMatch: pin = 1234, key = ****"}}]`),
			[]check.Result{{Rule: "AVD-1", Level: api.Deny, Message: "Not encrypted."}, {Rule: "key", Level: api.Deny, Message: "Secret Key"}}},
		"references": {`{"version": "2.1.0", "runs": [{"artifacts": [{"location": {"uri": "file:///src/a.tf"}}], "tool": {"driver": {"rules": [
			{"id": "r", "defaultConfiguration": {"level": "note"}, "messageStrings": {"m": {"text": "{0} and {1}"}}}]}},
			"results": [{"ruleIndex": 0, "message": {"id": "m", "arguments": ["a"]}, "locations": [{"physicalLocation": {"artifactLocation": {"index": 0}}}]}]}]}`,
			[]check.Result{{Rule: "r", Level: api.Warn, Severity: check.Note, Message: "a and {1}", File: "/src/a.tf"}}},
		"passes": {sarifReport("t", `"results": [{"kind": "pass"}, {"baselineState": "absent"}]`), nil},
		"unknowns deny": {sarifReport("t", `"results": [{"level": "fatal", "ruleIndex": 9, "suppressions": [{"status": "rejected"}]}]`),
			[]check.Result{{Rule: "t", Level: api.Deny, Message: "no message"}}},
		"two reports": {sarifReport("a", `"results": []`) + sarifReport("b", `"results": [{}]`), []check.Result{{Rule: "b", Level: api.Deny, Severity: check.Warning, Message: "no message"}}},
	} {
		for variant, text := range encodingVariants(tc.report) {
			t.Run(name+"/"+variant, func(t *testing.T) {
				if diff := cmp.Diff(tc.want, mustParse(t, check.SARIF, text).Results, cmpopts.IgnoreFields(check.Result{}, "Scanner")); diff != "" {
					t.Error(diff)
				}
			})
		}
	}
}

// encodingVariants returns a report as shells and tools save it.
func encodingVariants(report string) map[string]string {
	var wide []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + report)) {
		wide = binary.LittleEndian.AppendUint16(wide, unit)
	}
	return map[string]string{
		"plain": report, "BOM": "\ufeff" + report, "UTF-16": string(wide), "CRLF": strings.ReplaceAll(report, "\n", "\r\n"),
		"banner":    "  ___ _\n [ terraform ]: 100%|#|\n\t1 | resource \"a\" \"b\" {\n\n" + report + "\nWrote the output\n",
		"JSON logs": `{"level": "info", "version": 3}` + "\n" + report,
	}
}

func TestUnusableSARIF(t *testing.T) {
	for report, want := range map[string]string{
		"":                                  "no JSON object with runs",
		"Traceback (most recent call last)": "no JSON object with runs",
		`{"issues": []}`:                    "no JSON object with runs",
		`{"version": "2.1.0", "runs": []}`:  "it has no runs",
		`{"version": "1.0.0", "runs": []}`:  "version must be 2.1.0",
		`{"version": "2.1.0", "runs": [{"results": [{"level":`:                                                                                   "truncated",
		sarifReport("t", `"results": null`):                                                                                                      "no list of results",
		sarifReport("t", `"results": [{}], "results": []`):                                                                                       "malformed JSON",
		sarifReport("t", `"results": [{"message": "hunter2"}]`):                                                                                  "/runs/0/results/0/message has the wrong type",
		sarifReport("t", `"results": []`) + `{"version": "2.1.0", "ru`:                                                                           "truncated",
		sarifReport("t", `"results": [], "invocations": [{"executionSuccessful": false}]`):                                                       "could not finish",
		sarifReport("t", `"results": [], "invocations": [{"toolExecutionNotifications": [{"level": "error", "message": {"text": "no disk"}}]}]`): "could not finish: no disk",
		sarifReport("tflint-errors", `"results": [{"ruleId": "application_error", "level": "error", "message": {"text": "no plugin"}}]`):         "application_error: no plugin",
		sarifReport("t", `"results": [`+strings.Repeat("{},", check.MaxResults)+"{}]"):                                                           "more than 200000 results",
	} {
		_, err := check.Parse(check.SARIF, strings.NewReader(report))
		if err == nil || !strings.Contains(err.Error(), want) || problem.Hint(err) == "" {
			t.Errorf("%.100s: got %v, want %q with a hint", report, err, want)
		}
	}
}

func TestToolErrorHasItsPosition(t *testing.T) {
	_, err := check.Parse(check.SARIF, strings.NewReader(sarifReport("tflint-errors", `"results": [{"ruleId": "Invalid expression", "level": "error",
		"locations": [{"physicalLocation": {"artifactLocation": {"uri": "m/a.tfvars"}, "region": {"startLine": 2}}}]}]`)))
	if err == nil || !strings.Contains(err.Error(), "m/a.tfvars:2: Invalid expression") {
		t.Errorf("got %v", err)
	}
}

type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestOversizedReport(t *testing.T) {
	report := io.MultiReader(strings.NewReader(sarifReport("t", `"results": []`)), endless{})
	if _, err := check.Parse(check.SARIF, report); problem.Code(err) != api.TooLarge {
		t.Errorf("got %v", err)
	}
}

func TestExitCode(t *testing.T) {
	output := mustParse(t, check.ExitCode, "early\n"+strings.Repeat("line\n", 19)+"last\n")
	if r, err := output.WithExitCode(0); err != nil || len(r.Results) > 0 {
		t.Errorf("code 0: %v, %v", r.Results, err)
	}
	r, err := output.WithExitCode(3)
	want := []check.Result{{Rule: "exit-code", Level: api.Deny, Message: "the command exited with code 3:\n" + strings.Repeat("line\n", 19) + "last"}}
	if diff := cmp.Diff(want, r.Results); err != nil || diff != "" {
		t.Error(err, diff)
	}
	found := mustParse(t, check.SARIF, sarifReport("t", `"results": [{}]`))
	if _, err := found.WithExitCode(2); err != nil {
		t.Errorf("a scanner with results: %v", err)
	}
	for code, report := range map[int]check.Report{127: output, -1: output, 137: found, 1: mustParse(t, check.SARIF, sarifReport("t", `"results": []`))} {
		if _, err := report.WithExitCode(code); err == nil {
			t.Errorf("%s: exit code %d is not a crash", report.Format, code)
		}
	}
}
