package spec

import (
	"io/fs"
	"os"
	"path"

	"github.com/assize-iac/assize/internal/spec/attribute"
)

// loadEmbedded reads the files that a CUE file of the module embeds. CUE reports those that are missing.
func (t *reader) loadEmbedded(file string) error {
	dir := path.Dir(file)
	files := os.DirFS(t.hostPath(dir))
	for _, pattern := range attribute.Embeds(t.Files[file]) {
		matches, _ := fs.Glob(files, pattern) // CUE reports an invalid pattern
		for _, match := range matches {
			if info, err := fs.Stat(files, match); err != nil || info.IsDir() {
				continue
			}
			if err := t.loadFile(path.Join(dir, match)); err != nil {
				return err
			}
		}
	}
	return nil
}
