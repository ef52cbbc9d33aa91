package scan

import (
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// External describes the inputs that a plan gets from outside the repository's settings:
// from the command line, the shell or a server (docs/scan.md#variables).
type External struct {
	Variables []string // names
	VarFiles  []string // relative to each stack, or absolute
	Files     []string // likewise, for other options that name a file
	Unknown   bool     // any variable may be set
}

// AddEnvironment adds the inputs of an environment variable. root is the absolute path
// of the scanned tree.
func (x *External) AddEnvironment(root, name, value string) {
	if variable, ok := strings.CutPrefix(name, "TF_VAR_"); ok {
		x.Variables = append(x.Variables, variable)
	} else if slices.Contains([]string{argsVariable, argsVariable + "_init", argsVariable + "_plan"}, name) {
		for _, o := range parseOptions(&value) {
			x.add(root, o)
		}
	}
}

// AddOptions adds the inputs of tool options in the form -name=value.
func (x *External) AddOptions(root string, options []string) {
	for _, text := range options {
		name, value, _ := strings.Cut(strings.TrimLeft(text, "-"), "=")
		x.add(root, option{name, value})
	}
}

func (x *External) add(root string, o option) {
	switch {
	case o.name == "var":
		name, _, _ := strings.Cut(o.value, "=")
		x.Variables = append(x.Variables, name)
	case o.name == "var-file":
		x.VarFiles = append(x.VarFiles, virtualPath(root, o.value))
	case o.namesFile():
		x.Files = append(x.Files, virtualPath(root, o.value))
	}
}

// virtualPath rewrites an absolute path in root to the one that the scan knows it by.
func virtualPath(root, name string) string {
	if !filepath.IsAbs(name) || root == "" {
		return name
	}
	if dir, err := filepath.EvalSymlinks(filepath.Dir(name)); err == nil {
		name = filepath.Join(dir, filepath.Base(name))
	}
	if rel, err := filepath.Rel(root, name); err == nil && filepath.IsLocal(rel) {
		return path.Join(virtualRoot, filepath.ToSlash(rel))
	}
	return name
}

// setExternally reports whether an external input may set a variable of the stack that
// files belongs to.
func (s *scanner) setExternally(files *fileAccess, variable string) bool {
	x := s.External
	return x.Unknown || slices.Contains(x.Variables, variable) || slices.ContainsFunc(x.VarFiles, func(file string) bool {
		name, _ := files.inTree(file)
		return !files.isFile(file) || s.varFile(name).wrong != "" || s.varFile(name).values[variable] != nil
	})
}
