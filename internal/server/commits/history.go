package commits

import (
	"cmp"
	"context"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func (rd *reader) Fetch(ctx context.Context, refs ...string) (origin Origin, commits []string, err error) {
	err = rd.withRemote(ctx, func(m *mirror, address string, o Origin) (err error) {
		origin = o
		commits, err = m.Fetch(ctx, address, append(refs, "refs/heads/"+o.DefaultBranch)...)
		return err
	})
	return origin, commits, err
}

func (rd *reader) FetchRef(ctx context.Context, ref string) (commit string, err error) {
	err = rd.withRemote(ctx, func(m *mirror, address string, _ Origin) error {
		objects, err := m.Fetch(ctx, address, ref)
		if err == nil {
			commit, err = m.Peel(ctx, objects[0])
		}
		return err
	})
	return commit, err
}

func (rd *reader) ListRefs(ctx context.Context) (defaultBranch string, refs git.Refs, err error) {
	err = rd.withRemote(ctx, func(m *mirror, address string, o Origin) (err error) {
		defaultBranch = o.DefaultBranch
		refs, err = m.ListRefs(ctx, address)
		return err
	})
	return defaultBranch, refs, err
}

func (rd *reader) Tips(ctx context.Context, branches []string) (tips map[string]string, err error) {
	err = rd.withRemote(ctx, func(m *mirror, address string, _ Origin) (err error) {
		tips, err = m.Tips(ctx, address, branches)
		return err
	})
	return tips, err
}

func (rd *reader) MergeGroups(ctx context.Context) (groups map[string]string, err error) {
	err = rd.withRemote(ctx, func(m *mirror, address string, o Origin) (err error) {
		groups, err = m.Branches(ctx, address, "gh-readonly-queue/"+o.DefaultBranch)
		return err
	})
	return groups, err
}

func fromMirror[T any](ctx context.Context, rd *reader, read func(*mirror) (T, error)) (result T, err error) {
	err = rd.withMirror(ctx, func(m *mirror) (err error) {
		result, err = read(m)
		return err
	})
	return result, err
}

func (rd *reader) Parent(ctx context.Context, commit string) (string, error) {
	return fromMirror(ctx, rd, func(m *mirror) (string, error) { return m.Parent(ctx, commit) })
}

func (rd *reader) MergeBase(ctx context.Context, a, b string) (string, error) {
	return fromMirror(ctx, rd, func(m *mirror) (string, error) { return m.MergeBase(ctx, a, b) })
}

func (rd *reader) Merge(ctx context.Context, base, head string) (git.Merge, error) {
	return fromMirror(ctx, rd, func(m *mirror) (git.Merge, error) { return m.Merge(ctx, base, head) })
}

func (rd *reader) StillHas(ctx context.Context, tip, parent, commit string) (bool, error) {
	return fromMirror(ctx, rd, func(m *mirror) (bool, error) { return m.StillHas(ctx, tip, parent, commit) })
}

func (rd *reader) SameFiles(ctx context.Context, a, b string) (bool, error) {
	return fromMirror(ctx, rd, func(m *mirror) (bool, error) { return m.SameFiles(ctx, a, b) })
}

func (rd *reader) AlignCode(ctx context.Context, base, earlier, current string) (string, error) {
	return fromMirror(ctx, rd, func(m *mirror) (string, error) { return m.AlignCode(ctx, base, earlier, current) })
}

func (rd *reader) Graft(ctx context.Context, commit, parent string) (string, error) {
	return fromMirror(ctx, rd, func(m *mirror) (string, error) { return m.Graft(ctx, commit, parent) })
}

func (rd *reader) ChangedPaths(ctx context.Context, from, to string) ([]string, error) {
	return fromMirror(ctx, rd, func(m *mirror) ([]string, error) { return m.ChangedPaths(ctx, from, to) })
}

func (rd *reader) ReadEdits(ctx context.Context, from, to string, wanted func(name string) bool, limit int) ([]git.ChangedFile, error) {
	return fromMirror(ctx, rd, func(m *mirror) ([]git.ChangedFile, error) { return m.ReadEdits(ctx, from, to, wanted, limit) })
}

func (rd *reader) CommitsSince(ctx context.Context, from, to string, limit int) ([]string, error) {
	return fromMirror(ctx, rd, func(m *mirror) ([]string, error) { return m.CommitsSince(ctx, from, to, limit) })
}

func (rd *reader) Summarise(ctx context.Context, commit string) (hosted.CommitSummary, error) {
	return fromMirror(ctx, rd, func(m *mirror) (hosted.CommitSummary, error) {
		subject, author, err := m.Summarise(ctx, commit)
		return hosted.CommitSummary{Subject: subject, Author: author}, err
	})
}

func (rd *reader) Archive(ctx context.Context, commit string, skipSubmodules bool) ([]byte, error) {
	return fromMirror(ctx, rd, func(m *mirror) ([]byte, error) {
		take := m.Snapshot
		if skipSubmodules {
			take = m.SnapshotWithoutSubmodules
		}
		snapshot, missing, err := rd.snapshotWith(ctx, take, commit)
		if err := cmp.Or(err, missing); err != nil {
			return nil, err
		}
		return snapshot.Archive(ctx)
	})
}
