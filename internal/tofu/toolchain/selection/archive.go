package selection

import (
	"archive/tar"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/tarwalk"
	"github.com/assize-iac/assize/internal/tfconfig"
)

const (
	// archiveBudget limits the bytes that are kept. It applies separately to the stack's own files and to all other files.
	archiveBudget = 32 << 20
	smallFile     = 512 // files up to this size are kept whatever their name, because a link may lead to them
	linksMax      = 40
)

// ErrTooLarge is returned by [ReadArchive] if the stack's own files exceed the size limit.
var ErrTooLarge = fmt.Errorf("the configuration files in the stack's directory and above it exceed the limit of %d MiB", archiveBudget>>20)

// An archive holds those files of a tar.gz that can affect the choice of the tool and its version.
type archive struct {
	data  map[string][]byte
	links map[string]string
	dirs  map[string][]string
}

// ReadArchive returns the [Files] that the stack in dir needs from a tar.gz.
func ReadArchive(r io.Reader, dir string) (Files, error) {
	a := &archive{data: map[string][]byte{}, links: map[string]string{}, dirs: map[string][]string{}}
	ancestors := newReader(nil, dir).ancestorDirs()
	var versionFiles []string
	for _, ancestor := range ancestors {
		for _, f := range VersionFiles() {
			versionFiles = append(versionFiles, path.Join(ancestor, f.Name))
		}
	}
	own, others := archiveBudget, archiveBudget
	err := tarwalk.Limits{Entries: 200_000, Bytes: 2 << 30}.WalkGzip(r, func(h *tar.Header, content io.Reader) error {
		name := path.Clean(h.Name)
		base := path.Base(name)
		isConfiguration := tfconfig.IsConfiguration(base)
		named := isConfiguration || base == tfconfig.LockFileName || slices.ContainsFunc(VersionFiles(), func(f VersionFile) bool { return path.Base(f.Name) == base })
		if h.Typeflag != tar.TypeSymlink && (h.Typeflag != tar.TypeReg || !named && h.Size > smallFile) {
			return nil
		}
		data, err := io.ReadAll(io.LimitReader(content, fileMax+1))
		if err != nil {
			return err
		}
		if isConfiguration && !mayMatter(data) {
			data = nil
		}
		budget := &others
		if named && (slices.Contains(ancestors, path.Dir(name)) || slices.Contains(versionFiles, name)) {
			budget = &own
		}
		*budget -= 2*len(name) + len(h.Linkname) + len(data)
		if own < 0 {
			return ErrTooLarge
		} else if *budget >= 0 {
			a.addEntry(name, h, data)
		}
		return nil
	})
	return a, err
}

func (a *archive) addEntry(name string, h *tar.Header, data []byte) {
	if h.Typeflag == tar.TypeSymlink {
		a.links[name] = h.Linkname
	} else {
		a.data[name] = slices.Clone(data)
	}
	a.dirs[path.Dir(name)] = append(a.dirs[path.Dir(name)], path.Base(name))
}

// resolveLinks follows the links in a path. It returns "" for a loop or an absolute link.
func (a *archive) resolveLinks(name string) string {
	resolved, rest := ".", strings.Split(name, "/")
	for followed := 0; len(rest) > 0; {
		next := path.Join(resolved, rest[0])
		target, isLink := a.links[next]
		if !isLink {
			resolved, rest = next, rest[1:]
			continue
		}
		followed++
		if followed > linksMax || path.IsAbs(target) || len(target) > 4096 {
			return ""
		}
		rest = append(strings.Split(target, "/"), rest[1:]...)
	}
	return resolved
}

func (a *archive) Names(dir string) []string {
	return slices.Compact(slices.Sorted(slices.Values(a.dirs[a.resolveLinks(dir)])))
}

func (a *archive) Read(name string) ([]byte, error) {
	data, ok := a.data[a.resolveLinks(name)]
	if !ok {
		return nil, fs.ErrNotExist
	}
	return data, nil
}
