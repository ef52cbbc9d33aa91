package scan

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// hostFS is the whole file system, with Windows drives as top-level directories. It has no ReadLink method, so the
// operating system follows every link, as it does for the tool.
type hostFS struct{}

func (hostFS) Open(name string) (fs.File, error) { return os.Open(hostPath("/" + name)) }

func (hostFS) Stat(name string) (fs.FileInfo, error) { return os.Stat(hostPath("/" + name)) }

// slashPath converts C:\dir to /C:/dir on Windows. Elsewhere it changes nothing.
func slashPath(name string) string {
	if filepath.VolumeName(name) != "" {
		name = "/" + name
	}
	return filepath.ToSlash(name)
}

// hostPath reverses slashPath.
func hostPath(name string) string {
	if rest := strings.TrimPrefix(name, "/"); filepath.VolumeName(rest) != "" {
		name = rest
	}
	return filepath.FromSlash(name)
}
