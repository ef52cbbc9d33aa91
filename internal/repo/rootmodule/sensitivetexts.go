package rootmodule

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/zclconf/go-cty/cty"
)

// SensitiveTexts returns the strings that files give to sensitive and ephemeral variables. It reads the defaults, varFiles,
// and every variable file in or below the module's directory, whether or not a plan uses that file.
func (m *Module) SensitiveTexts(varFiles []string) (texts []string) {
	var sensitive []string
	for name, v := range m.Variables {
		if v.Sensitive || v.Ephemeral {
			sensitive = append(sensitive, name)
			texts = appendStrings(texts, v.fallback)
		}
	}
	if len(sensitive) == 0 {
		return nil
	}
	for _, file := range append(m.listVarFiles(), varFiles...) {
		values := Values{}
		m.readValues(file, values)
		for _, name := range sensitive {
			texts = appendStrings(texts, values[name].value)
		}
	}
	return texts
}

// listVarFiles returns the variable files in and below the module's directory, relative to it.
// It skips hidden and unreadable directories.
func (m *Module) listVarFiles() (files []string) {
	_ = fs.WalkDir(os.DirFS(m.Dir), ".", func(name string, entry fs.DirEntry, err error) error { // the callback never fails
		switch {
		case err != nil:
		case entry.IsDir() && name != "." && strings.HasPrefix(entry.Name(), "."):
			return fs.SkipDir
		case strings.HasSuffix(strings.TrimSuffix(name, ".json"), ".tfvars"):
			files = append(files, filepath.FromSlash(name))
		}
		return nil
	})
	return files
}

func appendStrings(texts []string, value cty.Value) []string {
	if value.IsNull() {
		return texts
	}
	_ = cty.Walk(value, func(_ cty.Path, part cty.Value) (bool, error) { // the callback never fails
		if part.IsKnown() && !part.IsNull() && part.Type() == cty.String {
			texts = append(texts, part.AsString())
		}
		return true, nil
	})
	return texts
}
