package preview_test

import (
	"io"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

func toolError(summary, position, detail string) string {
	return "\nError: " + summary + "\n\n  on " + position + ":\n  12:   argument = value\n\n" + detail + "\n"
}

func TestDeferralNamesTheArgument(t *testing.T) {
	t.Parallel()
	const unknown = "The value depends on attributes that cannot be determined until apply."
	count := toolError("Invalid count argument", `main.tf line 12, in resource "aws_iam_policy" "this"`, unknown)
	inModule := toolError("Invalid for_each argument", `../modules/role/main.tf line 12, in data "aws_subnet" "this"`, unknown)
	for name, tt := range map[string]struct{ output, want string }{
		"resource":    {count, "count of aws_iam_policy.this (app/main.tf:12) uses an unknown value"},
		"module call": {toolError("Invalid for_each argument", `main.tf line 12, in module "role"`, unknown), "for_each of module.role (app/main.tf:12) uses an unknown value"},
		"instances of a module": {inModule + inModule + count,
			"for_each of data.aws_subnet.this (modules/role/main.tf:12) uses an unknown value, count of aws_iam_policy.this (app/main.tf:12) uses an unknown value"},
		"output":        {toolError("Output refers to sensitive values", "main.tf line 12", "Mark it."), "value (app/main.tf:12) uses a sensitive value"},
		"another error": {count + toolError("Invalid count argument", `main.tf line 12, in resource "a" "b"`, "It must not be negative."), ""},
		"no error":      {"", ""},
	} {
		pending := preview.Pending{"net": {Outputs: preview.Outputs{"id": plan.Output{AfterUnknown: true, AfterSensitive: true}}}}
		if defers := pending.Defers(tofu.Errors(tt.output)); defers != (tt.want != "") {
			t.Errorf("%s: defers is %t", name, defers)
		}
		if tt.want == "" {
			continue
		}

		recorder := diagnostic.Recorder{Locate: diagnostic.Relative("/repo", "/repo/app")}
		command := recorder.Begin(diagnostic.StepPlan, true)
		if _, err := io.WriteString(command.Stream(), tt.output); err != nil {
			t.Fatal(err)
		}
		command.End(true)
		if got, want := pending.DeferralReason(recorder.Report.Errors()), "deferred because "+tt.want+"; "+pending.Explain(); got != want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, want)
		}
	}
}
