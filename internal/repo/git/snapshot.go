package git

import (
	"bytes"
	"context"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Limits of a [Snapshot], with its submodules and LFS files.
const (
	treeEntriesMax = 200_000
	treeBytesMax   = 1 << 30
	archiveMax     = 100_000_000
	submodulesMax  = 100
	depthMax       = 8
	configFileMax  = 1 << 20 // .gitmodules and .lfsconfig
)

// Modes of tree entries.
const (
	modeLink      = "120000"
	modeSubmodule = "160000"
)

// Remotes gives access to the repositories and LFS servers that a commit refers to.
type Remotes interface {
	// Resolve returns the HTTP URL for a reference in the repository at parent. It fails
	// unless that URL may be read.
	Resolve(parent, reference string) (string, error)
	// Fetch calls fetch with an address at which Git can read the repository.
	Fetch(ctx context.Context, url string, fetch func(address string) error) error
	// Download calls save, possibly concurrently, with the content of each LFS object.
	// sizes are by object ID.
	Download(ctx context.Context, endpoint string, sizes map[string]int64, save func(id string, content io.Reader) error) error
}

// A Snapshot is the files that git clone --recurse-submodules and Git LFS produce for a
// commit (docs/reference/checkout.md).
type Snapshot struct {
	// Missing explains each submodule or set of LFS files that could not be fetched.
	Missing []error
	// Skipped are the submodules and LFS files that the commit tells a clone not to fetch.
	Skipped []string

	mirror         *Mirror
	remotes        Remotes
	parts          []*part // each before its submodules
	entries, bytes int64
	submodules     int
	skipSubmodules bool
}

// A part is the commit of one repository in a snapshot.
type part struct {
	store       store
	url, commit string
	dir         string // in the snapshot; "" for the superproject
	depth       int
	files       map[string]treeEntry
	lfs         map[string]string // the cached content of LFS files, by name
	skipped     map[string]bool
}

type treeEntry struct {
	mode, object string
	size         int64
}

// Snapshot fetches the submodules and LFS files of a commit of the repository at url.
func (m *Mirror) Snapshot(ctx context.Context, url, commit string, remotes Remotes) (*Snapshot, error) {
	return m.fillSnapshot(ctx, &Snapshot{mirror: m, remotes: remotes}, url, commit)
}

// SnapshotWithoutSubmodules is like [Mirror.Snapshot], but skips every submodule.
func (m *Mirror) SnapshotWithoutSubmodules(ctx context.Context, url, commit string, remotes Remotes) (*Snapshot, error) {
	return m.fillSnapshot(ctx, &Snapshot{mirror: m, remotes: remotes, skipSubmodules: true}, url, commit)
}

func (m *Mirror) fillSnapshot(ctx context.Context, s *Snapshot, url, commit string) (*Snapshot, error) {
	if err := s.addCommit(ctx, &part{store: m.own, url: url, commit: commit}); err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return s, m.pruneCaches()
}

// addCommit adds a commit that is in its store, and everything that the commit refers to.
func (s *Snapshot) addCommit(ctx context.Context, p *part) error {
	if err := s.listTree(ctx, p); err != nil {
		return err
	}
	s.parts = append(s.parts, p)
	if err := s.addLFS(ctx, p); err != nil {
		s.Missing = append(s.Missing, err)
	}
	if err := s.addSubmodules(ctx, p); err != nil {
		s.Missing = append(s.Missing, err)
	}
	return nil
}

// listTree reads the file list of one repository's commit, and enforces the snapshot's limits before anything is
// written.
func (s *Snapshot) listTree(ctx context.Context, p *part) error {
	var out []byte
	err := p.store.streamCommand(ctx, p.commit, []string{"ls-tree", "-r", "-t", "-z", "-l"}, func(r io.Reader) (err error) {
		const limit = treeEntriesMax * 250
		if out, err = io.ReadAll(io.LimitReader(r, limit+1)); len(out) > limit {
			return commitTooLarge()
		}
		return err
	})
	if err != nil {
		return err
	}
	p.files, p.lfs, p.skipped = map[string]treeEntry{}, map[string]string{}, map[string]bool{}
	for line := range bytes.FieldsFuncSeq(out, func(r rune) bool { return r == 0 }) {
		head, name, _ := strings.Cut(string(line), "\t")
		words := strings.Fields(head)
		if len(words) != 4 {
			return problem.New(api.Internal, "unexpected git ls-tree output: %q", line)
		}
		if _, repeated := p.files[name]; repeated || !safePath(name) {
			return problem.New(api.Invalid, "commit %s has the invalid or repeated path %.200q", shortCommit(p.commit), name).WithHint("check the repository with git fsck")
		}
		size, _ := strconv.ParseInt(words[3], 10, 64) // "-" for a directory
		p.files[name] = treeEntry{mode: words[0], object: words[2], size: size}
		if err := s.countEntries(1, size); err != nil {
			return err
		}
	}
	return nil
}

func safePath(name string) bool {
	return !slices.ContainsFunc(strings.Split(name, "/"), func(element string) bool {
		return element == "" || element == "." || element == ".." || strings.EqualFold(element, ".git")
	})
}

func (s *Snapshot) countEntries(entries, size int64) error {
	s.entries += entries
	s.bytes += min(size, treeBytesMax+1)
	if s.entries > treeEntriesMax || s.bytes > treeBytesMax {
		return commitTooLarge()
	}
	return nil
}

func commitTooLarge() error {
	return problem.New(api.TooLarge, "the commit, with its submodules and LFS files, exceeds 200,000 files, 1 GiB, or 100 MB compressed").
		WithHint("move large files out of the repository, or skip them; see docs/reference/checkout.md#skipping-submodules-and-lfs-files")
}

func (s *Snapshot) skipEntry(p *part, name string) {
	p.skipped[name] = true
	s.Skipped = append(s.Skipped, path.Join(p.dir, name))
}

// readConfig returns the settings in one of the commit's files in Git's configuration format.
func (p *part) readConfig(ctx context.Context, name string) (map[string]string, error) {
	file, exists := p.files[name]
	if !exists {
		return nil, nil
	}
	if file.size > configFileMax {
		return nil, problem.New(api.TooLarge, "%q is larger than 1 MiB", path.Join(p.dir, name))
	}
	out, err := p.store.runGit(ctx, "config", "--no-includes", "--null", "--list", "--blob", file.object)
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot parse %q: %w", path.Join(p.dir, name), err)
	}
	values := map[string]string{}
	for _, setting := range splitNUL(out) {
		key, value, _ := strings.Cut(setting, "\n")
		values[key] = value
	}
	return values, nil
}

func splitNUL(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == 0 })
}

// withContext prefixes an error's message, and keeps its code and hint.
func withContext(err error, prefix string) error {
	return problem.New(problem.Code(err), "%s: %w", prefix, err).WithHint("%s", problem.Hint(err))
}
