package workdir

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/tofu"
)

// VarFileOption is the start of the tool's option that loads a variable file.
const VarFileOption = "-var-file="

// VarFile returns the name under which the tool finds a file that the user names from the stack's directory.
func (w *Dir) VarFile(name string) string {
	if !w.IsUnit() || filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(w.unitDir, name)
}

// MapVarFiles returns a copy of options in which rename has replaced the name of each variable file.
func MapVarFiles(options tofu.Options, rename func(file string) string) tofu.Options {
	options = slices.Clone(options)
	for i, option := range options {
		if file, ok := strings.CutPrefix(option, VarFileOption); ok {
			options[i] = VarFileOption + rename(file)
		}
	}
	return options
}

// VarFiles returns the variable files that later commands get, relative to the stack where
// possible, so that a warrant holds in another checkout.
func (w *Dir) VarFiles() []string {
	files := []string{}
	for _, file := range w.Session().Variables().Values("-var-file") {
		files = append(files, w.RelativePath(file))
	}
	return files
}

// WithoutAbsentFiles returns the options, except those that name a missing variable file.
func (w *Dir) WithoutAbsentFiles(options tofu.Options) tofu.Options {
	return slices.DeleteFunc(slices.Clone(options), func(option string) bool {
		file, ok := strings.CutPrefix(option, VarFileOption)
		return ok && !disk.Exists(w.ResolvePath(file))
	})
}
