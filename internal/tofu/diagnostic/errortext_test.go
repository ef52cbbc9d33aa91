package diagnostic

import (
	"reflect"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
)

func TestWithoutErrorText(t *testing.T) {
	warning := api.Diagnostic{Severity: api.SeverityWarning, Step: StepApply, Summary: "Deprecated", Detail: "Use another."}
	r := Report{Diagnostics: []api.Diagnostic{
		warning,
		{Severity: api.SeverityError, Step: StepApply, Summary: "creating user: s3cret is weak", Detail: "s3cret", Snippet: "s3cret", Address: "a.b"},
		{Severity: api.SeverityError, Step: StepApply, Summary: "Failed to save state", Detail: "s3cret"},
	}}
	want := []api.Diagnostic{
		warning,
		{Severity: api.SeverityError, Step: StepApply, Summary: "Message withheld", Detail: UnreadState.notice(), Address: "a.b"},
		{Severity: api.SeverityError, Step: StepApply, Summary: "Failed to save state", Detail: UnreadState.notice()},
	}
	if got := r.WithoutErrorText().Diagnostics; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestLogWithoutErrorText(t *testing.T) {
	progress, notice := "a.b: Creating...\n", "["+UnreadState.notice()+"]\n"
	values := "[The text of provisioners, warnings and outputs is withheld. " + string(UnreadState) + "]\n"
	for log, want := range map[string]string{
		progress: progress,
		progress + "a.b (local-exec): Error: s3cret\nApply complete!\n\nOutputs:\n\nurl = s3cret\n": progress + "Apply complete!\n" + values,
		progress + "Error: s3cret is weak\n\ns3cret\nError: Failed to save state\ns3cret":           progress + "Error: Message withheld\nError: Failed to save state\n" + notice,
		"\x1b[31m│\x1b[0m \x1b[1mError: \x1b[0mInvalid value\n│ s3cret\n╵\n":                        "Error: Invalid value\n" + notice,
	} {
		if got := LogWithoutErrorText(log, UnreadState); got != want {
			t.Errorf("%q became %q, want %q", log, got, want)
		}
	}
}

func TestExceptPrintedState(t *testing.T) {
	t.Parallel()
	for name, state := range map[string]string{
		"OpenTofu":  `{"version":4,"terraform_version":"1.12.6","outputs":{"a":{"value":"secret"}}}` + "\n",
		"Terraform": "{\n  \"version\": 4,\n  \"terraform_version\": \"1.15.5\",\n  \"outputs\": {\n    \"a\": \"secret\"\n  }\n}\n",
	} {
		mask := ExceptPrintedState(strings.NewReplacer("secret", "(sensitive)").Replace)
		var got strings.Builder
		for line := range strings.Lines("a secret\n" + state + "  a secret\n") {
			got.WriteString(mask(line))
		}
		if want := "a (sensitive)\n" + state + "  a (sensitive)\n"; got.String() != want {
			t.Errorf("%s: got %q, want %q", name, got.String(), want)
		}
	}
}
