package preview

import (
	"errors"
	"os"
)

// A Memory holds the generated files of a mirror, which have upstream outputs in clear, so that not
// even a killed process leaves them on disk. A nil Memory writes ordinary files, as do systems other than Linux.
type Memory struct{ files []*os.File }

// Close frees the files.
func (m *Memory) Close() {
	for _, f := range m.files {
		f.Close()
	}
}

// createFile fails if the name exists.
func (m *Memory) createFile(name, text string) error {
	if m != nil {
		if f := openMemoryFile(); f != nil {
			m.files = append(m.files, f)
			_, err := f.WriteString(text)
			return errors.Join(err, os.Symlink(f.Name(), name))
		}
	}
	f, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}
