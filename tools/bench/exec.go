package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// measureExec compares assize exec with the bare tool, on an initialised stack of a large repository.
func measureExec(dir, bin string, stacks, runs int) (string, error) {
	root := filepath.Join(dir, fmt.Sprintf("exec-%d", stacks))
	defer os.RemoveAll(root)
	if err := newMonorepo(stacks).checkOut(root); err != nil {
		return "", err
	}
	probe := filepath.Join(root, "probe")
	if err := os.Mkdir(probe, 0o755); err != nil {
		return "", err
	}
	for name, text := range map[string]string{
		"main.tf":      "terraform {\n  backend \"local\" {}\n}\nvariable \"size\" {}\n",
		"dev.tfvars":   "size = 1\n",
		".assize.yaml": "tool: tofu\nvar_files: [dev.tfvars]\n",
	} {
		if err := os.WriteFile(filepath.Join(probe, name), []byte(text), 0o644); err != nil {
			return "", err
		}
	}

	tool, want := filepath.Join(bin, "tofu"), []string{"true"}
	isValid := func(stdout []byte) ([]string, error) {
		return []string{fmt.Sprint(strings.Contains(string(stdout), "is valid"))}, nil
	}
	all := []program{
		{name: "assize exec", args: []string{filepath.Join(bin, "assize"), "exec", "-C", root, "probe", "--", "validate"},
			env: []string{"ASSIZE_TOFU_BIN=" + tool}, found: isValid, want: want},
		{name: "tofu", args: []string{tool, "-chdir=" + probe, "validate"}, found: isValid, want: want},
	}
	if _, _, err := all[0].run(); err != nil { // initialises the stack
		return "", err
	}
	costs, err := comparePrograms(all, runs)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("\n### %d stacks\n\n| | tofu ms | assize exec ms | added ms | target |\n|---|---:|---:|---:|---:|\n| validate | %.0f | %.0f | %.0f | under 200 |\n",
		stacks, milliseconds(costs[1].wall), milliseconds(costs[0].wall), milliseconds(costs[0].wall-costs[1].wall)), nil
}
