package git

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// A Mirror is a server's copy of a repository with untrusted commits. It ignores the machine's Git configuration. The
// caller must not change it concurrently.
type Mirror struct {
	dir        string
	bare       Checkout            // the bare repository; its work trees ignore the .gitattributes conversions of the commits
	own        store               // a second repository that shares the Git objects of the bare one
	submodules map[string][]string // the directories that were populated, by work tree
	pruned     time.Time
}

func isolatedEnv() []string {
	return []string{"GIT_CONFIG_GLOBAL=" + os.DevNull, "GIT_CONFIG_NOSYSTEM=1", "GIT_ATTR_NOSYSTEM=1", "GIT_ALLOW_PROTOCOL=http:file", "GIT_ASKPASS=",
		"no_proxy=*", "NO_PROXY=*", "GIT_CONFIG_COUNT=0",
		"GIT_CONFIG_PARAMETERS='http.followRedirects=false' 'gc.autoDetach=false' 'maintenance.autoDetach=false' 'core.logAllRefUpdates=false' " +
			"'core.attributesFile=" + os.DevNull + "'"}
}

// OpenMirror creates a mirror in dir, or takes over that of an earlier process.
func OpenMirror(ctx context.Context, dir string) (*Mirror, error) {
	dir, err := filepath.Abs(dir)
	data := filepath.Join(dir, "git")
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Join(data, "info"), 0o700); err != nil {
		return nil, err
	}
	// Remove the lock files and incomplete work trees that a killed process can leave behind.
	if err := removeMatches(dir, "git/*.lock", "git/refs/fetched/*.lock", "git/worktrees", "trees"); err != nil {
		return nil, err
	}
	m := &Mirror{dir: dir, bare: Checkout{dir: dir, env: append(isolatedEnv(), "GIT_DIR="+data)}, submodules: map[string][]string{}}
	if _, err := m.bare.runGit(ctx, "init", "--bare", "--quiet", "--template="); err != nil {
		return nil, err
	}
	m.own, err = openStore(ctx, filepath.Join(dir, "export"), "GIT_OBJECT_DIRECTORY="+filepath.Join(data, "objects"))
	const attributes = "* -text -filter -ident !eol !working-tree-encoding\n"
	if err != nil {
		return m, err
	}
	return m, os.WriteFile(filepath.Join(data, "info", "attributes"), []byte(attributes), 0o600)
}

// Fetch gets full refs with one fetch, and returns their commits.
func (m *Mirror) Fetch(ctx context.Context, url string, refs ...string) ([]string, error) {
	fetch, parse := []string{"fetch", "--quiet", "--no-tags", "--no-recurse-submodules", "--", url}, []string{"rev-parse"}
	for _, ref := range refs {
		local := fmt.Sprintf("refs/fetched/%x", sha256.Sum256([]byte(ref)))
		fetch, parse = append(fetch, "+"+ref+":"+local), append(parse, local)
	}
	if _, err := m.bare.runGit(ctx, fetch...); err != nil {
		return nil, err
	}
	out, err := m.bare.runGit(ctx, parse...)
	return strings.Fields(out), err
}

// Branches returns the commits of a remote's branches below a directory, by full ref.
func (m *Mirror) Branches(ctx context.Context, url, dir string) (map[string]string, error) {
	out, err := m.bare.runGit(ctx, "ls-remote", "--heads", "--", url, "refs/heads/"+dir+"/*")
	commits := map[string]string{}
	for line := range strings.Lines(out) {
		commit, ref, _ := strings.Cut(strings.TrimSpace(line), "\t")
		commits[ref] = commit
	}
	return commits, err
}

// Parent returns the first parent of a commit.
func (m *Mirror) Parent(ctx context.Context, commit string) (string, error) {
	return m.bare.gitLine(ctx, "rev-parse", "--verify", "--end-of-options", commit+"^")
}

// Checkout puts a snapshot into the named work tree, for scanning. Links that leave it
// become loops.
func (m *Mirror) Checkout(ctx context.Context, name string, s *Snapshot) (*Checkout, error) {
	c := MirrorCheckout(filepath.Join(m.dir, "trees", name))
	if err := m.checkoutSnapshot(ctx, c, s); err != nil {
		return nil, errors.Join(err, os.RemoveAll(c.dir))
	}
	return c, nil
}

func (m *Mirror) checkoutSnapshot(ctx context.Context, c *Checkout, s *Snapshot) error {
	commit := s.parts[0].commit
	_, absent := os.Stat(c.dir)
	if absent != nil {
		delete(m.submodules, c.dir)
		if _, err := m.bare.runGit(ctx, "worktree", "add", "--quiet", "--force", "--force", "--detach", c.dir, commit); err != nil {
			return err
		}
	}
	root, err := os.OpenRoot(c.dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, dir := range m.submodules[c.dir] { // remove the submodule directories, because Git leaves their files behind
		if err := root.RemoveAll(dir); err != nil {
			return err
		}
	}
	delete(m.submodules, c.dir)
	for _, p := range s.parts[1:] {
		m.submodules[c.dir] = append(m.submodules[c.dir], p.dir)
	}
	if absent == nil {
		if _, err := c.runGit(ctx, "checkout", "--quiet", "--force", "--detach", commit); err != nil {
			return err
		}
	}
	if err := s.populateWorkTree(ctx, root); err != nil {
		return err
	}
	return s.breakEscapingLinks(root)
}

// MirrorCheckout returns the work tree of a [Mirror] in dir.
func MirrorCheckout(dir string) *Checkout {
	return &Checkout{dir: dir, env: isolatedEnv(), mirrored: true}
}

// Dir returns the checkout's directory.
func (c *Checkout) Dir() string { return c.dir }
