package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"time"

	"github.com/assize-iac/assize/tools/moto"
)

const editedText = `resource "aws_sns_topic" "edited" {
  name = "edited"
  tags = { state = %q }
}
`

const blockText = `resource "aws_sns_topic" %q {
  count = %d
  name  = "topic-${count.index + %d}"
}
`

// measureMinimalRefresh compares plans of one edit among n resources, in a cloud that takes 100 ms for each call.
func measureMinimalRefresh(a *awsBench, n, runs int) (string, error) {
	relay := a.aws.StartRelay(100 * time.Millisecond)
	defer relay.Close()
	useRelay := "export " + strings.Join(moto.Env(relay.URL), " ") + "; "
	if err := a.createTopics(n-1, max(a.blockSize, 1), useRelay); err != nil { // schemas are cached for each endpoint
		return "", err
	}
	relay.Calls.Store(0)

	var calls [2]int64
	counted := func(i int, name, script string) program {
		p := a.scriptProgram(name, assizeHome, useRelay+script)
		p.once = n > 1000
		p.found = func([]byte) ([]string, error) {
			calls[i] = relay.Calls.Swap(0)
			_, err := a.run(assizeHome, "grep -q '0 to add, 1 to change, 0 to destroy' ~/log; rm ~/log")
			return nil, err
		}
		return p
	}
	title := fmt.Sprintf("One edit among %d resources", n)
	if n > 1000 {
		title += ", one run"
	}
	table, err := a.compareTable(title, 1, []program{
		counted(0, "bare script", "$TOOL plan -no-color -out ~/plan >~/log; $TOOL show -json ~/plan >~/plan.json"),
		counted(1, "assize, minimal refresh", `"$BIN/assize" plan --minimal-refresh --no-color >~/log`),
	}, runs)
	return table + fmt.Sprintf("\nCloud calls: %d for the bare script, %d for Assize.\n", calls[0], calls[1]), err
}

// createTopics leaves a stack with n topics in blocks of blockSize, and one more whose tag has been edited. The tool creates two of
// them and the others are copies, because applying thousands takes far longer than the measurement.
func (a *awsBench) createTopics(n, blockSize int, setUp string) error {
	files := map[string]string{"main.tf": fmt.Sprintf(topicsText+editedText, 1, "before"), ".terraform.lock.hcl": a.lock, "assize.yaml": "tool: " + a.tool}
	if err := a.checkOut(assizeHome, files); err != nil {
		return err
	}
	state, err := parseJSON[map[string]any](a.run(assizeHome, setUp+`"$BIN/assize" plan --quiet >&2; "$BIN/assize" apply --quiet >&2; cat terraform.tfstate`))
	if err != nil {
		return err
	}

	resources := state["resources"].([]any)
	model := resources[0].(map[string]any)
	first, _ := json.Marshal(model["instances"].([]any)[0])
	code := fmt.Sprintf(editedText, "after")
	for from := 0; from < n; from += blockSize {
		var instances []json.RawMessage
		for i := range min(blockSize, n-from) {
			name := fmt.Sprint("topic-", from+i)
			if _, err := a.aws.Query("sns", "Action=CreateTopic&Name="+name); err != nil {
				return err
			}
			instances = append(instances, []byte(strings.NewReplacer("topic-0", name, `"index_key":0`, fmt.Sprint(`"index_key":`, i)).Replace(string(first))))
		}

		block := maps.Clone(model)
		block["name"], block["instances"] = "all", instances
		if from > 0 {
			block["name"] = fmt.Sprint("from_", from)
		}
		resources = append(resources, block)
		code += fmt.Sprintf(blockText, block["name"], len(instances), from)
	}
	state["resources"] = resources[1:]
	text, _ := json.Marshal(state)
	return writeFiles(filepath.Join(a.dir, assizeHome, "repo"), map[string]string{"terraform.tfstate": string(text), "main.tf": code})
}
