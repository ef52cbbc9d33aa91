//go:build unix

package commits

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// baseScript writes the default branch. The stack app depends on net, and only net has a policy.
const baseScript = `
stack() { mkdir -p "$1"; printf 'terraform {\n  backend "local" {}\n}\n' >"$1/main.tf"; }
save() { git add -A; git -c user.name=a -c user.email=a@example.test commit -qm change; git rev-parse HEAD; }
git init -q -b main base; cd base
stack app; stack net; stack dns
echo 'depends_on: [net]' >app/.assize.yaml
echo 'apply: {require_approvals: 2}' >dns/.assize.yaml
echo '[]' >rules.json
echo 'policies: [{path: rules.json, stacks: [net]}]' >assize.yaml
save
git worktree add -q --detach ../head; cd ../head
`

// scanChange scans, in this process, an open pull request whose commit a shell script makes.
func scanChange(t *testing.T, change string, adjust func(*scanRequest)) Result {
	t.Helper()
	return scanScript(t, baseScript+change, adjust)
}

// scanScript is [scanChange] for a script that also writes the default branch, as [baseScript] does.
func scanScript(t *testing.T, text string, adjust func(*scanRequest)) Result {
	t.Helper()
	script := exec.CommandContext(t.Context(), "sh", "-ec", text+"\nsave")
	script.Dir = t.TempDir()
	script.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
	script.Stderr = t.Output()
	out, err := script.Output()
	if err != nil {
		t.Fatal(err)
	}
	commits := strings.Fields(string(out))

	q := scanRequest{Repository: "a/b", Forge: "github", DefaultBranch: "main", Open: true, Tip: commits[0],
		BaseDir: filepath.Join(script.Dir, "base"), HeadDir: filepath.Join(script.Dir, "head")}
	q.Diff = true
	q.Trusted = commits[0]
	q.Commit = commits[1]
	if adjust != nil {
		adjust(&q)
	}
	request, err := json.Marshal(q)
	if err != nil {
		t.Fatal(err)
	}
	response, _ := Scan()(request, nil)
	var found Result
	if err := json.Unmarshal(response, &found); err != nil {
		t.Fatal(err)
	}
	return found
}

// describeMembers returns each member as KEY@WAVE, followed by the notable facts about it.
func describeMembers(found Result) string {
	var members []string
	for _, m := range found.Members {
		text := fmt.Sprintf("%s@%d", m.Key, m.Wave)
		for _, fact := range []struct {
			name  string
			holds bool
		}{
			{"added", m.Added}, {"unreadable", m.Unreadable}, {"leaves-state", m.LeavesState}, {"commits-state", m.CommitsState},
			{"new-options", m.NewOptions}, {"lowers", !m.Lowers.IsZero()}, {"renamed-from-" + found.Renamed[m.Key], found.Renamed[m.Key] != ""},
		} {
			if fact.holds {
				text += " " + fact.name
			}
		}
		members = append(members, text)
	}
	return strings.Join(members, ", ")
}

func TestScanSelectsStacks(t *testing.T) {
	t.Parallel()
	const editNet, editDNS = "echo 'locals {}' >net/more.tf\n", "echo 'locals {}' >dns/more.tf\n"
	const addOptions = "echo 'env: {TF_CLI_ARGS_plan: -target=a.b}' >>dns/.assize.yaml\n"
	for _, tc := range []struct {
		name, change string
		adjust       func(*scanRequest)
		members      string
		warning      string // a part of one
	}{
		{name: "a document", change: "echo text >README.md"},
		{name: "a stack", change: editDNS, members: "dns@0"},
		{name: "a dependency", change: editNet, members: "net@0, app@1"},
		{name: "a skipped dependent", change: editNet, adjust: func(q *scanRequest) { q.Skip = []string{"app"} }, members: "net@0"},
		{name: "a named stack", change: editDNS, adjust: func(q *scanRequest) { q.Named = []string{"app"} }, members: "app@0, dns@0"},
		{name: "a misspelt name", change: editDNS, adjust: func(q *scanRequest) { q.Named = []string{"ap"} }, members: "dns@0",
			warning: "no stack matches ap"},
		{name: "a new stack", change: "stack web", members: "web@0 added"},
		{name: "a syntax error", change: "echo 'locals {' >dns/more.tf", members: "dns@0 unreadable"},
		{name: "a renamed directory", change: "git mv dns names", members: "names@0 added renamed-from-dns"},
		{name: "another backend", members: "dns@0 leaves-state", warning: "the state of dns changes from local",
			change: `printf 'terraform {\n  backend "s3" {\n    bucket = "b"\n    key = "k"\n  }\n}\n' >dns/main.tf`},
		{name: "a committed state", change: editDNS + "echo {} >dns/terraform.tfstate", members: "dns@0 commits-state",
			warning: "committed state is used only until the stack's first apply here"},
		{name: "plan options alone", change: addOptions, members: "dns@0"},
		{name: "plan options with code", change: addOptions + editDNS, members: "dns@0 new-options"},
		{name: "fewer approvals", change: editDNS + "echo 'apply: {require_approvals: 1}' >dns/.assize.yaml", members: "dns@0 lowers"},
		{name: "more approvals", change: editDNS + "echo 'apply: {require_approvals: 3}' >dns/.assize.yaml", members: "dns@0"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			found := scanChange(t, tc.change, tc.adjust)
			if got := describeMembers(found); found.Error != nil || got != tc.members {
				t.Errorf("got %q and the error %v, want %q", got, found.Error, tc.members)
			}
			if tc.warning != "" && !slices.ContainsFunc(found.Warnings, func(w string) bool { return strings.Contains(w, tc.warning) }) {
				t.Errorf("got the warnings %q, want %q", found.Warnings, tc.warning)
			}
		})
	}
}

func TestScanRefusesACommit(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, change string
		adjust       func(*scanRequest)
		want         string
	}{
		{name: "a cycle", change: "echo 'depends_on: [app]' >net/.assize.yaml", want: "cycle"},
		{name: "an unknown earlier stack", change: "echo 'after: [nett]' >app/.assize.yaml", want: "nett"},
		{name: "a colon in a path", change: "stack web:prod", want: "the directory web:prod has a colon in its path"},
		{name: "a renamed folder of a mandatory policy", change: "git mv net network; rm app/.assize.yaml", want: `"net" matches no stack`},
		{name: "a fork", change: "stack web", adjust: func(q *scanRequest) { q.Fork = true }, want: "fork"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			found := scanChange(t, tc.change, tc.adjust)
			if found.Error == nil || !strings.Contains(found.Error.Message, tc.want) || len(found.Members) > 0 {
				t.Errorf("got the error %v and the members %q, want %q", found.Error, describeMembers(found), tc.want)
			}
		})
	}
}

// Only the default branch supplies policies, but a commit may apply one of them to more stacks.
func TestCommitCanOnlyExtendPolicies(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, policies, extended, unchecked string }{
		{name: "another stack", policies: "{path: rules.json, stacks: [net, dns]}", extended: "map[0:[dns]]"},
		{name: "no stack", policies: "", extended: "map[]"},
		{name: "a new policy", policies: "{path: rules.json, stacks: [net]}, {path: new.json, stacks: [dns]}", extended: "map[]",
			unchecked: "policy new.json has not checked dns"},
		{name: "another enforcement", policies: "{path: rules.json, stacks: [dns], enforcement: advisory}", extended: "map[]",
			unchecked: "policy rules.json has not checked dns"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			found := scanChange(t, "echo 'locals {}' >dns/more.tf; echo '[]' >new.json; echo 'policies: ["+tc.policies+"]' >assize.yaml", nil)
			if got := fmt.Sprint(found.Extended); found.Error != nil || !found.ChangesPolicies || got != tc.extended {
				t.Errorf("got the error %v and the further patterns %s; policies changed: %t", found.Error, got, found.ChangesPolicies)
			}
			warnings := strings.Join(found.Warnings, "\n")
			if !strings.Contains(warnings, tc.unchecked) || strings.Contains(warnings, "has not checked") != (tc.unchecked != "") {
				t.Errorf("got the warnings %q, want %q", warnings, tc.unchecked)
			}
		})
	}
}

func TestLeavingAMandatoryPolicyLowersRequirements(t *testing.T) {
	t.Parallel()
	settings := func(text string) string { return "echo '" + text + "' >assize.yaml\n" }
	policy := func(entry string) string { return settings("policies: [{path: rules.json, " + entry + "}]") }
	const check = "checks: [{name: scan, command: x, stacks: [prod/*]}]"
	const guardDB = "echo 'apply: {require_approvals: 1}' >prod/db/.assize.yaml\n"
	base := policy("stacks: [prod/*]")
	for _, tc := range []struct{ name, base, change, lowered string }{
		{name: "an edit", base: base, change: "echo 'locals {}' >prod/db/more.tf"},
		{name: "a rename within the pattern", base: base, change: "git mv prod/db prod/orders"},
		{name: "a rename out of it", base: base, change: "git mv prod/db db", lowered: "db"},
		{name: "a rename out of a check", base: settings(check), change: "git mv prod/db db", lowered: "db"},
		{name: "a rename out of an advisory policy", base: policy("stacks: [prod/*], enforcement: advisory"), change: "git mv prod/db db"},
		{name: "a rename with the pattern", base: base, change: "git mv prod live\n" + policy("stacks: [live/*]")},
		{name: "a narrower pattern", base: base, change: policy("stacks: [prod/web]"), lowered: "prod/db"},
		{name: "an exclusion", base: base, change: policy("stacks: [prod/*], exclude_stacks: [prod/db]"), lowered: "prod/db"},
		{name: "a softer enforcement", base: base, change: policy("stacks: [prod/*], enforcement: soft_mandatory"), lowered: "prod/db prod/web"},
		{name: "a stricter enforcement", base: policy("stacks: [prod/*], enforcement: soft_mandatory"), change: base},
		{name: "a removed check", base: settings(check), change: settings("{}"), lowered: "prod/db prod/web"},
		{name: "the last stacks with their pattern", base: base, change: "git rm -qr prod\n" + settings("{}")},
		{name: "an emptied policy", base: base + guardDB, change: ": >rules.json", lowered: "prod/db"},
		{name: "an exception", base: settings("{policies: [{path: rules.json}], exceptions: waived.yaml}") + guardDB, change: ": >waived.yaml", lowered: "dns prod/db"},
		{name: "an edited policy of stacks that need no approval", base: base, change: ": >rules.json"},
		{name: "an edited advisory policy", base: policy("enforcement: advisory") + guardDB, change: ": >rules.json"},
		{name: "a pattern's first stack", base: policy("stacks: [live/*]"), change: "stack live/db"},
		{name: "a repaired pattern", base: policy("stacks: [live/*]"), change: base},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			more := "stack prod/db; stack prod/web; echo '# db' >prod/db/a.tf; echo '# web' >prod/web/b.tf\n" + tc.base + "save\ngit worktree"
			found := scanScript(t, strings.Replace(baseScript, "save\ngit worktree", more, 1)+tc.change, nil)
			if got := strings.Join(slices.Sorted(maps.Keys(found.Lowered)), " "); found.Error != nil || got != tc.lowered {
				t.Errorf("got %q and the error %v, want %q", got, found.Error, tc.lowered)
			}
		})
	}
}

// The default branch has a mandatory pattern for a stack that only the branch live has.
func TestPatternMayMatchOnAnEnvironmentBranch(t *testing.T) {
	t.Parallel()
	const settings = "echo '{policies: [{path: rules.json, stacks: [prod]}], branches: {live: [prod]}}' >assize.yaml\n"
	script := strings.Replace(baseScript, "save\ngit worktree", settings+"stack prod; save >/dev/null; git branch live; git rm -qr prod; save\ngit worktree", 1)
	for _, tc := range []struct {
		tips    map[string]string
		missing string
		refused bool
	}{
		{missing: "live", refused: true},
		{tips: map[string]string{"live": "live"}},
		{tips: map[string]string{"live": "main"}, refused: true},
	} {
		found := scanScript(t, script+"stack web", func(q *scanRequest) { q.OtherTips = tc.tips })
		if (found.Error != nil) != tc.refused || strings.Join(found.MissingBranches, " ") != tc.missing {
			t.Errorf("%v: got the error %v, and a request for %v", tc.tips, found.Error, found.MissingBranches)
		}
	}
}
