package checkrun

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/runner/disk"
)

// An ownFile is the version of a script or configuration file of a check.
type ownFile struct {
	stamp      fileStamp
	content    string
	executable bool
}

// cacheDirs hold no file that a check's author has written.
var cacheDirs = []string{".git", ".terraform", ".terragrunt-cache", ".infracost"}

// HasSameFiles reports whether a check's scripts and configuration are still those of a result.
func (c Check) HasSameFiles(r checkspec.Result) bool {
	return digestOwnFiles(c.readOwnFiles(), r.Files.Outputs) == r.Files.Digest
}

// describeOwnFiles returns the state of the files that a finished command has started with.
func (c Check) describeOwnFiles(before map[string]ownFile) checkspec.FileState {
	var outputs []string
	isCertain := c.CertainOwner()
	for name, now := range c.readOwnFiles() {
		if now != before[name] && !now.executable && !isCertain(name) {
			outputs = append(outputs, path.Base(name)) // other stacks write theirs
		}
	}
	outputs = slices.Compact(slices.Sorted(slices.Values(outputs)))
	return checkspec.FileState{Digest: digestOwnFiles(before, outputs), Outputs: outputs}
}

func digestOwnFiles(files map[string]ownFile, outputs []string) string {
	h := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !slices.Contains(outputs, path.Base(name)) {
			fmt.Fprintf(h, "%q %s\n", name, files[name].content)
		}
	}
	return fmt.Sprintf("sha256:%x", h.Sum(nil))
}

// readOwnFiles returns the files that a server would take from the default branch, and those that
// the command names outside the root. A file that cannot be read is left out, as if deleted.
func (c Check) readOwnFiles() map[string]ownFile {
	root := filepath.Join(c.Root, filepath.Dir(c.Name)) // the command gets this as $ASSIZE_ROOT
	c.Scans = nil                                       // a script may be scanned too
	files := map[string]ownFile{}
	owns := c.Owner()
	walked := map[string]bool{}
	var visit func(file, name string, mode fs.FileMode)
	visit = func(file, name string, mode fs.FileMode) {
		if !mode.IsDir() && owns(name) {
			if own, ok := readOwnFile(file); ok {
				files[name] = own
			}
		}
		if mode.IsRegular() || slices.Contains(cacheDirs, path.Base(name)) {
			return
		}
		if !mode.IsDir() { // only a link to rules is followed, and only once
			if file = disk.RealPath(file); walked[file] || !checkspec.OwnsDirectory(owns, name) {
				return
			}
			walked[file] = true
		}
		entries, _ := os.ReadDir(file)
		for _, entry := range entries {
			visit(filepath.Join(file, entry.Name()), path.Join(name, entry.Name()), entry.Type())
		}
	}
	visit(root, ".", fs.ModeDir)
	owns = checkspec.Definition{Command: c.Command}.Owner() // globs start at the root
	home := c.Tool.Getenv("HOME")
	for _, word := range c.Words() {
		file := strings.NewReplacer("$ASSIZE_ROOT", root, "$HOME", home, "~/", home+"/").Replace(word)
		if !filepath.IsAbs(file) {
			file = filepath.Join(c.Root, filepath.FromSlash(c.Dir), file)
		}
		if relative, err := filepath.Rel(root, file); err != nil || !filepath.IsLocal(relative) {
			visit(file, word, fs.ModeSymlink)
		}
	}
	return files
}

func readOwnFile(file string) (ownFile, bool) {
	const maxHashed = 4 << 20 // a larger file is a program, such as a plugin
	info, err := os.Stat(file)
	if err != nil || !info.Mode().IsRegular() {
		return ownFile{}, false
	}
	own := ownFile{stamp: stampOf(info), content: fmt.Sprint(stampOf(info)), executable: info.Mode()&0o111 != 0}
	if info.Size() <= maxHashed {
		data, err := disk.ReadRegular(disk.RealPath(file))
		if err != nil {
			return ownFile{}, false
		}
		own.content = fmt.Sprintf("%x", sha256.Sum256(data))
	}
	return own, true
}
