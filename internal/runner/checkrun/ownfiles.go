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

// cacheDirs are skipped in the search for a check's scripts and configuration, because only tools write to them.
var cacheDirs = []string{".git", ".terraform", ".terragrunt-cache", ".infracost"}

// HasSameFiles reports whether a check's scripts and configuration are unchanged since the run that produced r.
func (c Check) HasSameFiles(r checkspec.Result) bool {
	return digestOwnFiles(c.readOwnFiles(), r.Files.Outputs) == r.Files.Digest
}

// describeOwnFiles returns a digest of the scripts and configuration that a check had before it ran.
// Files that the command has written meanwhile are listed as its outputs, and left out of the digest.
func (c Check) describeOwnFiles(before map[string]ownFile) checkspec.FileState {
	var outputs []string
	isCertain := c.CertainOwner()
	for name, now := range c.readOwnFiles() {
		if now != before[name] && !now.executable && !isCertain(name) {
			// An output is recorded by its base name, because the check writes a file of that name in other stacks too.
			outputs = append(outputs, path.Base(name))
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

// readOwnFiles returns the scripts and configuration of a check: the files that a server would take from the default
// branch, and the files outside the root that the command names. A file that cannot be read is left out, as if deleted.
func (c Check) readOwnFiles() map[string]ownFile {
	root := filepath.Join(c.Root, filepath.Dir(c.Name)) // the command gets this directory as $ASSIZE_ROOT
	c.Scans = nil                                       // a script counts as the check's own file even if the check also scans it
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
		if !mode.IsDir() { // a link is followed only to a directory of the check's rules, and only once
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
	// Files outside the root count only if the command names them, because the check's glob patterns match only below
	// the root.
	owns = checkspec.Definition{Command: c.Command}.Owner()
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
	const maxHashed = 4 << 20 // a larger file is taken to be a program, such as a plugin, and is not hashed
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
