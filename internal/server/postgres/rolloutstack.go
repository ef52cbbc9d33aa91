package postgres

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
)

const sqlRepositoryStacks = `
	SELECT key, stack, name, locked_by, drifted, applied, unlocks, unmerged, coalesce(state, '{}')
	FROM repository_stacks JOIN stacks ON id = stack WHERE repository = @repository ORDER BY key`

// RepositoryStacks returns a repository's stacks by key.
func (s *Store) RepositoryStacks(ctx context.Context, repository string) (map[string]hosted.ServerStack, error) {
	all, err := queryRows(ctx, s, sqlRepositoryStacks, pgx.NamedArgs{"repository": repository}, pgx.RowToStructByPos[hosted.ServerStack])
	byKey := make(map[string]hosted.ServerStack, len(all))
	for _, k := range all {
		byKey[k.Key] = k
	}
	return byKey, err
}

// repositoryStackName is deterministic, so that a reconnected repository finds its state.
func repositoryStackName(repository, key string) string {
	words := strings.FieldsFunc(strings.ToLower(path.Base(repository)+"/"+key), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	sum := sha256.Sum256([]byte(strings.ToLower(repository) + "//" + key))
	return strings.TrimPrefix(fmt.Sprintf("%.75s-%x", strings.Join(words, "-"), sum[:4]), "-")
}

const sqlAddRepositoryStacks = `
	WITH created AS (INSERT INTO stacks (id, organisation, project, name, settings, created_at, updated_at)
	SELECT id, @organisation, @project, name, (
		SELECT CASE coalesce(nullif(p.settings->>'default-execution-mode', ''), o.settings->>'default-execution-mode')
			WHEN 'agent' THEN '{}' ELSE '{"execution-mode": "remote"}' END::jsonb
		FROM projects p JOIN organisations o ON o.id = p.organisation WHERE p.id = @project), @at, @at
	FROM unnest(@ids::text[], @names::text[]) n (id, name)
	ORDER BY name ON CONFLICT DO NOTHING RETURNING id)
	INSERT INTO takeovers SELECT id, repository_origin(@repository), @repository, '', 'created' FROM created`

// sqlLinkRepositoryStacks links a repository's keys to existing stacks, or requests a takeover where that needs
// permission. A repository may always relink its own stacks with generated names, even after a reconnection. A stack
// that it created under a chosen name and then dropped may need a takeover, because the stack may have been put to
// other use.
const sqlLinkRepositoryStacks = `
	WITH named AS (
		SELECT n.key, s.id, EXISTS (SELECT FROM takeovers t WHERE t.stack = s.id AND t.origin = repository_origin(@repository) AND t.status <> 'requested'
			AND (n.generated OR t.repository = @repository AND (t.status = 'allowed'
				OR NOT EXISTS (SELECT FROM state_versions WHERE stack = s.id) AND NOT EXISTS (SELECT FROM configurations WHERE stack = s.id)))) AS permitted
		FROM unnest(@keys::text[], @names::text[], @generated::boolean[]) n (key, name, generated),
			LATERAL (SELECT id, project FROM stacks WHERE organisation = @organisation AND lower(name) = lower(n.name) LIMIT 1) s
		WHERE s.project = @project AND NOT EXISTS (SELECT FROM repository_stacks WHERE stack = s.id)),
	requested AS (
		INSERT INTO takeovers SELECT id, repository_origin(@repository), @repository, min(key), 'requested' FROM named WHERE NOT permitted GROUP BY id ORDER BY id
		ON CONFLICT (stack, origin) DO UPDATE SET repository = excluded.repository, key = excluded.key, status = excluded.status),
	linked AS (
		INSERT INTO repository_stacks (repository, key, stack) SELECT @repository, key, id FROM named WHERE permitted ORDER BY key ON CONFLICT DO NOTHING RETURNING key)
	SELECT array(SELECT key FROM linked ORDER BY key)`

// EnsureRepositoryStacks links each key of wanted to the stack that its value names, or to a stack with a generated
// name if the value is "". It creates missing stacks, and returns all stacks of the repository. A key is left out if
// its stack belongs to another project or key. It is also left out if its stack needs [Update.AllowTakeover]; the
// takeover is then requested.
func (s *Store) EnsureRepositoryStacks(ctx context.Context, repository forge.Repository, wanted map[string]string) (map[string]hosted.ServerStack, error) {
	known, err := s.RepositoryStacks(ctx, repository.ID)
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(wanted)), func(key string) bool {
		return known[key].Stack != "" || wanted[key] != "" && identity.StackName().Check(wanted[key]) != nil
	})
	if err != nil || len(keys) == 0 {
		return known, err
	}
	var ids, names []string
	var generated []bool
	for _, key := range keys {
		generated = append(generated, wanted[key] == "")
		ids, names = append(ids, newID(identity.StackID)), append(names, cmp.Or(wanted[key], repositoryStackName(repository.Name, key)))
	}
	err = s.inRepository(ctx, repository, func(u *Update) error {
		args := pgx.NamedArgs{"repository": repository.ID, "organisation": repository.Organisation, "project": repository.Project,
			"ids": ids, "names": names, "keys": keys, "generated": generated, "at": u.at}
		u.tx.queueStatement(sqlAddRepositoryStacks, args)

		var linked []string
		err := u.tx.QueryRow(ctx, sqlLinkRepositoryStacks, args).Scan(&linked)
		if len(linked) > 0 {
			u.auditStacks("repository:add_stacks", repository, "", linked)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return s.RepositoryStacks(ctx, repository.ID)
}

// sqlUnlinkRepositoryStacks also marks the takeover of a stack as allowed if the stack only moves to another key, since
// it still belongs to the repository.
const sqlUnlinkRepositoryStacks = `
	WITH unlinked AS (DELETE FROM repository_stacks l USING stacks s, jsonb_each_text(@wanted) w
		WHERE l.repository = @repository AND s.id = l.stack AND locked_by = 0 AND w.value <> '' AND (l.key = w.key) <> (lower(s.name) = lower(w.value))
		RETURNING s.id, s.name)
	UPDATE takeovers SET status = 'allowed', repository = @repository FROM unlinked u
	WHERE stack = u.id AND origin = repository_origin(@repository) AND lower(u.name) IN (SELECT lower(value) FROM jsonb_each_text(@wanted))`

// UnlinkRepositoryStacks removes the links between a repository's keys and server stacks that contradict wanted, the
// stack name that the default branch gives each key.
func (s *Store) UnlinkRepositoryStacks(ctx context.Context, repository string, wanted map[string]string) error {
	_, err := s.pool.Exec(ctx, sqlUnlinkRepositoryStacks, pgx.NamedArgs{"repository": repository, "wanted": wanted})
	return translateError(err)
}

const sqlUnlinkUnusedStacks = `
	WITH unlinked AS (DELETE FROM repository_stacks l WHERE repository = @repository AND locked_by = 0 AND unlocks = 0 AND key IN (
		SELECT unnest(@keys::text[]) FROM repository_graphs WHERE repository = @repository
		EXCEPT SELECT s->>'key' FROM repository_graphs, jsonb_array_elements(graph->'stacks') s WHERE repository = @repository
		EXCEPT SELECT unnest(touches) FROM rollouts WHERE repository = @repository AND touches <> '{}') RETURNING stack)
	INSERT INTO unlinked_stacks SELECT id FROM stacks JOIN unlinked ON id = stack WHERE name ~ '-[0-9a-f]{8}$' ON CONFLICT DO NOTHING`

// UnlinkUnusedStacks unlinks the stacks of the given keys if they were never applied, and exist neither in the default
// branch nor in a pull request. Lists then omit the unlinked stacks that have generated names.
func (s *Store) UnlinkUnusedStacks(ctx context.Context, repository string, keys []string) error {
	_, err := s.pool.Exec(ctx, sqlUnlinkUnusedStacks, pgx.NamedArgs{"repository": repository, "keys": keys})
	return translateError(err)
}

func (u *Update) auditStacks(action string, repository forge.Repository, subject string, keys []string) {
	c := rolloutCall(Server(), action, "", repository, repository.ID)
	c.detail["subject"], c.detail["count"], c.detail["stacks"] = subject, strconv.Itoa(len(keys)), strings.Join(keys, " ")
	u.entries = append(u.entries, c.auditEntry(done))
}

const sqlRecordStates = `
	UPDATE repository_stacks l SET state = CASE WHEN s.value->>'ID' <> '' THEN s.value END FROM jsonb_each(@states) s
	WHERE repository = @repository AND stack = s.key AND (locked_by IN (0, @holder) OR state IS NULL)`

// RecordStates records the state address of each stack in states, which is keyed by stack ID. Only the lock's holder
// can change the recorded address of a locked stack.
func (s *Store) RecordStates(ctx context.Context, repository forge.Repository, holder int, states map[string]stack.State) error {
	text, _ := json.Marshal(states) // these types always encode
	return s.inRepository(ctx, repository, func(u *Update) error {
		args := pgx.NamedArgs{"repository": repository.ID, "holder": holder, "states": withoutNUL(text)}
		u.tx.queueStatement(sqlSerialiseLocks, args)
		u.tx.queueStatement(sqlRecordStates, args)
		return nil
	})
}

// sqlSerialiseLocks takes one lock for the whole repository. Two keys that share a state have separate rows, so row
// locks would let two pull requests lock one key each.
const sqlSerialiseLocks = `
	SELECT pg_advisory_xact_lock(hashtextextended('repository_stacks ' || @repository, 0))`

const sqlLockRepositoryStacks = `
	WITH free AS (
		SELECT s.key FROM repository_stacks s JOIN unnest(@keys::text[], @unlocks::int[]) w (key, unlocks) USING (key, unlocks)
		WHERE repository = @repository AND locked_by IN (0, @holder)
			AND NOT EXISTS (SELECT FROM repository_stacks o WHERE o.repository = @repository AND o.state = s.state AND o.locked_by NOT IN (0, @holder))
		ORDER BY 1 FOR UPDATE OF s)
	UPDATE repository_stacks SET locked_by = @holder
	WHERE repository = @repository AND key = ANY (@keys) AND (SELECT count(*) FROM free) = cardinality(@keys)`

// LockStacks locks, for a pull request, the stacks that an apply of the selected stacks needs. It locks none if another
// pull request has held one of them since the rollout was created.
func (s *Store) LockStacks(ctx context.Context, repository forge.Repository, subject Subject, r *hosted.Rollout, selected []string) (locked bool, err error) {
	var keys []string
	var unlocks []int
	wanted := r.Locks(selected)
	for _, key := range slices.Sorted(maps.Keys(wanted)) {
		keys, unlocks = append(keys, key), append(unlocks, wanted[key])
	}
	err = s.inRepository(ctx, repository, func(u *Update) error {
		if err := u.holdSubject(ctx, subject); err != nil {
			return err
		}
		u.tx.queueStatement(sqlSerialiseLocks, pgx.NamedArgs{"repository": repository.ID})
		tag, err := u.tx.Exec(ctx, sqlLockRepositoryStacks, subject.args(pgx.NamedArgs{"keys": keys, "unlocks": unlocks, "holder": r.LockHolder()}))
		if locked = tag.RowsAffected() > 0; locked {
			u.auditStacks("repository:lock_stacks", repository, subject.Name, keys)
		}
		return err
	})
	return locked, err
}

const sqlUnlockRepositoryStacks = `
	UPDATE repository_stacks SET locked_by = 0, applied = false, unlocks = unlocks + 1 WHERE repository = @repository AND stack = ANY (@stacks) AND locked_by = @holder`

const sqlKeysOfStacks = `
	SELECT array(SELECT key FROM repository_stacks WHERE repository = @repository AND stack = ANY (@stacks) ORDER BY key COLLATE "C")`

// UnlockStacks releases stacks that a pull request holds, and wakes the waiting ones.
// It takes IDs, because another merge may have renamed a stack since the caller read it.
func (s *Store) UnlockStacks(ctx context.Context, repository forge.Repository, subject Subject, holder int, stacks []string) error {
	return s.inRepository(ctx, repository, func(u *Update) error {
		if err := u.holdSubject(ctx, subject); err != nil {
			return err
		}
		var keys []string
		if err := u.tx.QueryRow(ctx, sqlKeysOfStacks, subject.args(pgx.NamedArgs{"stacks": stacks})).Scan(&keys); err != nil {
			return err
		}
		args := subject.args(pgx.NamedArgs{"keys": keys, "stacks": stacks, "holder": holder})
		u.tx.queueStatement(sqlWakeOverlapping, args)
		u.tx.queueStatement(sqlUnlockRepositoryStacks, args)
		u.notifyListeners(SubjectsTopic)
		u.auditStacks("repository:unlock_stacks", repository, subject.Name, keys)
		return nil
	})
}

const sqlMarkDrift = `
	UPDATE repository_stacks SET drifted = key = ANY (@drifted) WHERE repository = @repository AND key <> ALL (@unknown) AND drifted <> (key = ANY (@drifted))
		AND (@whole OR key = ANY (@checked))`

// MarkDrift records the result of a finished drift rollout. With environment branches, each
// rollout has only some of the repository's stacks.
func (s *Store) MarkDrift(ctx context.Context, r *hosted.Rollout) error {
	_, err := s.pool.Exec(ctx, sqlMarkDrift, pgx.NamedArgs{"repository": r.Repository, "drifted": r.Keys(api.StackDrifted), "unknown": r.Keys(api.StackFailed),
		"whole": len(r.Rules.Branches) == 0, "checked": r.Keys()})
	return translateError(err)
}

const sqlSaveGraph = `
	INSERT INTO repository_graphs (repository, commit, graph) VALUES (@repository, @commit, @graph)
	ON CONFLICT (repository) DO UPDATE SET commit = excluded.commit, graph = excluded.graph`

// SaveGraph stores the graph of a repository's default branch.
func (s *Store) SaveGraph(ctx context.Context, repository, commit string, g api.Graph) error {
	text, err := json.Marshal(g)
	if err == nil {
		_, err = s.pool.Exec(ctx, sqlSaveGraph, pgx.NamedArgs{"repository": repository, "commit": commit, "graph": withoutNUL(text)})
	}
	return translateError(err)
}

const sqlGraphCommit = `
	SELECT coalesce((SELECT commit FROM repository_graphs WHERE repository = @repository), '')`

// GraphCommit returns the commit of the stored graph, or "".
func (s *Store) GraphCommit(ctx context.Context, repository string) (commit string, err error) {
	err = s.pool.QueryRow(ctx, sqlGraphCommit, pgx.NamedArgs{"repository": repository}).Scan(&commit)
	return commit, translateError(err)
}

// Dependents are the stacks of one repository that depend on another repository.
type Dependents struct {
	Repository string
	Keys       []string
}

const sqlDependents = `
	SELECT r.id, array_agg(DISTINCT e->>'from') FROM repositories r JOIN repository_graphs g ON g.repository = r.id, jsonb_array_elements(graph->'edges') e
	WHERE r.organisation = @organisation AND e->>'kind' = 'depends_on'
		AND lower(split_part(e->>'to', '//', 1)) = lower(@name) AND split_part(e->>'to', '//', 2) = ANY (@keys) GROUP BY 1`

// Dependents returns, for each of the organisation's repositories, the stacks whose depends_on names one of the given
// stacks in the form REPOSITORY//KEY.
func (s *Store) Dependents(ctx context.Context, repository forge.Repository, keys []string) ([]Dependents, error) {
	return queryRows(ctx, s, sqlDependents, pgx.NamedArgs{"organisation": repository.Organisation, "name": repository.Name, "keys": keys}, pgx.RowToStructByPos[Dependents])
}
