package repo

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Configuration files of other tools that `assize init` converts.
const (
	AtlantisFile            = "atlantis.yaml"
	StackorderFile          = "stackorder.yaml"
	StackorderDirectoryFile = ".stackorder.yaml"
	ConftestFile            = "conftest.toml"
)

// ProjectFiles returns the usual paths of the Atlantis, Digger and Terrateam files.
func ProjectFiles() []string {
	return []string{AtlantisFile, "atlantis.yml", "digger.yml", "digger.yaml", ".terrateam/config.yml", ".terrateam/config.yaml"}
}

// ConvertedMarker returns the comment line of assize.yaml that records the
// conversion of another tool's file.
func ConvertedMarker(name string) string { return "# converted: " + name }

// Unconverted returns a warning for each configuration file of another tool
// whose settings do not apply to the stacks (docs/reference/init.md). It parses none of
// them. stackDirs are relative to the root and may repeat.
func (c Config) Unconverted(stackDirs []string) []string {
	exists := func(dir, name string) bool {
		_, err := os.Lstat(filepath.Join(c.Root, filepath.FromSlash(dir), name))
		return err == nil
	}
	text, err := readSettings(filepath.Join(c.Root, ConfigName), cmp.Or(checkoutRoot(c.Root), c.Root))
	configured := err == nil
	fix := "run `assize init` to convert it"
	if configured {
		fix = "copy the settings that `assize init --diff` prints"
	}
	var warnings, pending []string
	for _, name := range append(ProjectFiles(), StackorderFile, ConftestFile) {
		if !exists(".", name) || strings.Contains(string(text), ConvertedMarker(name)) {
			continue
		}
		warning := name + " is not converted, so its settings do not apply to stacks: " + fix
		if configured {
			warning += fmt.Sprintf(", and add the line %q to %s", ConvertedMarker(name), ConfigName)
		}
		warnings = append(warnings, warning)
	}
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(stackDirs))) {
		if exists(dir, StackorderDirectoryFile) && !exists(dir, DirectoryConfigName) {
			pending = append(pending, path.Join(dir, StackorderDirectoryFile))
		}
	}
	if len(pending) == 0 {
		return warnings
	}
	name := fmt.Sprintf("%q", pending[0])
	if len(pending) > 1 {
		name += fmt.Sprintf(" (and %d more)", len(pending)-1)
	}
	return append(warnings, name+" is not converted, so its settings do not apply: "+fix)
}

// IgnoredRequirements returns the name of another tool's file that has requirements for plans or applies, if the
// repository has no assize.yaml. Otherwise it returns "". A file that cannot be parsed may have them too.
func (c Config) IgnoredRequirements() string {
	exists := func(name string) bool {
		_, err := os.Lstat(filepath.Join(c.Root, filepath.FromSlash(name)))
		return err == nil
	}
	if exists(ConfigName) {
		return ""
	}
	for _, name := range slices.DeleteFunc(ProjectFiles(), func(name string) bool { return !exists(name) }) {
		var document any
		text, err := readSettings(filepath.Join(c.Root, filepath.FromSlash(name)), cmp.Or(checkoutRoot(c.Root), c.Root))
		if err != nil || yaml.Unmarshal(text, &document) != nil || hasRequirements(document) {
			return name
		}
	}
	return ""
}

// hasRequirements looks at any depth for a key such as apply_requirements whose value is not empty.
func hasRequirements(node any) bool {
	switch node := node.(type) {
	case []any:
		return slices.ContainsFunc(node, hasRequirements)
	case map[string]any:
		for key, value := range node {
			list, isList := value.([]any)
			isEmpty := value == nil || (isList && len(list) == 0)
			if (strings.HasSuffix(key, "_requirements") && !isEmpty) || hasRequirements(value) {
				return true
			}
		}
	}
	return false
}
