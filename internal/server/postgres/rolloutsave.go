package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

// ForgeUser returns the principal under which the server acts for a forge user.
func ForgeUser(login string) identity.Principal {
	who := Server()
	who.Name = login + " (pull request)"
	return who
}

// Progress is the result of reconciling a repository, pull request or branch. It is saved atomically.
type Progress struct {
	Rollout  *hosted.Rollout // may be nil
	Touches  []string        // the affected stacks and resources, for [Store.WakeRollouts] and [Store.Overlaps]
	Consumed int             // number of queued commands that were handled
	Commands []hosted.AuditedCommand
}

const sqlSaveSubject = `
	UPDATE rollout_subjects SET record = @record, rollout = @rollout,
		commands = (SELECT coalesce(jsonb_agg(c ORDER BY n), '[]') FROM jsonb_array_elements(commands) WITH ORDINALITY e (c, n) WHERE n > @consumed)
	WHERE repository = @repository AND name = @name`

const sqlSaveRollout = `
	INSERT INTO rollouts AS r (id, number, repository, record, members, touches, updated_at) OVERRIDING SYSTEM VALUE
	VALUES (@id, coalesce((SELECT number FROM rollouts WHERE id = @id), nextval('rollouts_number_seq')), -- an update must not use up a number
		@repository, @record::jsonb - 'members', @record::jsonb->'members', coalesce(@touches::text[], '{}'), @at)
	ON CONFLICT (id) DO UPDATE SET record = excluded.record, members = excluded.members, touches = excluded.touches, updated_at = @at
	WHERE (r.record, r.members, r.touches) <> (excluded.record, excluded.members, excluded.touches)`

// SaveProgress stores the result of reconciling a pull request, branch or other [Subject], with its rollout, if the
// lease still holds.
func (s *Store) SaveProgress(ctx context.Context, repository forge.Repository, subject Subject, p Progress) error {
	record, err := cmp.Or(p.Rollout, &hosted.Rollout{}).Encode()
	if err != nil {
		return err
	}
	return s.inRepository(ctx, repository, func(u *Update) error {
		if err := u.holdSubject(ctx, subject); err != nil {
			return err
		}
		if r := p.Rollout; r != nil {
			u.tx.queueStatement(sqlSaveRollout, pgx.NamedArgs{"id": r.ID, "repository": repository.ID, "record": withoutNUL(record), "touches": p.Touches, "at": u.at})
			u.notifyListeners(r.ID)
			if subject.Rollout != r.ID {
				u.referRollout(repository.Organisation, r)
			}
		}
		u.tx.queueStatement(sqlSaveSubject, subject.args(pgx.NamedArgs{"record": withoutNUL(subject.Record), "rollout": cmp.Or(p.Rollout, &hosted.Rollout{}).ID, "consumed": p.Consumed}))
		for _, command := range p.Commands {
			c := rolloutCall(ForgeUser(command.Login), "rollout:"+command.Verb, "", repository, subject.Rollout)
			c.detail["subject"], c.detail["stacks"] = subject.Name, strings.Join(command.Stacks, " ")
			maps.Copy(c.detail, command.Arguments())
			u.entries = append(u.entries, c.auditEntry(map[bool]string{true: done, false: forbidden}[command.Accepted]))
		}
		return nil
	})
}

// withoutNUL replaces the one character that jsonb rejects.
func withoutNUL(text []byte) json.RawMessage {
	return json.RawMessage(strings.NewReplacer(`\\`, `\\`, `\u0000`, `\ufffd`).Replace(string(text)))
}

func (u *Update) referRollout(organisation string, r *hosted.Rollout) {
	kinds := map[string]string{}
	for _, digest := range []string{r.BaseArchive, r.FormerCode} {
		if digest != "" {
			kinds[digest] = KindRunInput
		}
	}
	for _, m := range slices.Concat(r.Members, r.DestroyPreview.Members) {
		kinds[cmp.Or(m.Archive, r.Archive)] = KindRunInput
		for _, p := range m.Policies {
			kinds[p.Digest] = KindPolicyBundle
		}
	}
	for digest, kind := range kinds {
		u.addReference(r.ID, kind, organisation, digest)
	}
}

const sqlRolloutRuns = `
	SELECT id, stack, stage, jsonb_array_length(record->'events'), record @> '{"rollout": {"released": true}}' FROM runs WHERE rollout = @rollout`

// RolloutRuns returns all runs of a rollout, including any that it has not recorded yet.
func (s *Store) RolloutRuns(ctx context.Context, id string) ([]hosted.RunProgress, error) {
	return queryRows(ctx, s, sqlRolloutRuns, pgx.NamedArgs{"rollout": id}, pgx.RowToStructByPos[hosted.RunProgress])
}

const sqlHoldsStack = `
	SELECT FROM repository_stacks WHERE stack = @stack AND locked_by = @holder AND locked_by <> 0 FOR UPDATE`

// ChangeRolloutRun changes a rollout's run on behalf of the replica that holds the lease on subject. A run can be
// released for apply only while its pull request has locked the stack.
func (s *Store) ChangeRolloutRun(ctx context.Context, subject Subject, who identity.Principal, stack, id string, change func(*Run, run.Actor)) error {
	return s.UpdateStack(ctx, stack, func(u *Update) error {
		if err := u.holdSubject(ctx, subject); err != nil {
			return err
		}
		_, err := u.ChangeRun(ctx, who, id, "", "", func(r *Run, by run.Actor) error {
			was := r.Rollout.Released
			change(r, by)
			if was || !r.Rollout.Released {
				return nil
			}
			tag, err := u.tx.Exec(ctx, sqlHoldsStack, pgx.NamedArgs{"stack": stack, "holder": lockHolderOf(r.Rollout)})
			if err == nil && tag.RowsAffected() == 0 {
				return errors.New(hosted.HolderName(lockHolderOf(r.Rollout)) + " does not hold " + r.Rollout.Key)
			}
			return err
		})
		return err
	})
}

// An Overlap lists the stacks and resources that another pull request also changes.
type Overlap struct {
	PullRequest int
	Touches     []string
}

const sqlOverlaps = `
	SELECT (record #>> '{pull_request,number}')::int, array(SELECT unnest(touches) INTERSECT SELECT unnest(@touches::text[]))
	FROM rollouts WHERE repository = @repository AND touches <> '{}' AND id <> @id AND record->>'kind' = 'pull_request' ORDER BY 1`

// Overlaps compares touches, the stacks and resources that a rollout may change, with those of the repository's other
// unfinished pull requests.
func (s *Store) Overlaps(ctx context.Context, r *hosted.Rollout, touches []string) ([]Overlap, error) {
	return queryRows(ctx, s, sqlOverlaps, pgx.NamedArgs{"repository": r.Repository, "id": r.ID, "touches": touches}, pgx.RowToStructByPos[Overlap])
}

const sqlExpireRollouts = `
	WITH old AS (
		DELETE FROM rollouts r WHERE touches = '{}' AND updated_at < now() - make_interval(secs => @retention)
			AND NOT EXISTS (SELECT FROM runs WHERE rollout = r.id AND (stage = 'applying' OR ended_at IS NULL AND operation = 'plan_only'))
			AND NOT EXISTS (SELECT FROM rollout_subjects WHERE rollout = r.id AND (lease IS NOT NULL OR due_at IS NOT NULL))
		RETURNING id),
	subjects AS (UPDATE rollout_subjects SET rollout = '' WHERE rollout IN (SELECT id FROM old))
	DELETE FROM named_checks c WHERE NOT EXISTS (SELECT FROM rollouts WHERE repository = c.repository AND record->>'head' = c.commit)`

// ExpireRollouts deletes finished rollouts that are older than retention.
func (s *Store) ExpireRollouts(ctx context.Context, retention time.Duration) error {
	_, err := s.pool.Exec(ctx, sqlExpireRollouts, pgx.NamedArgs{"retention": retention.Seconds()})
	return translateError(err)
}

const sqlOrphanedRuns = `
	SELECT id, stack FROM runs r WHERE ended_at IS NULL AND rollout IS NOT NULL AND stage NOT IN ('applying', 'uncertain')
		AND NOT EXISTS (SELECT FROM rollout_subjects WHERE rollout = r.rollout)
		AND NOT EXISTS (SELECT FROM rollout_subjects s JOIN rollouts o ON o.id = s.rollout
			WHERE s.repository = r.record #>> '{request,repository}' AND s.name = 'pull_request/' || (r.record #>> '{rollout,pull_request}') AND o.record->>'previous' = r.rollout) LIMIT 500`

// AbandonOrphanedRuns ends the runs of deleted rollouts and disconnected repositories.
func (s *Store) AbandonOrphanedRuns(ctx context.Context) error {
	orphans, err := queryRows(ctx, s, sqlOrphanedRuns, nil, pgx.RowToStructByPos[struct{ ID, Stack string }])
	for _, o := range orphans {
		err = errors.Join(err, s.UpdateStack(ctx, o.Stack, func(u *Update) error {
			_, err := u.ChangeRun(ctx, Server(), o.ID, "", "", func(r *Run, by run.Actor) error {
				r.Abandon(by, "its rollout no longer exists")
				return nil
			})
			return err
		}))
	}
	return err
}

const sqlRolloutGauges = `
	SELECT count(*) FILTER (WHERE locked_by <> 0), count(*) FILTER (WHERE drifted AND (SELECT drift = 'drifted' FROM stack_statuses WHERE stack = l.stack)),
		(SELECT count(*) FROM rollout_subjects WHERE due_at <= now())
	FROM repository_stacks l`

// RolloutGauges counts locked and drifted stacks, and the reconciliations that wait for a replica.
func (s *Store) RolloutGauges(ctx context.Context) (locked, drifted, due int, err error) {
	err = s.pool.QueryRow(ctx, sqlRolloutGauges).Scan(&locked, &drifted, &due)
	return locked, drifted, due, translateError(err)
}
