package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// standInTool prints prepared answers, so that only Assize's own work is measured.
const standInTool = `#!/bin/sh
here=$(dirname "$0")
case $1 in
version) echo '{"terraform_version":"1.12.6"}' ;;
init) mkdir -p "${TF_DATA_DIR:-.terraform}" ;;
show) cat "$here/plan.json" ;;
state) cat "$here/state.json" ;;
plan)
	for argument; do
		case $argument in -out=*) echo plan >"${argument#-out=}" ;; esac
	done
	cat "$here/plan.txt"
	exit 2 ;;
esac
`

// measureMasking measures the commands that print a plan, with and without secrets in it. previous may be empty.
func measureMasking(dir, bin, previous string, updates, runs int) (string, error) {
	table := fmt.Sprintf("\n### %d updates\n\n| | command | CPU s | peak MB | earlier release: CPU s | CPU / earlier |\n|---|---|---:|---:|---:|---:|\n", updates)
	for _, w := range []maskingWorkload{{updates: updates}, {updates: updates, hasSecrets: true}} {
		root := filepath.Join(dir, "masking")
		if err := w.write(root); err != nil {
			return "", err
		}
		for _, command := range []string{"plan", "show"} {
			all := []program{w.program(root, filepath.Join(bin, "assize"), command, true)}
			if previous != "" {
				all = append(all, w.program(root, previous, command, false))
			}
			costs, err := comparePrograms(all, runs)
			if err != nil {
				return "", err
			}
			earlier := "| |"
			if previous != "" {
				earlier = fmt.Sprintf("%.1f | %.2f |", costs[1].cpu.Seconds(), ratio(costs[0].cpu, costs[1].cpu))
			}
			table += fmt.Sprintf("| %s | `%s` | %.1f | %.0f | %s\n", w, command, costs[0].cpu.Seconds(), float64(costs[0].peak)/1e6, earlier)
		}
		if err := os.RemoveAll(root); err != nil {
			return "", err
		}
	}
	return table, nil
}

// A maskingWorkload is one stack whose every resource gets a new tag.
type maskingWorkload struct {
	updates    int
	hasSecrets bool // every tenth resource has a marked password, and every hundredth a YAML text with a copy of it
}

func (w maskingWorkload) String() string {
	if w.hasSecrets {
		return fmt.Sprintf("%d passwords, %d YAML texts", w.updates/10, w.updates/100)
	}
	return "No secrets"
}

// program returns a command in a checkout of its own, because releases store their plans differently.
func (w maskingWorkload) program(root, assize, command string, masks bool) program {
	checkout := filepath.Join(root, fmt.Sprint("checkout-", masks))
	p := program{name: assize + " " + command, args: []string{"/usr/bin/env", "-C", checkout, assize, command, "app"}, want: []string{"right"}}
	p.env = []string{"ASSIZE_TOFU_BIN=" + filepath.Join(root, "tofu")}
	p.found = func(stdout []byte) ([]string, error) {
		isRight := bytes.Contains(stdout, []byte("release-2")) && !(masks && bytes.Contains(stdout, []byte(passwordOf(0))))
		if !isRight {
			return nil, fmt.Errorf("the output lacks the change, or has a password: %.500s", stdout)
		}
		return p.want, nil
	}
	return p
}

func passwordOf(i int) string {
	sum := sha256.Sum256(fmt.Append(nil, i))
	return base64.RawURLEncoding.EncodeToString(sum[:18])
}

func (w maskingWorkload) write(root string) error {
	type object = map[string]any
	var changes, instances []object
	var text strings.Builder
	text.WriteString("OpenTofu will perform the following actions:\n\n")
	for i := range w.updates {
		before, marks := w.attributes(i, "release-1")
		after, _ := w.attributes(i, "release-2")
		address := fmt.Sprintf("example_service.all[%d]", i)
		changes = append(changes, object{"address": address, "mode": "managed", "type": "example_service", "name": "all", "index": i,
			"provider_name": "registry.opentofu.org/example/example",
			"change":        object{"actions": []string{"update"}, "before": before, "after": after, "after_unknown": object{}, "before_sensitive": marks, "after_sensitive": marks}})
		paths := [][]object{}
		for name := range marks {
			paths = append(paths, []object{{"type": "get_attr", "value": name}})
		}
		instances = append(instances, object{"index_key": i, "schema_version": 0, "attributes": before, "sensitive_attributes": paths})

		fmt.Fprintf(&text, "  # %s will be updated in-place\n  ~ resource \"example_service\" \"all\" {\n        id   = %q\n", address, before["id"])
		if values, hasValues := after["values"].(string); hasValues {
			fmt.Fprintf(&text, "      ~ values = <<-EOT\n%s        EOT\n", values)
		}
		text.WriteString("      ~ tag  = \"release-1\" -> \"release-2\"\n        # (2 unchanged attributes hidden)\n    }\n\n")
	}
	plan, err := json.Marshal(object{"format_version": "1.2", "terraform_version": "1.12.6", "planned_values": object{}, "resource_changes": changes})
	if err != nil {
		return err
	}
	state, err := json.Marshal(object{"version": 4, "terraform_version": "1.12.6", "serial": 1, "lineage": "masking", "outputs": object{},
		"resources": []object{{"mode": "managed", "type": "example_service", "name": "all", "provider": `provider["registry.opentofu.org/example/example"]`, "instances": instances}}})
	if err != nil {
		return err
	}

	files := map[string]string{"tofu": standInTool, "plan.json": string(plan), "plan.txt": text.String(), "state.json": string(state)}
	for _, checkout := range []string{"checkout-true", "checkout-false"} {
		files[checkout+"/assize.yaml"] = "tool: tofu\n"
		files[checkout+"/app/main.tf"] = "terraform {\n  backend \"http\" {\n    address = \"http://127.0.0.1:9/state\"\n  }\n}\n"
	}
	for name, content := range files {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
			return err
		}
	}
	return nil
}

// attributes returns the values of one resource, and their sensitive marks.
func (w maskingWorkload) attributes(i int, tag string) (values, marks map[string]any) {
	values = map[string]any{"id": fmt.Sprintf("svc-%08x", i), "name": fmt.Sprint("service-", i), "region": "eu-west-1", "tag": tag}
	marks = map[string]any{}
	if w.hasSecrets && i%10 == 0 {
		values["password"] = passwordOf(i)
		marks["password"] = true
	}
	if w.hasSecrets && i%100 == 0 {
		values["values"] = fmt.Sprintf("image:\n  tag: %s\ndatabase:\n  host: db-%d.example.com\n  password: %s\n", tag, i, passwordOf(i))
	}
	return values, marks
}
