package tfconfig

import (
	"io/fs"

	"github.com/hashicorp/hcl/v2"
)

// A File is one configuration file of a module. It is parsed only on request, so that
// a caller can skip a file whose text lacks the word that the caller looks for.
type File struct {
	Name string // the file's base name
	Text []byte
	Err  error // the reason why the file could not be read
}

// Load reads the files that a tool loads from a module's directory, in the order of [Files].
// The function read gets a file's base name, and decides which links and sizes are acceptable.
func Load(entries []fs.DirEntry, tool string, read func(name string) ([]byte, error)) (files []File) {
	for _, name := range Files(FileNames(entries), tool) {
		text, err := read(name)
		files = append(files, File{Name: name, Text: text, Err: err})
	}
	return files
}

// Blocks parses the file and returns the top-level blocks that schema lists. If the file is
// unreadable or has a syntax error, valid is false, and some or all of the blocks are missing.
func (f File) Blocks(schema *hcl.BodySchema) (blocks hcl.Blocks, valid bool) {
	body, diags := Parse(f.Text, f.Name)
	return MatchBlocks(body, schema), f.Err == nil && !diags.HasErrors()
}
