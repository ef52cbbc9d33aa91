package settings_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/settings"
)

func TestChecksOfAStack(t *testing.T) {
	t.Parallel()
	root, err := settings.ParseRoot("assize.yaml", []byte(`checks:
  - {name: fmt, command: tofu fmt -check}
  - {name: cost, command: ./cost.sh, format: infracost, stage: before_plan, enforcement: advisory, timeout: 90s, stacks: [prod/**], secrets: [KEY]}
`))
	if err != nil {
		t.Fatal(err)
	}
	const everywhere = "fmt exit-code after_plan hard_mandatory 10m0s []\n"
	for dir, want := range map[string]string{"dev": everywhere, "prod/app": everywhere + "cost infracost before_plan advisory 1m30s [KEY]\n"} {
		got := ""
		for _, c := range root.PolicySet("", dir).Checks {
			got += fmt.Sprintln(c.Name, c.Format, c.Stage, c.Enforcement, c.Timeout, c.Secrets)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", dir, got, want)
		}
	}
}

func TestInvalidChecks(t *testing.T) {
	t.Parallel()
	for entries, want := range map[string]string{
		"":                        "",
		"{name: a}":               "command is required",
		"{command: x}":            "name is required",
		"{name: a/b, command: x}": "invalid name",
		"{name: a, command: x}, {name: a, command: y}":                                   "already that of a check",
		"{name: policy, command: x}":                                                     "already that of a check or a policy",
		"{name: a, command: x, format: json}":                                            "must be one of sarif, infracost, exit-code",
		"{name: a, command: x $ASSIZE_PLAN_JSON, format: infracost, stage: before_plan}": "needs stage: after_plan",
		"{name: a, command: x, timeout: 2h}":                                             "from 1s to 1h",
		"{name: a, command: x, timeout: 60}":                                             "want a string",
		"{name: a, command: x, secrets: [KEY=hunter2]}":                                  "entry 1 must be the name of an environment variable",
		"{name: a, command: x, secrets: [AWS_SECRET_ACCESS_KEY]}":                        "without cloud credentials",
		"{name: a, command: x, files: [../x]}":                                           "clean relative path",
		"{name: a, command: " + strings.Repeat("x", 8001) + "}":                          "move it to a script",
	} {
		_, err := settings.ParseRoot("assize.yaml", []byte("policies: [{path: policy}]\nchecks: ["+entries+"]"))
		if got := fmt.Sprint(err); (err == nil) != (want == "") || !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%.60s: got %v, want %q", entries, err, want)
		}
	}
}
