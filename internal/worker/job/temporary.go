package job

import (
	"archive/zip"
	"bytes"
	"cmp"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// temporaryDir is where a plan may write files that its apply needs. Other programs can share the directory, so the runner
// reads only the entries that the plan file mentions.
const temporaryDir = "/tmp"

var temporaryPath = lazy.Regexp(`/tmp/([\w.@+=~-]+)`)

// planContents returns the uncompressed entries of a plan's archive: its values and configuration.
func planContents(saved []byte) ([]byte, error) {
	entries, err := zip.NewReader(bytes.NewReader(saved), int64(len(saved)))
	if err != nil {
		return nil, err
	}
	var all bytes.Buffer
	for _, entry := range entries.File {
		r, err := entry.Open()
		if err != nil {
			return nil, err
		}
		_, err = io.Copy(&all, io.LimitReader(r, 10*attempt.FileMax-int64(all.Len())))
		err = cmp.Or(err, r.Close())
		if err == nil {
			err = all.WriteByte('\n')
		}
		if err != nil {
			return nil, err
		}
	}
	return all.Bytes(), nil
}

// packTemporary archives the files in /tmp that this attempt has written and that its plan mentions, if there are any.
// The archive is the file temporaryEntry.
func (ph *planPhase) packTemporary(saved []byte) (packed bool, err error) {
	contents, err := planContents(saved)
	if err != nil {
		return false, err
	}
	mentioned := map[string]bool{}
	for _, match := range temporaryPath().FindAllSubmatch(contents, -1) {
		mentioned[string(match[1])] = true
	}
	var names []string
	// Files that changed up to a second before the phase started also count as new, because modification times are
	// coarse.
	files, since := os.DirFS(temporaryDir), ph.started.Add(-time.Second)
	for _, top := range slices.Sorted(maps.Keys(mentioned)) {
		if info, err := fs.Lstat(files, top); err != nil || top == "." || info.Mode().Type() == fs.ModeSymlink {
			continue
		}
		_ = fs.WalkDir(files, top, func(name string, entry fs.DirEntry, err error) error {
			if err != nil {
				return nil // skip an unreadable path in /tmp, which the plan cannot have written
			}
			if entry.IsDir() && ph.usesTemporary(name) {
				return fs.SkipDir
			}
			if info, err := entry.Info(); err == nil && info.ModTime().After(since) && !ph.usesTemporary(name) {
				names = append(names, name)
			}
			return nil
		})
	}
	if len(names) == 0 {
		return false, nil
	}
	var data fileBuffer
	if err := archive.Pack(&data, files, names); err != nil {
		return false, err
	}
	return true, ph.module.WriteFile(temporaryEntry, data, 0o600)
}

// usesTemporary reports whether the runner or its executor keeps its own files in the top-level entry of /tmp that
// contains name.
func (w *stackWorkspace) usesTemporary(name string) bool {
	top, _, _ := strings.Cut(name, "/")
	self, _ := os.Executable()
	return slices.ContainsFunc([]string{w.work, w.boot.Tool, w.boot.ProviderCache, w.boot.ProviderMirror, self}, func(own string) bool {
		return strings.HasPrefix(own+"/", path.Join(temporaryDir, top)+"/")
	})
}

func (ph *applyPhase) unpackTemporary(data []byte) error {
	root, err := os.OpenRoot(temporaryDir)
	if err != nil {
		return err
	}
	defer root.Close()
	return archive.Unpack(bytes.NewReader(data), root, func(name string) bool { return !ph.usesTemporary(name) })
}
