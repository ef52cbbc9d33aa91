package unitrun

import (
	"fmt"
	"strings"
	"testing"
)

func TestMayHaveCaused(t *testing.T) {
	const attribute, argument, call = "Unsupported attribute", "Invalid function argument", "Error in function call"
	for _, tc := range []struct {
		input, summary string // ^ precedes the position of the error
		want           bool
	}{
		{`UP.id^.x`, attribute, true},
		{`cidrsubnet(^UP.id, 8, 1)`, argument, true},
		{`^cidrsubnet(UP.id, 8, 1)`, call, true},
		{`lookup(^tomap({}), UP.id)`, argument, true},
		{`file("^a/${UP.id}")`, argument, true},
		{`[for v in UP.ids : v^.x]`, attribute, true},
		{`UP.id[*]^.x`, attribute, true},
		{`local.m^[UP.id]`, "Invalid index", true},
		{`UP.id == "" ? "" : file("^a")`, argument, true},
		{`"${UP.id}${local^.typo}"`, attribute, false},
		{`[for v in UP.ids : local.m^.typo]`, attribute, false},
		{`[UP.id, file("^a")]`, argument, false},
		{`{ a = UP.id, b = 1 + ^"a" }`, "Invalid operand", false},
		{`cidrsubnet(^UP.name, 8, 1)`, argument, false},
		{`UP^.typo`, attribute, false},
		{`^typo(UP.id)`, "Call to unknown function", false},
	} {
		line := strings.ReplaceAll("x = "+tc.input, "UP", "dependency.up.outputs")
		u := loadDownstream(t, "", "locals { m = {} }\ninputs = {\ny = dependency.up.outputs.id\n"+strings.Replace(line, "^", "", 1)+"\n}")
		f, err := u.Forecast(plannedOutputs)
		if err != nil {
			t.Fatal(err)
		}
		output := fmt.Sprintf("terragrunt: Error: %[1]s\nterragrunt:   on %[2]s line 8:\nterragrunt: error occurred:\n\n* %[2]s:8,%[3]d-99: %[1]s; Detail.",
			tc.summary, u.absolutePath(u.Config), strings.Index(line, "^")+1)
		if got := f.MayHaveCaused(&Failure{Output: output}); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.input, got, tc.want)
		}
		second := "terragrunt: Error: Invalid operand\nterragrunt:   on " + u.absolutePath(u.Config) + " line 5, in locals:\n"
		for _, other := range []*Failure{{Output: second + output}, {Output: "terragrunt: downloading source url a"}, {Hooks: []string{"lint"}}} {
			if f.MayHaveCaused(other) {
				t.Errorf("%s: a placeholder is blamed for %q", tc.input, other.Output)
			}
		}
	}
}
