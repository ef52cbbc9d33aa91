package postgres

import (
	"context"
	"encoding/json"
	"reflect"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/vcslink"
)

// privateModulePrefix precedes NAME/PROVIDER in the name of a module's resource.
const privateModulePrefix = "private//"

func linkJSON[T vcslink.Link | vcslink.Progress](value T) json.RawMessage {
	text, _ := json.Marshal(value) // only strings and booleans
	return withoutNUL(text)
}

const sqlUpdateVCSLink = `
	UPDATE vcs_links SET spec = @spec, progress = CASE WHEN @reset THEN '{}' ELSE progress END, revision = revision + @reset::boolean::int WHERE target = @target`

// syncVCSLink updates the VCS link of a stack, policy set or module after its settings have changed. It creates a link
// only if the repository or branch is new: clients also send unchanged values, and VCS settings that an earlier release
// stored must not suddenly take effect.
func (u *Update) syncVCSLink(ctx context.Context, who identity.Principal, organisation, target string, before, after json.RawMessage) error {
	kind := linkKind(target)
	if kind == "" {
		return nil
	}
	was, errWas := vcslink.FromSettings(kind, before)
	now, err := vcslink.FromSettings(kind, after)
	switch {
	case err != nil && errWas == nil:
		return err
	case was == nil && now == nil:
		return nil
	case now == nil:
		u.deleteVCSLink(target)
		return nil
	case was == nil || !was.SameBranch(*now):
		return u.saveVCSLink(ctx, who, organisation, target, *now)
	case !reflect.DeepEqual(was, now):
		tag, err := u.tx.Exec(ctx, sqlUpdateVCSLink, pgx.NamedArgs{"target": target, "spec": linkJSON(*now), "reset": !was.SameSource(*now)})
		if err != nil || tag.RowsAffected() == 0 {
			return err
		}
		if err := now.Validate(kind); err != nil {
			return err
		}
		if !was.SameSource(*now) {
			u.markEarlierSource(target)
		}
	}
	u.hintVCSLink(target) // reconcile even if the link is unchanged: settings such as the execution mode affect it too
	return nil
}

const sqlMarkEarlierSource = `
	UPDATE configurations SET earlier_source = true WHERE stack = @target AND NOT speculative AND NOT earlier_source`

// markEarlierSource marks a stack's stored configurations as coming from an earlier VCS source, so that retries, run
// triggers and drift checks do not reuse them.
func (u *Update) markEarlierSource(target string) {
	u.tx.queueStatement(sqlMarkEarlierSource, pgx.NamedArgs{"target": target})
}

const sqlSaveVCSLink = `
	INSERT INTO vcs_links AS l (target, organisation, stack, deposit, policy_set, spec, projects)
	VALUES (@target, @organisation, @stack, @deposit, @policy_set, @spec, @projects)
	ON CONFLICT (target) DO UPDATE SET spec = excluded.spec, projects = excluded.projects, progress = '{}', revision = l.revision + 1,
		repository = CASE WHEN lower(l.spec->>'repository') = lower(excluded.spec->>'repository') THEN l.repository END`

// saveVCSLink creates a link, or makes it start again from the current commit.
func (u *Update) saveVCSLink(ctx context.Context, who identity.Principal, organisation, target string, spec vcslink.Link) error {
	if err := spec.Validate(linkKind(target)); err != nil {
		return err
	}
	grants, err := u.grantsOf(ctx, who)
	if err != nil {
		return err
	}
	was, err := u.readStackLink(ctx, target)
	if err != nil {
		return err
	}
	args := pgx.NamedArgs{"target": target, "organisation": organisation, "spec": linkJSON(spec), "projects": readableProjects(grants, organisation)}
	switch kindOf(target) {
	case identity.StackID:
		args["stack"] = target
	case publishedSetID:
		args["policy_set"] = target
	default:
		args["deposit"] = target
	}
	u.hintVCSLink(target) // wakes the link's previous repository
	u.tx.queueStatement(sqlSaveVCSLink, args)
	if was == nil || !was.Spec.SameSource(spec) {
		u.markEarlierSource(target)
	}
	u.bindVCSLinks(organisation, spec.Repository)
	return nil
}

// readableProjects returns the projects whose repositories the grants can read, or nil for all.
func readableProjects(grants []identity.Grant, organisation string) []string {
	if identity.Allowed(grants, identity.RunRead, identity.Scope{Organisation: organisation}) {
		return nil
	}
	projects := []string{}
	for _, g := range grants {
		if identity.Allowed(grants, identity.RunRead, identity.Scope{Organisation: organisation, Project: g.Scope.Project}) {
			projects = append(projects, g.Scope.Project)
		}
	}
	return projects
}

const sqlBindVCSLinks = `
	WITH bound AS (
		UPDATE vcs_links l SET repository = r.id, progress = '{}', revision = revision + 1 FROM repositories r
		WHERE r.organisation = @organisation AND lower(r.name) = lower(@name) AND l.organisation = @organisation AND l.repository IS NULL
			AND lower(l.spec->>'repository') = lower(@name) AND (l.projects IS NULL OR r.project = ANY (l.projects)) RETURNING r.id)
	INSERT INTO rollout_subjects AS s (repository, name) SELECT DISTINCT id, 'links' FROM bound
	ON CONFLICT (repository, name) DO UPDATE SET hinted = true, due_at = least(s.due_at, now())`

// bindVCSLinks attaches the links that name a repository, if it is connected.
func (u *Update) bindVCSLinks(organisation, name string) {
	u.tx.queueStatement(sqlBindVCSLinks, pgx.NamedArgs{"organisation": organisation, "name": name})
	u.notifyListeners(SubjectsTopic)
}

const sqlHintVCSLink = `
	UPDATE rollout_subjects SET hinted = true, due_at = least(due_at, now())
	WHERE repository = (SELECT repository FROM vcs_links WHERE target = @target) AND name = 'links'`

func (u *Update) hintVCSLink(target string) {
	u.tx.queueStatement(sqlHintVCSLink, pgx.NamedArgs{"target": target})
	u.notifyListeners(SubjectsTopic)
}

const sqlDeleteVCSLink = `
	DELETE FROM vcs_links WHERE target = @target`

func (u *Update) deleteVCSLink(target string) {
	u.hintVCSLink(target)
	u.tx.queueStatement(sqlDeleteVCSLink, pgx.NamedArgs{"target": target})
}
