package hosted_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

func describeCommand(c hosted.Command) string {
	parts := slices.Concat([]string{c.Verb, c.Project.String()}, c.Stacks, c.Operation.Parts(), []string{c.Override.Policy, c.Override.Reason})
	for _, i := range c.Operation.Imports {
		parts = append(parts, i.ID)
	}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "|")
}

func TestParseCommand(t *testing.T) {
	for body, want := range map[string]string{
		"assize apply":                   "apply",
		"\r\nAssize Apply \r\nthanks":    "apply",
		"`assize plan`":                  "plan",
		"assize plan `net`":              "plan|net",
		"/assize unlock ./a/, '**:prod'": "unlock|a|**:prod",
		"assize":                         "help",
		"assize help me":                 "help",
		"assize plan --help":             "help",
		"":                               "",
		"assizes":                        "",
		"do not\nassize apply":           "",
		"> assize apply":                 "",
		"    assize apply":               "",
		"```\nassize apply\n```":         "",

		"assize plan -d ./ -w prod":                              "plan|-d . -w prod",
		"assize apply --project=web":                             "apply|-p web",
		`assize plan -d a -- -target=x.y -target 'm.n["a b"]'`:   `plan|-d a|-target=x.y|-target=m.n["a b"]`,
		`assize plan a --replace=x.y["a"] "-replace=x.y["b"]"`:   `plan|a|-replace=x.y["a"]|-replace=x.y["b"]`,
		`assize plan a -target=module.m[\"k\"]`:                  `plan|a|-target=module.m["k"]`,
		"assize plan -p web -- -destroy":                         "plan|-p web|-destroy",
		"assize destroy a b":                                     "destroy|a|b|-destroy",
		"assize import a x.y[0] '$(id) ${var.x}'":                "import|a|import x.y[0]|$(id) ${var.x}",
		"assize import x.y '-1'":                                 "import|import x.y|-1",
		"assize state -d a rm x.y module.m":                      "state_rm|-d a|state rm x.y|state rm module.m",
		"assize state rm a x.y":                                  "state_rm|a|state rm x.y",
		"assize force-unlock a 1-2":                              "force_unlock|a|force-unlock 1-2",
		"assize override a --policy p --reason “it's planned”":   "override|a|p|it's planned",
		`assize override --justification="it's planned" -for 2h`: "override|it's planned",
	} {
		c, ok := hosted.ParseCommand(body)
		if got := describeCommand(c); got != want || ok != (want != "") || c.Err != nil {
			t.Errorf("%q: got %q, %t, %v; want %q", body, got, ok, c.Err, want)
		}
	}
}

func TestInvalidCommandsAreExplained(t *testing.T) {
	for body, want := range map[string]string{
		"assize aply net":                                   `did you mean "apply"`,
		"Assize found a problem":                            `unknown command "found"`,
		"Assize, apply this":                                "the word assize alone",
		"assize plan --traget=x.y":                          `did you mean "target"`,
		"assize plan -target":                               "needs a value",
		"assize plan -d /":                                  "exactly one value",
		"assize plan 'net":                                  "closing quote",
		"assize apply -- -target=x.y":                       "assize plan STACK -target=ADDRESS",
		"assize plan -- -var a=b":                           "var_files",
		"assize plan -d a -d b":                             "as arguments",
		"assize plan a -w prod":                             "either as arguments or",
		"assize plan -p a -d b":                             "cannot be combined",
		"assize destroy":                                    "must name its stacks",
		"assize plan a -destroy -replace=x.y":               "cannot be combined",
		"assize plan a -replace=module.m":                   "not a managed resource",
		"assize plan a -target=x.y;id":                      "invalid address",
		`assize import a 'x.y["${file("f")}"]' id`:          "invalid address",
		`assize import a 'x.y["${var.x}"]' id`:              "invalid address",
		"assize import a data.x.y id":                       "not a managed resource",
		"assize import a x.y ''":                            "invalid import ID",
		"assize import x.y":                                 "one address and one ID",
		"assize state rm a x.y[0]":                          "moved block",
		`assize state rm a module.m["a.b"].x.y[0]`:          "assize state rm STACK x.y_removed",
		"assize state rm a data.x.y":                        "delete its block",
		"assize state rm a":                                 "invalid address",
		"assize state mv x.y x.z":                           "moved block",
		"assize force-unlock a 'x y'":                       "invalid lock ID",
		"assize override a":                                 "needs a reason",
		"assize override --reason r --for 25h":              "between 1m and 24h",
		"assize approve dns":                                "names no stacks",
		"assize approve_policies":                           "assize override --reason",
		"assize plan " + strings.Repeat("a", 10_000):        "at most 10000 bytes",
		"assize plan" + strings.Repeat(" -target=x.y", 101): "at most 100 addresses",
	} {
		c, ok := hosted.ParseCommand(body)
		if !ok || c.Verb != hosted.VerbHelp || c.Err == nil || !strings.Contains(c.Err.Error()+problem.Hint(c.Err), want) {
			t.Errorf("%.60q: got %q, %v; want %q", body, c.Verb, c.Err, want)
		}
	}
}

func TestProjectSelectsOneStack(t *testing.T) {
	keys := []string{".", "app:dev", "app:prod", "db:prod", "live/net", "web:default", "web:test"}
	for project, want := range map[hosted.Project]string{
		{Directory: "."}: ".",
		{Directory: "live/net", Workspace: "default"}: "live/net",
		{Directory: "app", Workspace: "prod"}:         "app:prod",
		{Directory: "web"}:                            "web:default",
		{Directory: "db"}:                             "db:prod",
		{Workspace: "dev"}:                            "app:dev",
		{Name: "net"}:                                 "live/net",
		{Name: "live_net"}:                            "live/net",
		{Name: "app-prod"}:                            "app:prod",
		{Directory: "app"}:                            "",
		{Directory: "db", Workspace: "dev"}:           "",
		{Directory: "live"}:                           "",
		{Workspace: "prod"}:                           "",
		{Name: "prod"}:                                "",
	} {
		if got, err := project.Key(keys); got != want || (err == nil) != (want != "") {
			t.Errorf("%s: got %q, %v; want %q", project, got, err, want)
		}
	}
}

func FuzzParseCommand(f *testing.F) {
	f.Add(`plan a -target="x.y["a"]" \"`)
	f.Add(`import a x.y["`)
	f.Fuzz(func(t *testing.T, text string) {
		if c, ok := hosted.ParseCommand("assize " + text); !ok || c.Verb == "" {
			t.Errorf("%q would get no answer", text)
		}
	})
}

func TestHasLaterCommand(t *testing.T) {
	for body, want := range map[string]bool{
		"assize plan a\nassize plan b":             true,
		"assize plan a\r\n\r\n/assize apply\r\n":   true,
		"\nassize plan a\n":                        false,
		"assize plan a\n> assize apply":            false,
		"assize plan a\nAssize found a bug before": false,
	} {
		if got := hosted.HasLaterCommand(body); got != want {
			t.Errorf("%q: got %t, want %t", body, got, want)
		}
	}
}

func TestParseMistyped(t *testing.T) {
	for body, want := range map[string]string{
		"asize apply":                    `"asize"`,
		"Assise plan net app":            `"Assise"`,
		"/assiez apply\r\n":              `"/assiez"`,
		"assizee help":                   `"assizee"`,
		"assize-apply":                   `"assize-apply"`,
		"assizeplan -d net":              `"assizeplan"`,
		"LGTM\r\n\r\nassize apply":       "first line",
		"```\nlog\n```\n`assize plan a`": "first line",
	} {
		c, ok := hosted.ParseMistyped(body)
		if !ok || c.Verb != hosted.VerbHelp || !strings.Contains(c.Err.Error(), want) {
			t.Errorf("%q: got %q, %v; want %q", body, c.Verb, c.Err, want)
		}
	}
	for _, remark := range []string{
		"", "LGTM", "resize plan", "assume apply", "terraform apply", "atlantis plan", "asize is slow",
		"assize/apply", "assize-plan.yml", "assize-plan failed", "I will run assize apply",
		"Thanks.\nAssize plan looks good", "Shall I\nassize apply now?", "Thanks\nAssize",
		"> asize apply", "Run:\n\n    assize apply", "Run:\n```\nassize apply\n```", "<!-- assize:sticky -->\nassize apply",
	} {
		if c, ok := hosted.ParseMistyped(remark); ok {
			t.Errorf("%q gets the answer %v", remark, c.Err)
		}
	}
}
