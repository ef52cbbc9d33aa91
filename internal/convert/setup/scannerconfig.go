package setup

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

var (
	// defaultConfigFiles are those that each program finds by itself.
	defaultConfigFiles = map[string][]string{
		"tflint":   {".tflint.hcl", ".tflint.json"},
		"checkov":  {".checkov.yaml", ".checkov.yml"},
		"conftest": {"conftest.toml", "conftest.json", "conftest.yaml", "conftest.yml", "conftest.env", "conftest.dotenv"},
	}
	commentLine = lazy.Regexp(`(?m)(^|[\s\x{feff}])(#|//).*`)
)

// noteIgnoredFailure warns that a call blocks as a check, although its step may have succeeded.
func (c stepConverter) noteIgnoredFailure(call scannerCall) {
	if call.program == "infracost" { // infracost reports no findings that could block
		return
	}
	const advice = "; set enforcement: advisory to allow them"
	var notes []string
	files, isComplete := c.listConfigFiles(call)
	for _, name := range files {
		resolved, inside := resolvePath(c.project.Dir, name)
		if _, err := c.readFile(resolved); !inside || err != nil {
			notes = append(notes, "cannot read its configuration "+name+"; if that ignores failure, its findings may now block")
		}
	}
	if call.hidden {
		notes = append(notes, "a later command of its step hid its failure, but its findings now block")
	}
	if len(notes) == 0 && !isComplete {
		notes = append(notes, "cannot read its configuration in the old runner's home directory or environment; if that ignores failure, its findings may now block")
	}
	for _, note := range notes {
		c.review.add(note+advice, call.program)
	}
}

// listConfigFiles returns the configuration files of a call, absolute or relative to the project.
// isComplete reports that the program looks for no others on the machine.
func (c stepConverter) listConfigFiles(call scannerCall) (files []string, isComplete bool) {
	dirs := []string{call.workDir()}
	var named []string
	switch call.program {
	case "conftest":
		isComplete = true
	case "checkov":
		dirs, named = append(dirs, call.optionValues("-d", "--directory")...), call.optionValues("--config-file", "--config")
	case "tflint":
		named = call.optionValues("-c", "--config")
		if value, _ := c.lookupEnv("TFLINT_CONFIG_FILE"); len(named) == 0 && value != "" {
			named = []string{value}
		}
		if len(named) > 0 { // an explicit configuration file replaces the default ones
			return []string{joinRelative(dirs[0], named[len(named)-1])}, true
		}
		if slices.Contains(call.args, "--recursive") {
			dirs = append(dirs, c.listSubdirectories(dirs[0])...)
		}
	}
	for _, dir := range dirs {
		for i, name := range defaultConfigFiles[call.program] {
			name = path.Join(dir, name)
			if resolved, inside := resolvePath(c.project.Dir, name); inside && c.exists(resolved) || !inside && i == 0 {
				files = append(files, name)
			}
		}
	}
	return append(files, named...), isComplete
}

// listSubdirectories returns the directories with code below dir. All are relative to the project.
func (c stepConverter) listSubdirectories(dir string) (below []string) {
	top := path.Join(c.project.Dir, dir)
	for _, other := range slices.Sorted(maps.Keys(c.sources)) {
		if rest, isBelow := strings.CutPrefix(other, top+"/"); isBelow || top == "." {
			below = append(below, path.Join(dir, rest))
		}
	}
	return below
}

// workDir returns the directory at which the call's other paths start.
func (call scannerCall) workDir() string {
	if dirs := call.optionValues("--chdir"); len(dirs) > 0 {
		return dirs[len(dirs)-1]
	}
	return "."
}

// optionValues returns the values of some options, also in the forms -cVALUE and -c=VALUE.
func (call scannerCall) optionValues(options ...string) (values []string) {
	for i, arg := range call.args {
		if slices.Contains(options, arg) && i+1 < len(call.args) {
			values = append(values, call.args[i+1])
		} else if len(arg) > 2 && slices.Contains(options, arg[:2]) {
			values = append(values, strings.TrimPrefix(arg[2:], "="))
		}
	}
	return values
}

func joinRelative(dir, name string) string {
	if path.IsAbs(name) {
		return name
	}
	return path.Join(dir, name)
}
