package git

import (
	"bufio"
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Tree is the files of one commit, as a read-only file system. It reads each directory
// on first use, from a git process that Close ends.
type Tree struct {
	root       *entry
	objectSize int // of an object ID, in bytes

	mu        sync.Mutex
	cmd       *exec.Cmd
	requests  io.WriteCloser
	responses *bufio.Reader
}

// An entry is one file, link, directory or submodule of a tree.
type entry struct {
	name   string
	mode   fs.FileMode
	object string
	tree   *Tree
	list   func() ([]*entry, error) // lists a directory's entries, sorted by name
}

func (e *entry) Name() string               { return e.name }
func (e *entry) IsDir() bool                { return e.mode.IsDir() }
func (e *entry) Type() fs.FileMode          { return e.mode.Type() }
func (e *entry) Mode() fs.FileMode          { return e.mode }
func (e *entry) ModTime() time.Time         { return time.Time{} }
func (e *entry) Sys() any                   { return nil }
func (e *entry) Info() (fs.FileInfo, error) { return e, nil }

// Size reads the file. Listing the sizes of all files would make git open every object.
func (e *entry) Size() int64 {
	if e.IsDir() {
		return 0
	}
	data, _ := e.tree.readObject(e, "blob") // Open reports the error
	return int64(len(data))
}

// Tree opens the files of a commit below the checkout's directory. Submodules
// are empty directories.
func (c *Checkout) Tree(ctx context.Context, commit string) (*Tree, error) {
	if !isCommit(commit) {
		return nil, problem.New(api.Invalid, "invalid commit ID %q", commit)
	}
	out, err := c.queryRefs(ctx, "ls-tree", "-z", commit)
	if err != nil {
		return nil, err
	}
	t := &Tree{objectSize: len(commit) / 2}
	var top []*entry
	for line := range strings.SplitSeq(out, "\x00") {
		if line == "" {
			continue
		}
		head, name, _ := strings.Cut(line, "\t")
		words := strings.Fields(head) // mode, type and object
		if len(words) != 3 || !isEntryName(name) {
			return nil, problem.New(api.Internal, "unexpected git ls-tree output: %q", line)
		}
		top = append(top, t.newEntry(words[0], name, words[2]))
	}
	slices.SortFunc(top, compareEntries)
	t.root = &entry{name: ".", mode: fs.ModeDir | 0o755, list: func() ([]*entry, error) { return top, nil }}
	t.cmd = c.gitCommand(ctx, "cat-file", "--batch")
	t.requests, err = t.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	pipe, err := t.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	t.responses = bufio.NewReader(pipe)
	return t, t.cmd.Start()
}

func isEntryName(name string) bool {
	return name != "." && fs.ValidPath(name) && !strings.Contains(name, "/")
}

func compareEntries(a, b *entry) int { return strings.Compare(a.name, b.name) }

func (t *Tree) newEntry(mode, name, object string) *entry {
	e := &entry{name: name, mode: 0o644, object: object, tree: t}
	switch strings.TrimLeft(mode, "0") {
	case modeExecutable:
		e.mode = 0o755
	case modeLink:
		e.mode = fs.ModeSymlink | 0o777
	case modeSubmodule:
		e.mode, e.list = fs.ModeDir|0o755, func() ([]*entry, error) { return nil, nil }
	case modeTree:
		e.mode, e.list = fs.ModeDir|0o755, sync.OnceValues(func() ([]*entry, error) { return t.readDirectory(e) })
	}
	return e
}

const (
	modeTree       = "40000"
	modeExecutable = "100755"
)

// readDirectory decodes a tree object. Each entry is a mode, a space, a name, a zero
// byte and a binary object ID.
func (t *Tree) readDirectory(dir *entry) (entries []*entry, err error) {
	data, err := t.readObject(dir, "tree")
	if err != nil {
		return nil, err
	}
	for len(data) > 0 {
		head, rest, _ := bytes.Cut(data, []byte{0})
		mode, name, _ := strings.Cut(string(head), " ")
		if len(rest) < t.objectSize || !isEntryName(name) {
			return nil, problem.New(api.Internal, "unexpected entry %q in the Git tree %s", name, dir.object)
		}
		entries = append(entries, t.newEntry(mode, name, hex.EncodeToString(rest[:t.objectSize])))
		data = rest[t.objectSize:]
	}
	slices.SortFunc(entries, compareEntries)
	return entries, nil
}

// findEntry returns the entry at a path, without following links.
func (t *Tree) findEntry(op, name string) (*entry, error) {
	if !fs.ValidPath(name) {
		return nil, &fs.PathError{Op: op, Path: name, Err: fs.ErrInvalid}
	}
	e := t.root
	if name == "." {
		return e, nil
	}
	for part := range strings.SplitSeq(name, "/") {
		if !e.IsDir() {
			return nil, &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist}
		}
		entries, err := e.list()
		if err != nil {
			return nil, &fs.PathError{Op: op, Path: name, Err: err}
		}
		i, found := slices.BinarySearchFunc(entries, &entry{name: part}, compareEntries)
		if !found {
			return nil, &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist}
		}
		e = entries[i]
	}
	return e, nil
}

// Close stops the tree's git process.
func (t *Tree) Close() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	_ = t.requests.Close() // git exits at the end of its input
	return t.cmd.Wait()
}

// Open opens a file; links are not followed.
func (t *Tree) Open(name string) (fs.File, error) {
	e, err := t.findEntry("open", name)
	switch {
	case err != nil:
		return nil, err
	case e.IsDir():
		entries, err := t.ReadDir(name)
		if err != nil {
			return nil, err
		}
		return &openDir{entry: e, rest: entries}, nil
	case e.mode&fs.ModeSymlink != 0:
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrInvalid}
	}
	data, err := t.readObject(e, "blob")
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return &openFile{e, bytes.NewReader(data)}, nil
}

// ReadDir lists a directory.
func (t *Tree) ReadDir(name string) ([]fs.DirEntry, error) {
	dir, err := t.findEntry("readdir", name)
	if err != nil {
		return nil, err
	}
	if !dir.IsDir() {
		return nil, &fs.PathError{Op: "readdir", Path: name, Err: fs.ErrNotExist}
	}
	entries, err := dir.list()
	if err != nil {
		return nil, &fs.PathError{Op: "readdir", Path: name, Err: err}
	}
	listed := make([]fs.DirEntry, len(entries))
	for i, e := range entries {
		listed[i] = e
	}
	return listed, nil
}

// ReadLink returns a link's target.
func (t *Tree) ReadLink(name string) (string, error) {
	e, err := t.findEntry("readlink", name)
	if err != nil || e.mode&fs.ModeSymlink == 0 {
		return "", &fs.PathError{Op: "readlink", Path: name, Err: fs.ErrInvalid}
	}
	data, err := t.readObject(e, "blob")
	return string(data), err
}

// Lstat describes an entry without following symlinks.
func (t *Tree) Lstat(name string) (fs.FileInfo, error) {
	e, err := t.findEntry("lstat", name)
	if err != nil {
		return nil, err
	}
	return e, nil
}

// readObject returns the content of an entry's object, which must be of that kind.
func (t *Tree) readObject(e *entry, kind string) ([]byte, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, err := fmt.Fprintln(t.requests, e.object); err != nil {
		return nil, err
	}
	head, err := t.responses.ReadString('\n')
	if err != nil {
		return nil, err
	}
	_, length, found := strings.Cut(strings.TrimSpace(head), " "+kind+" ")
	size, err := strconv.ParseUint(length, 10, 63)
	if !found || err != nil {
		return nil, problem.New(api.Unavailable, "git does not have the content of %s", e.name)
	}
	data := make([]byte, size+1) // a line break follows
	if _, err := io.ReadFull(t.responses, data); err != nil {
		return nil, err
	}
	return data[:size], nil
}

type openFile struct {
	*entry
	*bytes.Reader
}

func (f *openFile) Stat() (fs.FileInfo, error) { return f, nil }
func (f *openFile) Close() error               { return nil }
func (f *openFile) Size() int64                { return f.Reader.Size() }

type openDir struct {
	*entry
	rest []fs.DirEntry
}

func (d *openDir) Stat() (fs.FileInfo, error) { return d.entry, nil }
func (d *openDir) Close() error               { return nil }
func (d *openDir) Read([]byte) (int, error)   { return 0, fs.ErrInvalid }

func (d *openDir) ReadDir(n int) ([]fs.DirEntry, error) {
	if n <= 0 || n > len(d.rest) {
		if n > 0 && len(d.rest) == 0 {
			return nil, io.EOF
		}
		n = len(d.rest)
	}
	entries := d.rest[:n]
	d.rest = d.rest[n:]
	return entries, nil
}
