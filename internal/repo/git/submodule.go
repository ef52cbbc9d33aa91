package git

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// addSubmodules adds the submodules of one repository in the snapshot. A submodule that cannot be fetched does not stop
// the others.
func (s *Snapshot) addSubmodules(ctx context.Context, p *part) error {
	var dirs []string
	for name, e := range p.files {
		if e.mode == modeSubmodule {
			dirs = append(dirs, name)
		}
	}
	if len(dirs) == 0 {
		return nil
	}
	config, err := p.readConfig(ctx, ".gitmodules")
	if err != nil {
		return err
	}
	sections := map[string]string{} // the names of the .gitmodules sections, by submodule path
	for _, key := range slices.Sorted(maps.Keys(config)) {
		if section, ok := strings.CutSuffix(key, ".path"); ok && strings.HasPrefix(section, "submodule.") {
			sections[path.Clean(config[key])] = section
		}
	}
	slices.Sort(dirs)
	for _, dir := range dirs {
		section, declared := sections[dir]
		if s.skipSubmodules || !declared || config[section+".update"] == "none" {
			s.skipEntry(p, dir)
			continue
		}
		child := &part{dir: path.Join(p.dir, dir), commit: p.files[dir].object, depth: p.depth + 1}
		s.submodules++
		if s.submodules > submodulesMax || child.depth > depthMax {
			return problem.New(api.TooLarge, "submodule %q: a commit may have %d submodules, nested %d deep", child.dir, submodulesMax, depthMax).
				WithHint("set update = none in .gitmodules for those that no stack needs")
		}
		if err := s.addSubmodule(ctx, child, p.url, config[section+".url"]); err != nil {
			s.Missing = append(s.Missing, withContext(err, fmt.Sprintf("submodule %q", child.dir)))
		}
	}
	return nil
}

// addSubmodule checks the URL every time, so that a cached repository is no way around the allow list.
func (s *Snapshot) addSubmodule(ctx context.Context, p *part, parent, reference string) (err error) {
	if p.url, err = s.remotes.Resolve(parent, reference); err != nil {
		return err
	}
	if p.store, err = openStore(ctx, s.mirror.cacheDir("modules", p.url)); err != nil {
		return err
	}
	// The ref refs/fetched/COMMIT exists only after a complete fetch of the commit.
	if !p.store.hasCommit(ctx, "refs/fetched/"+p.commit) {
		if err := s.remotes.Fetch(ctx, p.url, func(address string) error { return p.fetchCommit(ctx, address) }); err != nil {
			return err
		}
	}
	return s.addCommit(ctx, p)
}

// fetchCommit gets a submodule's commit without its history. Not every server lets a client ask
// for a commit by ID, so it falls back on all branches and tags, as Git does.
func (p *part) fetchCommit(ctx context.Context, address string) error {
	fetch := []string{"fetch", "--quiet", "--no-tags", "--no-recurse-submodules"}
	if _, err := p.store.runGit(ctx, append(fetch, "--depth=1", "--", address, p.commit)...); err != nil {
		if p.store.isShallow(ctx) {
			fetch = append(fetch, "--unshallow")
		}
		if _, err := p.store.runGit(ctx, append(fetch, "--prune", "--", address, "+refs/heads/*:refs/heads/*", "+refs/tags/*:refs/tags/*")...); err != nil {
			return problem.New(api.Unavailable, "cannot fetch %s: %s", p.url, strings.ReplaceAll(err.Error(), address, p.url))
		}
	}
	if !p.store.hasCommit(ctx, p.commit) {
		return problem.New(api.NotFound, "commit %s is not in %s", shortCommit(p.commit), p.url).WithHint("push the submodule's commit")
	}
	_, err := p.store.runGit(ctx, "update-ref", "refs/fetched/"+p.commit, p.commit)
	return err
}
