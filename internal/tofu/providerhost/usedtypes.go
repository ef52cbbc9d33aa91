package providerhost

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// sourceMax limits the size of a file that is searched for resource types. If a file is larger, the host
// serves complete schemas.
const sourceMax = 256 << 20

// TypeSources say where the resource types that a command uses are named. Every word in those sources counts
// as a type name. That needs no parser, and at worst keeps too many schemas.
type TypeSources struct {
	Modules []string // the directories of the configuration's modules
	Names   []string // types that are known by name, such as those in the state
	Plan    string   // a saved plan, which contains its configuration and states
}

// readWords returns every word in the sources. It returns nil if a source cannot be read, such as an encrypted plan.
func (t *TypeSources) readWords() map[string]bool {
	if t == nil {
		return nil
	}
	words := map[string]bool{}
	for _, name := range t.Names {
		words[name] = true
	}
	add := func(_ string, text []byte) error {
		addWords(words, text)
		return nil
	}
	for _, dir := range t.Modules {
		if ReadModule(dir, add) != nil {
			return nil
		}
	}
	if t.Plan != "" && readPlan(t.Plan, add) != nil {
		return nil
	}
	return words
}

// ReadModule calls use for each configuration file in dir.
func ReadModule(dir string, use func(name string, text []byte) error) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if entry.IsDir() || !tfconfig.IsConfiguration(entry.Name()) {
			continue
		}
		if err := readSource(os.DirFS(dir), entry.Name(), use); err != nil {
			return err
		}
	}
	return nil
}

func readPlan(file string, use func(name string, text []byte) error) error {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return err
	}
	defer archive.Close()
	// A plan file without tfconfig/modules.json has an unknown format.
	if _, err := fs.Stat(archive, "tfconfig/modules.json"); err != nil {
		return err
	}
	for _, f := range archive.File {
		if f.Name == "tfplan" || f.FileInfo().IsDir() {
			// Skip the plan file's entry with the planned changes, because their resource types all appear in its
			// configuration or states too.
			continue
		}
		if err := readSource(archive, f.Name, use); err != nil {
			return err
		}
	}
	return nil
}

// asciiEscape matches the escapes with which HCL and JSON can spell a name.
var asciiEscape = lazy.Regexp(`\\(u00|U000000)[0-7][0-9a-fA-F]`)

func readSource(files fs.FS, name string, use func(name string, text []byte) error) error {
	if info, err := fs.Stat(files, name); err != nil {
		return err
	} else if !info.Mode().IsRegular() || info.Size() > sourceMax {
		return fmt.Errorf("%s is not a regular file of at most %d bytes", name, sourceMax)
	}
	text, err := fs.ReadFile(files, name)
	if err != nil {
		return err
	}
	return use(name, text)
}

func addWords(words map[string]bool, text []byte) {
	text = asciiEscape().ReplaceAllFunc(text, func(escape []byte) []byte {
		code, _ := strconv.ParseUint(string(escape[2:]), 16, 8)
		return []byte{byte(code)}
	})
	for word := range bytes.FieldsFuncSeq(text, isSeparator) {
		if !words[string(word)] { // look up first, because unlike an assignment, a lookup does not allocate the string
			words[string(word)] = true
		}
	}
}

func isSeparator(r rune) bool {
	return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '_' || r == '-')
}

// isWord reports whether a type's name is a single word, so that a search of the sources for words could find it.
func isWord(name []byte) bool {
	return len(name) > 0 && !slices.ContainsFunc(name, func(b byte) bool { return isSeparator(rune(b)) })
}
