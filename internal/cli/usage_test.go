package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/cli/command"
)

// runLine runs a command line without a server or a login.
func runLine(t *testing.T, line string) (stdout, stderr string, code int) {
	t.Helper()
	var out, errs strings.Builder
	code = Run(t.Context(), &Globals{In: strings.NewReader(""), Out: &out, Err: &errs}, strings.Fields(line))
	return out.String(), errs.String(), code
}

func isolateUser(t *testing.T) {
	t.Helper()
	t.Setenv("HOME", t.TempDir())
	t.Chdir(t.TempDir())
	for _, name := range []string{"XDG_CONFIG_HOME", "GITHUB_ACTIONS", command.ServerURLVariable, command.TokenVariable} {
		t.Setenv(name, "")
	}
}

func TestHabitsLeadOn(t *testing.T) {
	isolateUser(t)
	for line, want := range map[string]string{
		"validate":                       "`assize exec --all -- validate`",
		"validate --help":                "`assize exec --all -- validate`",
		"help validate":                  "`assize exec --all -- validate`",
		"fmt -recursive":                 "`assize exec --all -- fmt`",
		"force-unlock -force 1234":       "-- force-unlock LOCK_ID`",
		"workspace list":                 "`assize stacks`",
		"workspace select prod":          "PATH:INSTANCE",
		"workspace delete prod":          "`assize stack delete`?",
		"taint a.b":                      "--replace ADDRESS`",
		"refresh":                        "--refresh-only`",
		"providers lock":                 "-- providers lock`",
		"get -update":                    "downloads modules itself",
		"init -upgrade":                  "give this flag to `assize plan`",
		"apply -target=a.b":              "give this flag to `assize plan`",
		"plan -generate-config-out=x.tf": "-- plan -generate-config-out=FILE`",
		"show -json":                     "-- show -json FILE`",
		"state replace-provider a b":     "-- state replace-provider FROM TO`",
		"state pull app":                 "-- state pull`",
		"state remove a.b":               "`assize state rm`?",
		"run-all plan":                   "`assize plan --all`",
		"run-all destroy":                "`assize destroy --all`",
		"run --all -- plan":              "`assize plan --all`",
		"run apply":                      "then `assize apply`",
		"destroy --non-interactive":      "did you mean --yes?",
		"plan --queue-exclude-dir x":     "did you mean --skip?",
		"plan -d app":                    "name the stack as an argument",
		"plan -w prod":                   "PATH:INSTANCE",
		"unlock":                         "`assize stack unlock STACK --force`",
		"list":                           "`assize stacks`",
		"stack ls":                       "`assize stacks`",
		"get stacks":                     "`assize stacks`",
		"get runs":                       "`assize run list`?",
		"get run 1":                      "`assize run show`?",
		"list agent pools":               "`assize agent pool list`?",
		"describe stack app":             "`assize stack show`?",
		"stacks -o json":                 "did you mean --format?",
		"rollout status":                 "`assize rollout show`?",
		"auth login":                     "`assize login URL`",
		"pr list --state open":           "`assize rollout list`?",
		"run view 1":                     "`assize run show`?",
		"run watch 1":                    "--follow`",
		"user add ann":                   "`assize member create NAME`",
		"users":                          "`assize user list`?",
		"policies":                       "`assize policy list`?",
		"var add app password hunter2":   "`assize variable set`?",
		"token delete 1":                 "`assize token revoke`?",
		"role assign reader ann":         "`assize grant give`?",
		"approve":                        "`assize rollout approve` or `assize run approve`?",
		"create":                         "name the kind of object first",
		"cache clean":                    "`assize cache prune`?",
		"config view":                    "`assize config STACK`",
		"show stacks":                    "`assize stacks`",
		"plan all":                       "use --all",
		"tofu plan":                      "omit the tool's name",
		"history prod --since 7d":        "`assize search changes --project PROJECT --since 7d`",
		"log --since 7d":                 "`assize search changes ",
		"run list --since 7d":            "`assize search changes ",
		"log prod":                       "`assize search changes ",
		"plna":                           "`assize plan`?",
		"plan --outt x":                  "did you mean --out?",
		"plan --xyzzy":                   "see `assize plan --help`",
		"graph app":                      "see `assize graph --help`",
		"log a b":                        "the usage is `assize log [STACK]",
		"token xyzzy":                    "its commands are create, list,",
		"xyzzy":                          "`assize help all`",
	} {
		stdout, stderr, code := runLine(t, line)
		_, hint, _ := strings.Cut(stderr, "assize: hint: ")
		if code != command.ExitError || stdout != "" || !strings.Contains(hint, want) || strings.Contains(stderr, "hunter2") {
			t.Errorf("assize %s: exit code %d, stdout %q, stderr %q; want a hint with %q", line, code, stdout, stderr, want)
		}
	}
}

// TestHabitHintsNameRealCommands keeps the tables of package habit in step with the commands and the manual.
func TestHabitHintsNameRealCommands(t *testing.T) {
	t.Parallel()
	var source []byte
	for _, name := range []string{"commands.go", "flags.go"} {
		text, err := os.ReadFile(filepath.Join("habit", name))
		if err != nil {
			t.Fatal(err)
		}
		source = append(source, text...)
	}

	root := Commands()
	for _, match := range regexp.MustCompile("`assize ([^`]+)`").FindAllSubmatch(source, -1) {
		line, _, _ := strings.Cut(string(match[1]), " -- ")
		cmd, rest, _ := root.Find(strings.Fields(line))
		if isGroup(cmd) && len(rest) > 0 {
			t.Errorf("assize %s is not a command", line)
		}
		for _, word := range rest {
			if name, isFlag := strings.CutPrefix(word, "--"); isFlag && cmd.Flag(name) == nil {
				t.Errorf("assize %s: there is no flag %s", line, word)
			}
		}
		if cmd.Name() == "manual" {
			if _, err := os.Stat(filepath.Join("..", "..", "docs", rest[0]+".md")); err != nil {
				t.Errorf("assize %s: %v", line, err)
			}
		}
	}
}

func TestEachCommandHasOneTopic(t *testing.T) {
	t.Parallel()
	root := Commands()
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	var names []string
	for _, cmd := range root.Commands() {
		names = append(names, cmd.Name())
	}

	listed := strings.Fields(commonCommands.commands)
	for _, topic := range helpTopics {
		listed = append(listed, strings.Fields(topic.commands)...)
		if slices.Contains(names, topic.name) {
			t.Errorf("the command %s hides the topic of that name", topic.name)
		}
	}
	slices.Sort(listed)
	slices.Sort(names)
	if !slices.Equal(listed, names) {
		t.Errorf("the topics list\n%v\nbut the commands are\n%v", listed, names)
	}
}

func TestPlanHelpLeadsWithTenFlags(t *testing.T) {
	t.Parallel()
	plan, _, _ := Commands().Find([]string{"plan"})
	plan.InitDefaultHelpFlag()
	if usual, _, _ := strings.Cut(describeFlags(plan), "\n\n"); len(strings.Split(usual, "\n")) != 10 {
		t.Errorf("the help leads with\n%s", usual)
	}
}
