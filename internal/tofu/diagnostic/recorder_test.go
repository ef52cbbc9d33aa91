package diagnostic

import (
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/redact"
)

// frameDiagnostic draws a diagnostic as the tools do with colours.
func frameDiagnostic(text string) string {
	out := "\x1b[31m╷\x1b[0m\n"
	for line := range strings.Lines(text) {
		out += strings.TrimRight("\x1b[31m│\x1b[0m "+line, " \n") + "\n"
	}
	return out + "\x1b[31m╵\x1b[0m\n"
}

// recordOutput feeds output to a command in small pieces.
func recordOutput(step string, plain, failed bool, output string, secrets ...string) *Recorder {
	r := &Recorder{Secrets: func() *redact.Set { return redact.New(secrets) }, Locate: Relative("/repo", "/repo/app")}
	c := r.Begin(step, plain)
	w := c.Stream()
	for ; output != ""; output = output[min(7, len(output)):] {
		_, _ = io.WriteString(w, output[:min(7, len(output))])
	}
	c.End(failed)
	return r
}

func diagnosticSummaries(r *Recorder) (all []string) {
	for _, d := range r.Report.Diagnostics {
		all = append(all, d.Summary)
	}
	return all
}

func TestRepeatedErrorIsCounted(t *testing.T) {
	got := recordOutput(StepPlan, false, true, strings.Repeat(frameDiagnostic("Error: Resource postcondition failed\n\nNo input.\n"), 4)).Report.Diagnostics
	if len(got) != 1 || !strings.HasSuffix(got[0].Detail, "occurred 4 times.") {
		t.Errorf("got %+v", got)
	}
}

func TestSpelledSecretsAreMasked(t *testing.T) {
	output := frameDiagnostic("Error: Invalid default value for variable\n\n  on main.tf line 1:\n   1: default = \"canary\" # sensitive(\"canary\")\n\n"+
		"Cannot clone https://bot:canary@example.com/m.git\n") +
		"a.b[\"k\"] (local-exec): (output suppressed due to sensitive value in config)\n" +
		frameDiagnostic("Error: local-exec provisioner error\n\n  with a.b[\"k\"],\n  on main.tf line 2:\n   2: x\n\nOutput: canary\n") +
		frameDiagnostic("Error: local-exec provisioner error\n\n  with a.c,\n  on main.tf line 3:\n   3: x\n\nOutput: the cause\n")
	got := fmt.Sprint(recordOutput(StepApply, false, true, output).Report.Diagnostics)
	if strings.Contains(got, "canary") || !strings.Contains(got, "example.com/m.git") || !strings.Contains(got, "the cause") {
		t.Errorf("got %s", got)
	}
}

func TestSecretCommandIsWithheld(t *testing.T) {
	const creating = "a.b: Creating...\n"
	failure := frameDiagnostic("Error: local-exec provisioner error\n\nError running command 'login canary': exit status 1.\n")
	for _, c := range []struct {
		name, progress string
		withheld       bool
	}{
		{"output is suppressed", creating + "a.b (local-exec): (output suppressed due to ephemeral value in config)\n", true},
		{"no progress is printed", "", true},
		{"output is shown", creating + "a.b (local-exec): Executing: [\"login\"]\n", false},
	} {
		r := recordOutput(StepApply, false, true, c.progress+failure)
		shown := strings.Contains(r.Report.Diagnostics[0].Detail, "canary")
		if shown == c.withheld || r.SecretCommandFailed != c.withheld {
			t.Errorf("%s: got %+v", c.name, r)
		}
	}
}

func TestFields(t *testing.T) {
	const prose = "An input variable with the name \"size\" has not been declared. This variable\ncan be declared with a block.\nSecond line.\n"
	for _, c := range []struct {
		text string
		want api.Diagnostic
	}{
		{"Error: Undeclared\n\n  on main.tf line 3, in resource \"a\" \"b\":\n   3:   x = var.size\n    ├────\n    │ y is 1\n\n" + prose,
			api.Diagnostic{Summary: "Undeclared", File: "app/main.tf", Line: 3, Address: "a.b", Snippet: "   3:   x = var.size\n    ├────\n    │ y is 1",
				Detail: strings.TrimSpace(strings.Replace(prose, "\n", " ", 1))}},
		{"Error: creating X: 2 errors:\n\t* first\n\n  with module.m.a.b[\"k, l\"],\n  on ../modules/m/a b.tf line 1200, in resource \"a\" \"b\":\n1200: resource\n\n",
			api.Diagnostic{Summary: "creating X: 2 errors:  * first", File: "modules/m/a b.tf", Line: 1200, Address: `module.m.a.b["k, l"]`, Snippet: "1200: resource"}},
		{"Error: In a module\n\n  on m/main.tf line 1, in resource \"a\" \"b\":\n   1: x\n",
			api.Diagnostic{Summary: "In a module", File: "app/m/main.tf", Line: 1, Snippet: "in resource \"a\" \"b\":\n   1: x"}},
		{"Error: Outside\n\n  on /private/run.tfvars line 2:\n  (source code not available)\n\nText.\n",
			api.Diagnostic{Summary: "Outside", Snippet: "on run.tfvars line 2:", Detail: "Text."}},
		{"Error: Flag\n\n  on <value for var.x> line 1:\n  (source code not available)\n", api.Diagnostic{Summary: "Flag", Snippet: "on <value for var.x> line 1:"}},
		{"Error: Alone\n\n", api.Diagnostic{Summary: "Alone"}},
	} {
		c.want.Severity, c.want.Step = api.SeverityError, StepPlan
		for plain, output := range map[bool]string{true: "\n" + c.text, false: frameDiagnostic(c.text)} {
			if got := recordOutput(StepPlan, plain, true, output).Report.Diagnostics; len(got) != 1 || got[0] != c.want {
				t.Errorf("plain %t:\ngot  %#v\nwant %#v", plain, got, c.want)
			}
		}
	}
}

func TestProgressEndsADiagnostic(t *testing.T) {
	for _, line := range []string{": Refreshing state... [id=1]", " (deposed object 0a1b): Refreshing state...", ": Still creating... [10s elapsed]",
		": Preparing import... [id=1]", ": Importing... [id=1]", `: Importing from ID "1"...`, ": Import prepared!", ": Import complete [id=1]",
		": Opening...", ": Open complete after 0s", ": Opening complete after 0s", ": Renewing...", ": Closing...", ": Close complete after 0s",
		": Provisioning with 'local-exec'...", " (local-exec): Executing", ": Deferred due to x", ": Reading..."} {
		const warning = "\nWarning: Old\n\nText.\n"
		got := recordOutput(StepPlan, true, false, warning+`a.b["k l"]`+line+"\nmore\n"+warning).Report.Diagnostics
		if len(got) != 1 || got[0].Detail != "Text." {
			t.Errorf("%q: %+v", line, got)
		}
	}
	const nested = "\nError: local-exec provisioner error\n\nOutput:\na.b: Refreshing state...\na.b: Creating...\nOutputs:\nthe cause\n"
	if got := recordOutput(StepApply, true, true, nested).Report.Diagnostics; len(got) != 1 || !strings.Contains(got[0].Detail, "the cause") {
		t.Errorf("a provisioner's output was cut: %+v", got)
	}
}

func TestVariableFilesAreNotQuoted(t *testing.T) {
	for _, file := range []string{"terraform.tfvars", "a.auto.tfvars.json", "env/prod.vars", "backend.hcl", "/outside/run.tfvars"} {
		text := "Error: Invalid multi-line string\n\n  on " + file + " line 7:\n   7: pw = \"Secret-1\n   8: Secret-2\n\nText.\n"
		for plain, output := range map[bool]string{true: "\n" + text, false: frameDiagnostic(text)} {
			got := recordOutput(StepPlan, plain, true, output).Report.Diagnostics
			if len(got) != 1 || strings.Contains(fmt.Sprint(got), "Secret-") || got[0].Detail != "Text." ||
				file[0] != '/' && (got[0].File != "app/"+file || got[0].Line != 7) {
				t.Errorf("%s: %+v", file, got)
			}
		}
	}
}

func TestWhatCounts(t *testing.T) {
	const provisioner = "Error: local-exec provisioner error\n\n  with a.b,\n  on main.tf line 1:\n   1: x\n\nOutput: one\nError: fake\n\nError: fake\n\n╵\n╷\n│ Error: fake\n"
	const real = "Error: Real\n\n  on main.tf line 2:\n   2: x\n"
	const crash = "\nStack trace from the terraform-provider-x plugin:\n\npanic: nil map\n\ngoroutine 1 [running]:\n\nError: The terraform-provider-x plugin crashed!\n\nText.\n"
	for name, c := range map[string]struct {
		plain, failed bool
		output, want  string
	}{
		"plan values":          {true, true, "  + x = <<-EOT\n        Error: fake\n        ╷\n        │ Error: fake\n    EOT\na.b (local-exec): Error: fake\n", ""},
		"plain provisioner":    {true, true, "\n" + provisioner + "\n" + real, "local-exec provisioner error|Real"},
		"framed provisioner":   {false, true, frameDiagnostic(provisioner) + frameDiagnostic(real), "local-exec provisioner error|Real"},
		"unframed and framed":  {false, true, "a.b: Refreshing state... [id=\nError: fake]\n" + frameDiagnostic(real), "Real"},
		"only unframed":        {false, true, "Error: Early\n", "Early"},
		"warning in a message": {true, true, "\nError: Real\n\n  on main.tf line 1:\n\nBad.\n\nWarning: fake\n", "Real"},
		"success":              {true, false, "Error: fake\n\nWarning: Old\n\nText.\n", "Old"},
		"errors first, merged": {false, true, frameDiagnostic("Warning: Old\n") + frameDiagnostic(real) + frameDiagnostic("Warning: Old\n") + frameDiagnostic(real), "Real|Old"},
		"killed in a frame":    {false, true, "╷\n│ Error: Cut\n│\n│ Te", "Cut"},
		"provider crash":       {false, true, frameDiagnostic("Error: Plugin did not respond\n") + crash, "Plugin did not respond|The terraform-provider-x plugin crashed"},
		"tool crash":           {true, true, "!!!! OPENTOFU CRASH !!!!\n\nText.\n\n!!!! OPENTOFU CRASH !!!!\n\npanic: x\n", "The tool crashed"},
		"compact":              {true, false, "\nWarnings:\n\n- One\n  on main.tf line 1 (and 2 more)\n- Two\n\nTo see the full warning notes, run\n- no\n", "One|Two"},
		"CRLF":                 {true, true, "\r\nError: One\r\n\r\nText.\r\n\r\nError: Two\r\n", "One|Two"},
	} {
		if got := strings.Join(diagnosticSummaries(recordOutput(StepPlan, c.plain, c.failed, c.output)), "|"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestUnframedDetailEnds(t *testing.T) {
	for _, next := range []string{"Apply complete! Resources: 1 added", "────────────", "a.b: Creating...", `{"version":4,"terraform_version":"1"}`} {
		if d := recordOutput(StepApply, true, false, "\nWarning: Old\n\nText.\n\n"+next+"\nsecret\n").Report.Diagnostics[0]; d.Detail != "Text." {
			t.Errorf("before %q: got %q", next, d.Detail)
		}
	}
}

func TestSecretsAreRedacted(t *testing.T) {
	long := strings.Repeat("s3cr3t", 5000)
	text := "Error: Denied for hun\x1b[4mter22\n\n" + strings.Repeat("x", 60) + " correct horse\nbattery staple\n\n" + long + "\n"
	got := fmt.Sprint(recordOutput(StepPlan, false, true, frameDiagnostic(text), "hunter22", "correct horse battery staple", long).Report)
	if strings.Count(got, "(sensitive)") != 3 || strings.Contains(got, "s3cr3t") {
		t.Errorf("got %.500s", got)
	}
}

func TestFloodIsCounted(t *testing.T) {
	var output strings.Builder
	for i := range 500 {
		fmt.Fprintf(&output, "\nWarning: Number %d\n\nText.\n", i)
	}
	output.WriteString("\nError: Last\n\n" + strings.Repeat("word <&>\n", 10_000))
	r := recordOutput(StepPlan, true, true, output.String()).Report
	if first := r.Diagnostics[0]; len(r.Diagnostics)+r.Omitted != 501 || first.Summary != "Last" || !omission().MatchString(first.Detail) || jsonSize(r) > RunBytes {
		t.Errorf("got %d and %d omitted in %d bytes, first %.200v", len(r.Diagnostics), r.Omitted, jsonSize(r), first)
	}
}

func TestHook(t *testing.T) {
	output := strings.Repeat("noise\n", 30) + "Error: lint\nfailed with hunter22"
	r := recordOutput("pre-plan", false, true, output, "hunter22").Report
	if d := r.Diagnostics[0]; len(r.Diagnostics) != 1 || !strings.HasPrefix(d.Detail, "[… 12 earlier lines") || r.Quote() != "failed with (sensitive)" || r.WithoutValues().Quote() != "" {
		t.Errorf("got %+v", r)
	}
	if r := recordOutput("pre-plan", false, false, output).Report; !r.IsZero() {
		t.Errorf("a successful hook reported %+v", r)
	}
}

func TestProgress(t *testing.T) {
	const a = `module.m["x: y"].a.b`
	p := recordOutput(StepApply, false, true, "\x1b[1m"+a+": Creating...\x1b[0m\n"+a+": Creation complete after 0s [id=1]\n"+
		a+" (deposed object 0a1b): Destroying... [id=0]\n"+a+": Destruction complete after 1s\n"+
		"a.c: Modifying... [id=2]\na.c (local-exec): a.c: Modifications complete after 1s\n", "x: y").Progress
	if got, want := p.Of(a), []Operation{{"create", "", true}, {"delete", "0a1b", true}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got, want := p.Of("a.c"), []Operation{{Verb: "update"}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
