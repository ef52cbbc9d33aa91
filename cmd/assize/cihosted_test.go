package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/forge/jobtest"
)

type hostedKey struct{}

// A hostedForge is the fake that a script has started last.
type hostedForge struct{ *jobtest.Fake }

// cmdHosted drives a fake of Azure Repos or Bitbucket.
//
//	hosted azure|bitbucket  starts it, sets $API and $ASSIZE_FORGE_TOKEN, and writes each named step of its guide to $WORK/NAME.sh
//	hosted open             opens a pull request for the commit in the last command's output
//	hosted merge NUMBER     merges one as that commit
//	hosted public           makes the project public
//	hosted comments NUMBER  prints its comments
func cmdHosted(ts *testscript.TestScript, _ bool, args []string) {
	f := ts.Value(hostedKey{}).(*hostedForge)
	number, _ := strconv.Atoi(args[len(args)-1]) // only some subcommands have one
	switch args[0] {
	case "open":
		f.Open(strings.TrimSpace(ts.ReadFile("stdout")))
	case "merge":
		f.Merge(number, strings.TrimSpace(ts.ReadFile("stdout")))
	case "public":
		f.Public.Store(true)
	case "comments":
		texts, _ := f.Conversation(number)
		_, err := ts.Stdout().Write([]byte(strings.Join(texts, "\n")))
		ts.Check(err)
	default:
		f.Fake = map[string]func() *jobtest.Fake{"azure": jobtest.StartAzure, "bitbucket": jobtest.StartBitbucket}[args[0]]()
		ts.Defer(f.Close)
		ts.Setenv("API", f.API)
		ts.Setenv("ASSIZE_FORGE_TOKEN", f.Token)

		guide := ts.ReadFile(filepath.Join(ts.Getenv("DATA"), "..", "docs", "guides", args[0]+"-pipelines.md"))
		var pipeline any
		ts.Check(yaml.Unmarshal([]byte(regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(guide)[1]), &pipeline))
		writeSteps(ts, pipeline)
	}
}

// writeSteps writes the scripts below a node of a pipeline. Bitbucket stops at the first command that fails.
func writeSteps(ts *testscript.TestScript, node any) {
	switch node := node.(type) {
	case []any:
		for _, item := range node {
			writeSteps(ts, item)
		}
	case map[string]any:
		inputs, _ := node["inputs"].(map[string]any)
		script, _ := inputs["inlineScript"].(string)
		commands, _ := node["script"].([]any)
		for _, command := range commands {
			script += "set -e\n" + command.(string) + "\n"
		}
		if script != "" {
			ts.Check(os.WriteFile(filepath.Join(ts.Getenv("WORK"), node["name"].(string)+".sh"), []byte(script), 0o600))
		}
		for _, value := range node {
			writeSteps(ts, value)
		}
	}
}
