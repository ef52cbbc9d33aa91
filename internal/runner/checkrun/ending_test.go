//go:build unix

package checkrun

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tofu"
)

// runInShell returns pass, deny or error.
func runInShell(t *testing.T, sh shell, command string) string {
	t.Helper()
	script := checkScript{command: command, format: check.ExitCode, scratch: t.TempDir()}
	session := tofu.NewSession(tofu.Config{Dir: t.TempDir(), Console: tofu.Console{Out: io.Discard, Err: io.Discard}})
	env := []string{"PATH=" + os.Getenv("PATH"), "ASSIZE_REPORT=" + reportFile(script.scratch)}
	code := 0
	err := session.RunProgram(t.Context(), "the command", sh.path, script.buildArguments(sh), env)
	if exit, exited := errors.AsType[*exec.ExitError](err); exited {
		code = exit.ExitCode()
	} else if err != nil {
		t.Fatal(err)
	}
	c := Check{Spec: checkspec.Spec{Definition: checkspec.Definition{Format: check.ExitCode}}}
	switch report, err := c.readReport(script, nil, code, redact.New(nil)); {
	case err != nil:
		return "error"
	case len(report.Results) > 0:
		return "deny"
	}
	return "pass"
}

func TestScriptMustReachItsEnd(t *testing.T) {
	current := findShell(t.Context(), os.Getenv("PATH"))
	shells := []shell{current, {path: current.path, isBash: true}, {path: "/bin/sh"}}
	if old := os.Getenv("BASH_3"); old != "" {
		shells = append(shells, shell{path: old, isBash: true})
	}
	cases := map[string]string{
		"true":                                                       "pass",
		"true # a comment":                                           "pass",
		"cat <<END\n$(true; true)\nEND":                              "pass",
		"false || exit 0":                                            "pass",
		"true; exit 0":                                               "pass",
		"exec true":                                                  "pass",
		"exec 2>&1; true >/dev/null":                                 "pass",
		"true && exit 0; echo failed; exit 1":                        "pass",
		"main() { true; exit 0; }\nmain":                             "pass",
		"echo 'exit 0' >s; . ./s":                                    "pass",
		"if false; then no-such-scanner; fi":                         "pass",
		"! command -v no-such-scanner":                               "pass",
		"scan() { true; }; a=`scan`; scan &":                         "pass",
		"false || test $? = 1":                                       "pass",
		"false && exit 0; echo failed; exit 1":                       "deny",
		"false; true":                                                "deny",
		"! true":                                                     "deny",
		"a=$(false; true)":                                           "deny",
		"exit 0; false":                                              "error",
		"exit 0; exit 1":                                             "error",
		"test -f a || exit 0\nfalse":                                 "pass",
		"if true; then echo none; exit 0; fi; false":                 "pass",
		"true || exit 0; false":                                      "deny",
		"(exit 0); true | exit 0; exit 0; false":                     "error",
		"clean() { exit 0; }; trap clean EXIT; true":                 "pass",
		"clean() { exit 0; }; trap clean EXIT; false":                "error",
		"echo : >s; chmod +x s; ! ./s | grep HIGH":                   "pass",
		"! ./no-such-scanner . | grep HIGH":                          "error",
		"skip() { exit 0; }; skip; false":                            "error",
		"exec true; false":                                           "error",
		"trap 'exit 0' EXIT; false":                                  "error",
		`trap 'exit 0' EXIT; true "${UNSET:?}"`:                      "error",
		"! no-such-scanner . | grep HIGH":                            "error",
		"{ exit 0; }; false":                                         "error",
		"exit 0 || true; false":                                      "error",
		"{ test -f a || exit 0; }; false":                            "pass",
		"test -f a || { echo none; exit 0; }; false":                 "pass",
		`find . -exec no-such-scanner {} \;`:                         "error",
		`find . -exec true {} \; -execdir true {} +`:                 "pass",
		"! echo a | xargs -rn 1 -I{} no-such-scanner {} | grep HIGH": "error",
		"! echo a | xargs -n 1 -P4 -I {} echo {} | grep HIGH":        "pass",
		"echo a | xargs --max-args 1 true":                           "pass",
		"echo a | xargs false":                                       "deny",
		"no-such-scanner & wait":                                     "error",
		"a=$(no-such-scanner) || true":                               "error",
	}
	for _, sh := range shells {
		for command, want := range cases {
			if got := runInShell(t, sh, command); got != want {
				t.Errorf("%+v: %q: got %s, want %s", sh, command, got, want)
			}
		}
		if !sh.isBash {
			continue
		}
		for command, want := range map[string]string{
			"[[ a = b ]]; true":                                       "deny",
			"false && [[ a = b ]]; (( 1 ))":                           "pass",
			"set +e +o pipefail; false | true; exit ${PIPESTATUS[0]}": "deny",
		} {
			if got := runInShell(t, sh, command); got != want {
				t.Errorf("%+v: %q: got %s, want %s", sh, command, got, want)
			}
		}
	}
}

func TestShellIsChosenByVersion(t *testing.T) {
	install := func(body string) string {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "bash"), []byte("#!/bin/sh\n"+body+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	old, current, none := install("exit 1"), install("exit 0"), t.TempDir()
	for _, c := range []struct {
		dirs []string
		want shell
	}{
		{[]string{old, none, current}, shell{filepath.Join(current, "bash"), true, true}},
		{[]string{none, old}, shell{filepath.Join(old, "bash"), true, false}},
		{[]string{none}, shell{path: "/bin/sh"}},
	} {
		if got := chooseShell(t.Context(), c.dirs); got != c.want {
			t.Errorf("%v: got %+v, want %+v", c.dirs, got, c.want)
		}
	}
}
