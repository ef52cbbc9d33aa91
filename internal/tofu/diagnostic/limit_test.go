package diagnostic

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
)

func TestLimitBoundsAnyReport(t *testing.T) {
	for _, unit := range []string{"word ", "<", "\x00 ", "é\n", "\xff"} {
		text := strings.Repeat(unit, 1000)
		r := Report{Omitted: -5, Apply: &api.ApplyResult{}}
		for i := range 60 {
			r.Diagnostics = append(r.Diagnostics, api.Diagnostic{Severity: text, Step: text, Summary: text, Detail: text, Snippet: text, Address: text, File: "a.tf", Line: i})
			r.Apply.Outputs = append(r.Apply.Outputs, api.OutputResult{Name: text, Value: text})
			r.Apply.Done.Addresses = append(r.Apply.Done.Addresses, text)
		}
		r.Apply.Failed, r.Apply.NotStarted = r.Apply.Done, r.Apply.Done
		for _, size := range []int{1 << 10, RunBytes} {
			got := r.Limit(size)
			if jsonSize(got) > size+1500 || len(got.Diagnostics)+got.Omitted != 60 || len(got.Apply.Outputs)+got.Apply.OutputsOmitted != 60 || got.Apply.Done.Count != 60 ||
				strings.Contains(fmt.Sprint(got, *got.Apply), "\x00") {
				t.Errorf("%q in %d bytes: got %d bytes: %.300v", unit, size, jsonSize(got), got)
			}
			if second := got.Limit(size); !reflect.DeepEqual(second, got) {
				t.Errorf("%q in %d bytes: a second limit changed the report", unit, size)
			}
		}
	}
}

func TestLimitKeepsEveryPosition(t *testing.T) {
	var r Report
	for i := range 130 {
		r.Diagnostics = append(r.Diagnostics, api.Diagnostic{Severity: api.SeverityError, Detail: fmt.Sprint(i), File: "a.tf", Line: 1})
	}
	r.Diagnostics = append(r.Diagnostics, api.Diagnostic{Severity: api.SeverityError, File: "b.tf", Line: 1})
	if got := r.Limit(RunBytes).Diagnostics[1]; got.File != "b.tf" {
		t.Errorf("the second diagnostic is %+v", got)
	}
}

func TestLimitRemovesForeignPaths(t *testing.T) {
	for _, file := range []string{"/etc/passwd", "../a.tf", "a/../../b.tf", "a\nb.tf", "."} {
		if d := (Report{Diagnostics: []api.Diagnostic{{File: file, Line: 1}}}).Limit(RunBytes).Diagnostics[0]; d.File != "" || d.Line != 0 {
			t.Errorf("kept %q", d.File)
		}
	}
}

func TestClipKeepsTheCount(t *testing.T) {
	if got := clipText(clipText("one two three four", 14), 5); got != "one [… 15 more bytes in the log]" {
		t.Errorf("got %q", got)
	}
}

func TestLongDetailKeepsItsEnd(t *testing.T) {
	r := Report{Diagnostics: []api.Diagnostic{{Detail: "First.\n" + strings.Repeat("a line of no interest\n", 600) + "The cause."}}}
	got := r.Limit(RunBytes).Limit(RunBytes / 4).Diagnostics[0].Detail
	if !strings.HasPrefix(got, "First.") || !strings.HasSuffix(got, "The cause.") || strings.Count(got, "more bytes in the log") != 1 || len(got) > RunBytes/40 {
		t.Errorf("got %q", got)
	}
}

func TestWithoutValues(t *testing.T) {
	for summary, kept := range map[string]bool{
		"Reference to undeclared input variable": true, "No value for required variable": true, "Invalid for_each argument": true,
		"Error acquiring the state lock": true, "local-exec provisioner error": true, "The pre-plan hook failed": true,
		"creating S3 Bucket (logs): AccessDenied": false, "Invalid value hunter": false, "Invalid index 4711": false, "Cycle: a.b, a.c": false,
	} {
		r := Report{Diagnostics: []api.Diagnostic{{Summary: summary, Detail: "v", Snippet: "v", Address: `a.b["v\"]"]`, File: "a.tf", Line: 1}},
			Apply: &api.ApplyResult{Outputs: []api.OutputResult{{Name: "o", Value: "v"}}}}
		want := api.Diagnostic{Summary: Withheld, Address: "a.b[…]", File: "a.tf", Line: 1}
		if kept {
			want.Summary = summary
		}
		if got := r.WithoutValues(); got.Diagnostics[0] != want || got.Apply.Outputs[0].Value != "" || r.Apply.Outputs[0].Value != "v" {
			t.Errorf("%s: got %+v", summary, got)
		}
	}
}

func TestProvisionerErrorKeepsItsEnd(t *testing.T) {
	detail := "Error running command 'deploy': exit status 3. Output:\n" + strings.Repeat("progress\n", 1000) + "quota exceeded"
	r := Report{Diagnostics: []api.Diagnostic{{Severity: api.SeverityError, Step: StepApply, Summary: "local-exec provisioner error", Detail: detail}}}
	got := r.Limit(10 << 10).Limit(4 << 10).Diagnostics[0].Detail
	if !strings.HasPrefix(got, "Error running command") || !strings.HasSuffix(got, "quota exceeded") || strings.Count(got, "earlier lines") != 1 {
		t.Errorf("got %s", got)
	}
}

func TestErrorsThatMaskingMakesEqualAreCounted(t *testing.T) {
	first := api.Diagnostic{Severity: api.SeverityError, Summary: "Invalid function argument", Detail: "no file a"}
	second := first
	second.Detail = "no file b"
	r := Report{Diagnostics: []api.Diagnostic{first, first, second}}.Limit(RunBytes)
	for i, d := range r.Diagnostics {
		r.Diagnostics[i] = WithoutQuotedValues(d)
	}
	if got := r.Limit(RunBytes).Limit(RunBytes).Diagnostics; len(got) != 1 || !strings.HasSuffix(got[0].Detail, "log.\n\nThis error occurred 3 times.") {
		t.Errorf("got %+v", got)
	}
}
