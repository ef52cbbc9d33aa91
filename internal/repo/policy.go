// Package repo reads a checkout: the policies and the configuration in it. It knows files, names
// and positions; the engines interpret policies.
package repo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/bundle"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Size limits for one policy. Exceeding them indicates a mistake, such as naming the root of a
// checkout.
const (
	maxPolicyFiles = 5_000
	maxPolicyBytes = 64 << 20
)

// languages maps a file's extension to the language it is written in.
var languages = map[string]api.Language{
	".json": api.Rules, ".yaml": api.Rules, ".yml": api.Rules,
	".rego": api.Rego,
	".cue":  api.CUE,
}

// ReadPolicy reads the policy at path, a file, a directory or a bundle; its language is inferred
// from its content. A relative path is resolved in dir, and the policy keeps the name it was given.
func ReadPolicy(dir, path string) (policy.Source, error) {
	return ReadPolicyAs(dir, path, "")
}

// ReadPolicyAs is like ReadPolicy with an explicit language. Other files in a directory are
// ignored.
func ReadPolicyAs(dir, path string, lang api.Language) (policy.Source, error) {
	if path == "" {
		return policy.Source{}, problem.New(api.Invalid, "a policy has an empty path").
			WithHint("pass a policy file or directory; check for an empty shell variable")
	}
	full := resolvePath(dir, path)
	info, err := os.Stat(full)
	if err != nil {
		return policy.Source{}, readError(path, err)
	}
	src, home := policy.Source{Path: filepath.ToSlash(path), Language: lang}, full
	switch {
	case info.IsDir():
		src, err = readDirPolicy(src, full)
	case IsBundle(path):
		return readBundlePolicy(dir, src)
	default:
		src, err = readFilePolicy(src, full)
		home = filepath.Dir(full)
	}
	if err == nil {
		err = outsideSpecification(src, home)
	}
	return src, err
}

// IsBundle reports whether a file of this name is read as a bundle.
func IsBundle(path string) bool {
	name := strings.ToLower(path)
	return slices.ContainsFunc(bundleExtensions(), func(ext string) bool { return strings.HasSuffix(name, ext) })
}

func bundleExtensions() []string { return []string{".tar.gz", ".tgz"} }

// ReadBundle reads a bundle's bytes, up to the size limit.
func ReadBundle(dir, path string) ([]byte, error) {
	if path == "" {
		return nil, problem.New(api.Invalid, "a bundle has an empty path")
	}
	data, err := readAtMost(resolvePath(dir, path), bundle.MaxBytes)
	if err != nil {
		return nil, readError(path, err)
	}
	return data, nil
}

func readBundlePolicy(dir string, src policy.Source) (policy.Source, error) {
	data, err := ReadBundle(dir, src.Path)
	if err != nil {
		return policy.Source{}, err
	}
	opened, _, err := bundle.Open(data)
	if err != nil {
		return policy.Source{}, problem.New(problem.Code(err), "policy %s: %w", src.Path, err).WithHint("%s", problem.Hint(err))
	}
	if src.Language != "" && src.Language != opened.Language {
		return policy.Source{}, problem.New(api.Invalid, "policy %s is a bundle of %s, not of %s", src.Path, opened.Language, src.Language).
			WithHint("name it with --policy or --%s", opened.Language)
	}
	opened.Path = src.Path
	return opened, nil
}

func readFilePolicy(src policy.Source, full string) (policy.Source, error) {
	lang := languages[strings.ToLower(filepath.Ext(full))]
	if src.Language == "" {
		src.Language = lang
	}
	if src.Language == "" {
		return policy.Source{}, problem.New(api.Invalid, "policy %s: unknown file extension", src.Path).
			WithHint("policies end in .json, .yaml or .yml (rules), .rego, .cue, or .tar.gz (a bundle)")
	}
	if lang != src.Language {
		return policy.Source{}, problem.New(api.Invalid, "policy %s does not have a %s file extension", src.Path, src.Language).
			WithHint("policies end in .json, .yaml or .yml (rules), .rego, .cue, or .tar.gz (a bundle)")
	}
	data, err := readAtMost(full, maxPolicyBytes)
	if err != nil {
		return policy.Source{}, readError(src.Path, err)
	}
	src.Files = []policy.File{{Name: filepath.Base(full), Data: data}}
	return src, nil
}

// readDirPolicy reads every file of the policy's language below root. Without a language, files of two
// languages are refused rather than one of them silently left out.
func readDirPolicy(src policy.Source, root string) (policy.Source, error) {
	names, err := regularFiles(root)
	if err != nil {
		return policy.Source{}, readError(src.Path, err)
	}
	if src.Language == "" {
		if src.Language, err = languageOf(src.Path, withoutRegoData(root, names)); err != nil {
			return policy.Source{}, err
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		return languages[strings.ToLower(filepath.Ext(name))] != src.Language
	})
	if len(names) == 0 {
		return policy.Source{}, problem.New(api.NotFound, "policy %s contains no %s file", src.Path, src.Language).
			WithHint("check the path; the directory must contain at least one policy file")
	}
	src.Files, err = readFiles(src.Path, root, names)
	return src, err
}

func languageOf(path string, names []string) (api.Language, error) {
	var found []string
	for _, name := range names {
		if lang := languages[strings.ToLower(filepath.Ext(name))]; lang != "" && !slices.Contains(found, string(lang)) {
			found = append(found, string(lang))
		}
	}
	switch len(found) {
	case 1:
		return api.Language(found[0]), nil
	case 0:
		return "", problem.New(api.NotFound, "policy %s contains no policy", path).
			WithHint("policies end in .json, .yaml or .yml (rules), .rego, .cue, or .tar.gz (a bundle)")
	}
	return "", problem.New(api.Invalid, "policy %s contains policies in several languages (%s)", path, strings.Join(found, ", ")).
		WithHint("pass the files separately, or select a language with --rules, --rego or --cue")
}

// ReadData reads documents for Rego policies: one file, or every JSON and YAML
// file below a directory.
func ReadData(dir, path string) ([]policy.File, error) {
	if path == "" {
		return nil, problem.New(api.Invalid, "the data path is empty").
			WithHint("pass a JSON or YAML file or a directory; check for an empty shell variable")
	}
	full := resolvePath(dir, path)
	info, err := os.Stat(full)
	if err != nil {
		return nil, readError(path, err)
	}
	if !info.IsDir() {
		return readFiles(path, filepath.Dir(full), []string{filepath.Base(full)})
	}
	names, err := regularFiles(full)
	if err != nil {
		return nil, readError(path, err)
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		return languages[strings.ToLower(filepath.Ext(name))] != api.Rules
	})
	if len(names) == 0 {
		return nil, problem.New(api.NotFound, "%s contains no JSON or YAML file", path).WithHint("check the path of --data")
	}
	return readFiles(path, full, names)
}

// ReadFile reads a non-policy file, such as an exceptions file, without parsing it. A relative path
// is resolved in dir.
func ReadFile(dir, path string) ([]byte, error) {
	if path == "" {
		return nil, problem.New(api.Invalid, "a path is empty").WithHint("check for an empty shell variable")
	}
	data, err := readAtMost(resolvePath(dir, path), maxPolicyBytes)
	if err != nil {
		return nil, readError(path, err)
	}
	return data, nil
}

// regularFiles lists the files below root by slash-separated relative name, sorted, hidden ones
// included and links followed: a silently skipped policy file would enforce nothing
// (docs/concepts/policy.md#selecting-policies). Git's own directory is skipped.
func regularFiles(root string) ([]string, error) {
	w := walk{visiting: map[string]bool{}}
	err := w.visitDir(root, "")
	slices.Sort(w.names)
	return w.names, err
}

type walk struct {
	names []string
	// The number of directories visited. It is limited because links that fan out can double the walk at each level,
	// even if it finds no file.
	dirs     int
	visiting map[string]bool // resolved directories that the walk is in, so that a link cannot lead in a circle
}

func (w *walk) visitDir(root, rel string) error {
	full := filepath.Join(root, filepath.FromSlash(rel))
	real, err := filepath.EvalSymlinks(full)
	if err != nil {
		return err
	}
	if w.visiting[real] {
		return nil
	}
	w.dirs++
	if w.dirs > maxPolicyFiles*10 {
		return problem.New(api.TooLarge, "it contains too many directories")
	}
	w.visiting[real] = true
	defer delete(w.visiting, real)
	entries, err := os.ReadDir(real)
	if err != nil {
		return err
	}
	if len(entries) == 0 && git.IsSubmodule(context.Background(), real) {
		return fmt.Errorf("the submodule %s is not checked out; run git submodule update --init --recursive", filepath.Base(real))
	}
	// A Kubernetes volume keeps its files in "..TIMESTAMP" and links to them through
	// "..data". Reading those too would load every file three times.
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == "..data" && e.Type()&fs.ModeSymlink != 0 }) {
		entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return strings.HasPrefix(e.Name(), "..") })
	}
	for _, e := range entries {
		name := filepath.ToSlash(filepath.Join(rel, e.Name()))
		info, err := os.Stat(filepath.Join(real, e.Name()))
		switch {
		case errors.Is(err, fs.ErrNotExist) && e.Type()&fs.ModeSymlink != 0:
			// A broken link is an error whatever its name, because it may have pointed to a directory of policies.
			return fmt.Errorf("%s is a broken symbolic link", name)
		case err != nil:
			return err
		case info.IsDir() && e.Name() != ".git":
			if err := w.visitDir(root, name); err != nil {
				return err
			}
		case !info.IsDir():
			w.names = append(w.names, name)
		}
		if len(w.names) > maxPolicyFiles*10 {
			return problem.New(api.TooLarge, "it contains too many files")
		}
	}
	return nil
}

func readFiles(path, root string, names []string) ([]policy.File, error) {
	if len(names) > maxPolicyFiles {
		return nil, problem.New(api.TooLarge, "%s contains %d files; the limit is %d", path, len(names), maxPolicyFiles)
	}
	files := make([]policy.File, 0, len(names))
	total := 0
	for _, name := range names {
		data, err := readAtMost(filepath.Join(root, filepath.FromSlash(name)), maxPolicyBytes-total)
		if errors.Is(err, errLarge) {
			return nil, problem.New(api.TooLarge, "%s contains more than %d MiB of policy", path, maxPolicyBytes>>20)
		}
		if err != nil {
			return nil, readError(filepath.Join(path, name), err)
		}
		total += len(data)
		files = append(files, policy.File{Name: name, Data: data})
	}
	return files, nil
}

var (
	errLarge     = errors.New("it is too large")
	errIrregular = errors.New("it is not a regular file")
)

// readAtMost reads a file of limited size. It never opens a pipe or device, which might never end,
// and does not block if the file becomes one. Without the limit, a large file could kill the
// process with an undefined exit code.
func readAtMost(path string, most int) ([]byte, error) {
	if info, err := os.Stat(path); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() {
		return nil, errIrregular
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errIrregular
	case info.Size() > int64(most):
		return nil, errLarge
	}
	data := bytes.NewBuffer(make([]byte, 0, info.Size()+bytes.MinRead))
	if _, err := data.ReadFrom(io.LimitReader(f, int64(most)+1)); err != nil {
		return nil, err
	}
	if data.Len() > most { // the file has grown since its size was checked
		return nil, errLarge
	}
	return data.Bytes(), nil
}

func resolvePath(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// readError names the file as the user did; the system's error repeats a path
// of its own.
func readError(path string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return problem.New(api.NotFound, "%s does not exist", path).
			WithHint("check the path; relative paths start in the current directory, or in the one that -C names")
	}
	if errors.Is(err, errLarge) {
		return problem.New(api.TooLarge, "%s is larger than %d MiB", path, maxPolicyBytes>>20)
	}
	var pe *fs.PathError
	if errors.As(err, &pe) {
		err = pe.Err
	}
	return problem.New(api.Invalid, "%s cannot be read: %w", path, err)
}
