package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/vcslink"
)

// ErrLinkChanged means that a user or another replica has changed a link since it was read.
var ErrLinkChanged = errors.New("the link has changed")

const sqlHintLinks = `
	UPDATE rollout_subjects SET hinted = true, due_at = least(due_at, now())
	WHERE repository = @repository AND name = 'links' AND EXISTS (SELECT FROM vcs_links WHERE repository = @repository)`

// QueueLinks makes a repository's links read its branches and tags again.
func (s *Store) QueueLinks(ctx context.Context, repository string) error {
	tag, err := s.pool.Exec(ctx, sqlHintLinks, pgx.NamedArgs{"repository": repository})
	if tag.RowsAffected() > 0 {
		s.Notify(ctx, SubjectsTopic)
	}
	return translateError(err)
}

const sqlWakeLinks = `
	UPDATE rollout_subjects SET due_at = least(due_at, CASE WHEN failures = 0 OR lease IS NOT NULL THEN now() END) WHERE repository = @repository AND name = 'links'`

// wakeLinks schedules a repository's links when the run of a push changes, so that the commit status is updated.
func (u *Update) wakeLinks(r *Run) {
	if r.Request.Source == run.FromPush && len(r.Events) > r.saved && r.NeedsAttempt() == "" {
		u.tx.queueStatement(sqlWakeLinks, pgx.NamedArgs{"repository": r.Request.Repository})
		u.notifyListeners(SubjectsTopic)
	}
}

const sqlReleaseToLinks = `
	DELETE FROM repository_stacks WHERE repository = @repository AND locked_by = 0
		AND (stack = ANY (@stacks) OR split_part(key, ':', 1) = ANY (@directories)) RETURNING key`

// ReleaseToLinks removes from a repository's own stacks the directories and stacks that VCS links now use. The plans of
// the removed stacks become stale.
func (s *Store) ReleaseToLinks(ctx context.Context, repository forge.Repository, stacks, directories []string) error {
	return s.inRepository(ctx, repository, func(u *Update) error {
		rows, err := u.tx.Query(ctx, sqlReleaseToLinks, pgx.NamedArgs{"repository": repository.ID, "stacks": stacks, "directories": directories})
		if err != nil {
			return err
		}
		keys, err := pgx.CollectRows(rows, pgx.RowTo[string])
		if len(keys) > 0 {
			u.tx.queueStatement(sqlWakeOverlapping, pgx.NamedArgs{"repository": repository.ID, "keys": keys})
			u.notifyListeners(SubjectsTopic)
			u.auditStacks("repository:release_stacks", repository, LinksSubject, keys)
		}
		return err
	})
}

const sqlSaveLinkProgress = `
	UPDATE vcs_links SET progress = @progress, revision = revision + 1 WHERE target = @target AND revision = @revision`

// advanceLink stores a VCS link's progress in the same transaction as the changes of add, so that each Git commit is
// handled exactly once.
func (s *Store) advanceLink(ctx context.Context, l *VCSLink, next vcslink.Progress, add func(*Update) error) error {
	changed := false
	err := s.inRepository(ctx, forge.Repository{Organisation: l.Organisation}, func(u *Update) error {
		tag, err := u.tx.Exec(ctx, sqlSaveLinkProgress, pgx.NamedArgs{"target": l.Target, "revision": l.Revision, "progress": linkJSON(next)})
		changed = tag.RowsAffected() == 0
		if err != nil || changed {
			return err
		}
		return add(u)
	})
	switch {
	case err != nil:
		return err
	case changed:
		return ErrLinkChanged
	}
	l.Progress, l.Revision = next, l.Revision+1
	return nil
}

// SaveLinkProgress stores next and updates l, or returns [ErrLinkChanged].
func (s *Store) SaveLinkProgress(ctx context.Context, l *VCSLink, next vcslink.Progress) error {
	return s.advanceLink(ctx, l, next, func(*Update) error { return nil })
}

const sqlIsPendingPush = `
	SELECT EXISTS (SELECT FROM vcs_links WHERE target = @target AND progress->'pending'->>'configuration' = @configuration)`

// checkPendingPush returns an error unless the configuration is that of the stack's pending push. This keeps a stalled
// replica from starting the run of an older push after the run of a newer push.
func (u *Update) checkPendingPush(ctx context.Context, stack, configuration string) error {
	var pending bool
	err := u.tx.QueryRow(ctx, sqlIsPendingPush, pgx.NamedArgs{"target": stack, "configuration": configuration}).Scan(&pending)
	if err == nil && !pending {
		return ErrLinkChanged
	}
	return err
}

func (u *Update) auditLinked(c call, l *VCSLink, next vcslink.Progress) {
	c.detail["repository"], c.detail["commit"] = l.Spec.Repository, next.Stored
	u.entries = append(u.entries, c.auditEntry(done))
}

// AddLinkedConfiguration is like [Store.SaveLinkProgress], but also makes an archive the current configuration of the
// link's stack. It completes next.Pending, if that is set.
func (s *Store) AddLinkedConfiguration(ctx context.Context, l *VCSLink, next vcslink.Progress, a Archive) error {
	c := Configuration{ID: newID(configurationID), Digest: a.Digest, Stack: Stack{ID: l.Target, Organisation: l.Organisation, Project: l.Project}}
	if next.Pending != nil {
		next.Pending = &vcslink.PendingRun{Configuration: c.ID, Ref: next.Pending.Ref}
	}
	return s.advanceLink(ctx, l, next, func(u *Update) error {
		who := Server()
		u.tx.queueStatement(sqlInsertConfiguration, pgx.NamedArgs{"id": c.ID, "organisation": l.Organisation, "stack": l.Target,
			"speculative": false, "provisional": false, "auto_queue_runs": false, "source": "tfe-api",
			"kind": string(who.Kind), "who": who.ID, "name": who.Name, "of": who.Organisation, "upload": secretDigest(rand.Text()), "at": u.at})
		u.tx.queueStatement(sqlKeepConfiguration, pgx.NamedArgs{"id": c.ID, "digest": a.Digest, "size": a.Size, "at": u.at})
		u.auditLinked(configurationCall(who, "configuration:upload", "", c), l, next)
		return nil
	})
}

// AddLinkedResource is like [Store.SaveLinkProgress], but also adds a version, with its archive, to a module or to a
// policy set of /api/v2.
func (s *Store) AddLinkedResource(ctx context.Context, l *VCSLink, next vcslink.Progress, version Resource, a Archive) error {
	version.Organisation = l.Organisation
	return s.advanceLink(ctx, l, next, func(u *Update) error {
		u.tx.queueStatement(sqlInsertResource, version.args(u.at))
		u.tx.queueStatement(sqlKeepUpload, pgx.NamedArgs{"id": version.ID, "digest": a.Digest, "size": a.Size, "at": u.at})
		u.auditLinked(resourceCall(Server(), "create", "", identity.Scope{Organisation: l.Organisation}, version), l, next)
		return nil
	})
}

// IsPublishedSet reports whether the link's target is a policy set of the native API.
func (l VCSLink) IsPublishedSet() bool { return kindOf(l.Target) == publishedSetID }

// AddLinkedPolicyVersion is like [Store.SaveLinkProgress], but also queues the build of a policy set's next version.
func (s *Store) AddLinkedPolicyVersion(ctx context.Context, l *VCSLink, next vcslink.Progress, digest string) error {
	id := newID("plv_")
	return s.advanceLink(ctx, l, next, func(u *Update) error {
		u.tx.queueStatement(sqlInsertPolicyVersion, pgx.NamedArgs{"id": id, "set": l.Target, "digest": digest, "by": l.Spec.Repository + "@" + next.Stored[:8], "at": u.at})
		u.addReference(id, KindPolicySource, l.Organisation, digest)
		u.auditLinked(policyCall(Server(), "policy_version:create", "", l.Organisation, id), l, next)
		return u.enqueueJob(ctx, BuildPolicy{id}, time.Time{})
	})
}

const sqlModuleVersionNames = `
	SELECT lower(name) FROM deposits WHERE place = @module AND kind = 'mver'`

// ModuleVersionNames returns the versions of a module, in lower case.
func (s *Store) ModuleVersionNames(ctx context.Context, module string) ([]string, error) {
	return queryRows(ctx, s, sqlModuleVersionNames, pgx.NamedArgs{"module": module}, pgx.RowTo[string])
}

const sqlRunStages = `
	SELECT coalesce(jsonb_object_agg(id, stage), '{}') FROM runs WHERE id = ANY (@ids)`

// RunStages returns the stages of those runs that exist, by ID.
func (s *Store) RunStages(ctx context.Context, ids []string) (stages map[string]run.Stage, err error) {
	err = s.pool.QueryRow(ctx, sqlRunStages, pgx.NamedArgs{"ids": ids}).Scan(&stages)
	return stages, translateError(err)
}
