package git

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/atomicfile"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	pointerMax  = 1024 // every LFS pointer file is smaller than this many bytes
	lfsPathspec = ":(attr:filter=lfs)"
)

// A pointer is the stub that Git stores in place of an LFS file.
type pointer struct {
	id   string
	size int64
}

// isPointer reports whether a file starts like a pointer, with any of the format's names.
func isPointer(text string) bool {
	first, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	version, ok := strings.CutPrefix(strings.TrimSpace(first), "version ")
	return ok && slices.Contains([]string{"https://git-lfs.github.com/spec/v1", "https://hawser.github.com/spec/v1", "http://git-media.io/v/2"}, version)
}

// parsePointer rejects pointers with extensions, whose content needs another program.
func parsePointer(text string) (p pointer, ok bool) {
	words := strings.Fields(text)
	if len(words) != 6 || words[2] != "oid" || words[4] != "size" {
		return p, false
	}
	id, ok := strings.CutPrefix(words[3], "sha256:")
	size, err := strconv.ParseInt(words[5], 10, 64)
	return pointer{id, size}, ok && len(id) == 64 && strings.Trim(id, "0123456789abcdef") == "" && err == nil && size >= 0
}

// addLFS puts the content of one repository's LFS files into the cache.
func (s *Snapshot) addLFS(ctx context.Context, p *part) error {
	pointers, err := p.lfsPointers(ctx)
	if err != nil || len(pointers) == 0 {
		return err
	}
	config, err := p.readConfig(ctx, ".lfsconfig")
	if err != nil {
		return err
	}
	if err := s.skipExcluded(ctx, p, config, pointers); err != nil || len(pointers) == 0 {
		return err
	}
	names := slices.Sorted(maps.Keys(pointers))
	endpoint, err := s.lfsEndpoint(p, config)
	if err != nil {
		return withContext(err, fmt.Sprintf("the LFS server in %q", path.Join(p.dir, ".lfsconfig")))
	}
	cache, wanted := s.mirror.cacheDir("lfs", endpoint), map[string]int64{}
	for _, object := range pointers {
		if err := s.countEntries(0, object.size); err != nil {
			return err
		}
		file := filepath.Join(cache, object.id)
		if info, err := os.Stat(file); err != nil || info.Size() != object.size || touchFile(file) != nil {
			wanted[object.id] = object.size
		}
	}
	if len(wanted) > 0 {
		err = s.remotes.Download(ctx, endpoint, wanted, func(id string, content io.Reader) error {
			return saveObject(cache, pointer{id, wanted[id]}, content)
		})
	}
	for _, name := range names {
		file := filepath.Join(cache, pointers[name].id)
		if info, absent := os.Stat(file); absent != nil || info.Size() != pointers[name].size {
			err = cmp.Or(err, error(problem.New(api.Invalid, "its pointer has the wrong size")))
			return withContext(err, fmt.Sprintf("LFS file %q", path.Join(p.dir, name)))
		}
		p.lfs[name] = file
	}
	return nil
}

// lfsEndpoint follows Git LFS's server discovery.
func (s *Snapshot) lfsEndpoint(p *part, config map[string]string) (string, error) {
	const suffix = "/info/lfs"
	configured := cmp.Or(config["lfs.url"], config["remote.origin.lfsurl"])
	if configured == "" {
		return strings.TrimSuffix(p.url, ".git") + ".git" + suffix, nil
	}
	repository, standard := strings.CutSuffix(strings.TrimRight(configured, "/"), suffix)
	url, err := s.remotes.Resolve(p.url, repository)
	if standard || !strings.HasPrefix(configured, "http") {
		url += suffix
	}
	return url, err
}

// indexCheckout returns a checkout with an empty work tree, whose Git index holds the commit of p.
func (p *part) indexCheckout() *Checkout {
	dir := filepath.Join(p.store.dir, "empty")
	return &Checkout{dir: dir, env: append(slices.Clone(p.store.env), "GIT_WORK_TREE="+dir)}
}

// lfsPointers returns the files that Git LFS would replace, by name.
func (p *part) lfsPointers(ctx context.Context) (map[string]pointer, error) {
	if !hasAttributes(maps.Keys(p.files)) {
		return nil, nil
	}
	index := p.indexCheckout()
	if err := os.MkdirAll(index.dir, 0o700); err != nil {
		return nil, err
	}
	if _, err := index.runGit(ctx, "read-tree", p.commit); err != nil {
		return nil, err
	}
	names, err := index.lfsFiles(ctx)
	names = slices.DeleteFunc(names, func(name string) bool {
		e := p.files[name]
		return !strings.HasPrefix(e.mode, "100") || e.size >= pointerMax
	})
	if err != nil || len(names) == 0 {
		return nil, err
	}
	texts, err := p.readFiles(ctx, names)
	pointers := map[string]pointer{}
	for i, text := range texts {
		if !isPointer(text) { // the file's real content was committed, without Git LFS
			continue
		}
		object, ok := parsePointer(text)
		if !ok {
			return nil, problem.New(api.Invalid, "LFS file %q has an invalid pointer, or uses an LFS extension", path.Join(p.dir, names[i])).
				WithHint("add the file again without extensions")
		}
		pointers[names[i]] = object
	}
	return pointers, err
}

// readFiles returns the stored content of small files.
func (p *part) readFiles(ctx context.Context, names []string) ([]string, error) {
	var objects strings.Builder
	for _, name := range names {
		fmt.Fprintln(&objects, p.files[name].object)
	}
	out, err := p.store.gitWithInput(ctx, strings.NewReader(objects.String()), "cat-file", "--batch")
	if err != nil {
		return nil, err
	}
	var texts []string
	for _, name := range names {
		header, rest, _ := strings.Cut(out, "\n")
		size := p.files[name].size
		if !strings.HasSuffix(header, fmt.Sprint(" blob ", size)) || int64(len(rest)) <= size {
			return nil, problem.New(api.Unavailable, "git does not have the content of %q", name)
		}
		texts, out = append(texts, rest[:size]), rest[size+1:]
	}
	return texts, nil
}

// skipExcluded removes the pointers that lfs.fetchinclude and lfs.fetchexclude leave out.
func (s *Snapshot) skipExcluded(ctx context.Context, p *part, config map[string]string, pointers map[string]pointer) error {
	included, errInclude := p.matchingFiles(ctx, config["lfs.fetchinclude"])
	excluded, errExclude := p.matchingFiles(ctx, config["lfs.fetchexclude"])
	if err := cmp.Or(errInclude, errExclude); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(pointers)) {
		if excluded[name] || included != nil && !included[name] {
			delete(pointers, name)
			s.skipEntry(p, name)
		}
	}
	return nil
}

// matchingFiles returns the files that match comma-separated gitignore patterns, or nil if
// there is no pattern.
func (p *part) matchingFiles(ctx context.Context, patterns string) (map[string]bool, error) {
	var flags []string
	for pattern := range strings.SplitSeq(patterns, ",") {
		if pattern = strings.TrimSpace(pattern); pattern != "" {
			flags = append(flags, "--exclude="+pattern)
		}
	}
	if flags == nil {
		return nil, nil
	}
	names, err := p.indexCheckout().Files(ctx, append(flags, "--cached", "--ignored")...)
	matched := map[string]bool{}
	for _, name := range names {
		matched[name] = true
	}
	return matched, err
}

// saveObject adds an object to the cache if its content matches its pointer.
func saveObject(cache string, object pointer, content io.Reader) error {
	if err := os.MkdirAll(cache, 0o700); err != nil {
		return err
	}
	return atomicfile.WriteFunc(filepath.Join(cache, object.id), 0o600, func(w io.Writer) error {
		sum := sha256.New()
		size, err := io.Copy(io.MultiWriter(w, sum), io.LimitReader(content, object.size+1))
		if err != nil {
			return problem.New(api.Unavailable, "the download failed: %w", err)
		}
		if size != object.size || hex.EncodeToString(sum.Sum(nil)) != object.id {
			return problem.New(api.Invalid, "the content of object %s does not match its pointer", shortCommit(object.id)).WithHint("run: git lfs fsck; git lfs push --all origin")
		}
		return nil
	})
}
