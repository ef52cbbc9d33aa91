package main

import (
	"crypto/rand"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

// cmdDeployed writes the state that an earlier apply would have left, which saves a script the plan
// and the apply of its set-up: deployed FILE [NAME | NAME=INPUT | output.NAME=VALUE]...
// Each NAME is a terraform_data resource. All values are strings. The state has no data sources and no
// dependencies, so the next plan of a resource that refers to another block updates its metadata.
func cmdDeployed(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: deployed FILE [NAME | NAME=INPUT | output.NAME=VALUE]...")
	}
	type object = map[string]any
	outputs := object{}
	resources := []object{}
	for _, arg := range args[1:] {
		name, text, hasValue := strings.Cut(arg, "=")
		value := object{"type": "string", "value": text}
		if output, isOutput := strings.CutPrefix(name, "output."); isOutput {
			outputs[output] = value
			continue
		}
		attributes := object{"id": rand.Text()}
		if hasValue {
			attributes["input"] = value
			attributes["output"] = value
		}
		resources = append(resources, object{
			"mode": "managed", "type": "terraform_data", "name": name, "provider": `provider["terraform.io/builtin/terraform"]`,
			"instances": []object{{"schema_version": 0, "attributes": attributes, "sensitive_attributes": []any{}}},
		})
	}

	state, err := json.Marshal(object{
		"version": 4, "terraform_version": "1.9.0", "serial": 1, "lineage": rand.Text(), "outputs": outputs, "resources": resources,
	})
	ts.Check(err)
	file := ts.MkAbs(args[0])
	ts.Check(os.MkdirAll(filepath.Dir(file), 0o700))
	ts.Check(os.WriteFile(file, state, 0o600))
}
