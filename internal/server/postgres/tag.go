package postgres

import (
	"context"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Tag is a key, with an optional value, on a stack or project. Its ID identifies the key in the organisation.
type Tag struct {
	ID    string
	Key   string
	Value string // "" for none

	// The Terraform Cloud API lists tags in two ways, as flat tags and as tag bindings, and the tfe provider removes
	// from each list the tags that it did not put there. So a tag appears in both lists, unless it was added to only
	// one.
	OnlyFlat, OnlyBound bool
}

// A tagKind says in which lists of the Terraform Cloud API a write puts a tag.
type tagKind struct{ flat, bound bool }

// tagPrefix is the prefix of tag IDs.
const tagPrefix = "tag_"

// tagsMax is the maximum number of tags on one resource.
const tagsMax = 25

// tagChangeCall returns the call to change the tags of a stack or a project, and the SQL arguments that identify
// the target.
func (v *View) tagChangeCall(ctx context.Context, who identity.Principal, id string) (call, pgx.NamedArgs, error) {
	if identity.IsID(identity.ProjectID, id) {
		p, err := v.readProject(ctx, id)
		return call{who: who, action: "project:tag", needs: identity.ProjectUpdate, at: p.scope(), object: id, detail: map[string]string{"name": p.Name}},
			pgx.NamedArgs{"organisation": p.Organisation, "project": id, "stack": nil}, err
	}
	s, err := v.readStack(ctx, id)
	return stackCall(who, "stack:tag", identity.StackAdmin, s),
		pgx.NamedArgs{"organisation": s.Organisation, "project": nil, "stack": id}, err
}

const sqlTag = `
	WITH made AS (
		INSERT INTO tags (id, organisation, key, created_at) SELECT @id, @organisation, @key, @at WHERE @key <> ''
		ON CONFLICT ON CONSTRAINT tags_key DO NOTHING RETURNING id
	)
	INSERT INTO tagged (organisation, tag, project, stack, value, flat, bound)
	SELECT @organisation, id, @project, @stack, @value, @flat, @bound FROM (
		SELECT id FROM made UNION ALL SELECT id FROM tags WHERE organisation = @organisation AND (id = @tag OR key = @key)
	) AS tag
	ON CONFLICT ON CONSTRAINT tagged_one DO UPDATE SET flat = tagged.flat OR excluded.flat, bound = tagged.bound OR excluded.bound,
		-- A cloud block's list of tags binds each missing flat tag again, without a value.
		value = CASE WHEN NOT excluded.bound OR excluded.value = '' AND excluded.flat AND NOT tagged.flat
			THEN tagged.value ELSE excluded.value END`

const sqlTagCount = `
	SELECT count(*) FROM tagged WHERE stack = @stack OR project = @project`

const sqlUntagAll = `
	DELETE FROM tagged WHERE stack = @stack OR project = @project`

const sqlDeleteBindings = `
	DELETE FROM tagged WHERE (stack = @stack OR project = @project) AND NOT flat`

const sqlUnbindFlat = `
	UPDATE tagged SET bound = false, value = '' WHERE stack = @stack OR project = @project`

// ReplaceBindings replaces a stack's tag bindings, and keeps its flat tags.
func (u *Update) ReplaceBindings(ctx context.Context, who identity.Principal, on string, tags []Tag) error {
	return u.changeTags(ctx, who, on, func(target pgx.NamedArgs) error {
		if _, err := u.tx.Exec(ctx, sqlDeleteBindings, target); err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlUnbindFlat, target); err != nil {
			return err
		}
		return u.putTags(ctx, target, tags, tagKind{bound: true})
	})
}

// AddTags adds flat tags to a stack or a project, by their IDs or keys. Existing tags keep their values.
func (u *Update) AddTags(ctx context.Context, who identity.Principal, on string, tags []Tag) error {
	return u.changeTags(ctx, who, on, func(target pgx.NamedArgs) error { return u.putTags(ctx, target, tags, tagKind{flat: true}) })
}

// PutTags sets tags on a stack or project. If all is set, it removes the other tags.
func (u *Update) PutTags(ctx context.Context, who identity.Principal, on string, tags []Tag, all bool) error {
	return u.changeTags(ctx, who, on, func(target pgx.NamedArgs) error {
		if all {
			if _, err := u.tx.Exec(ctx, sqlUntagAll, target); err != nil {
				return err
			}
		}
		return u.putTags(ctx, target, tags, tagKind{flat: true, bound: true})
	})
}

// changeTags authorises and applies a change to the tags of a stack or a project.
func (u *Update) changeTags(ctx context.Context, who identity.Principal, on string, do func(target pgx.NamedArgs) error) error {
	c, target, err := u.tagChangeCall(ctx, who, on)
	if err != nil {
		return err
	}
	return u.guardChange(ctx, c, func() error { return do(target) })
}

func (u *Update) putTags(ctx context.Context, target pgx.NamedArgs, tags []Tag, kind tagKind) error {
	for _, t := range tags {
		if err := u.putTag(ctx, target, t, kind); err != nil {
			return err
		}
	}
	var n int
	if err := u.tx.QueryRow(ctx, sqlTagCount, target).Scan(&n); err != nil {
		return err
	}
	if n > tagsMax {
		return problem.New(api.Invalid, "too many tags: the limit is %d, got %d", tagsMax, n)
	}
	return nil
}

func (u *Update) putTag(ctx context.Context, target pgx.NamedArgs, t Tag, kind tagKind) error {
	args := pgx.NamedArgs{"organisation": target["organisation"], "project": target["project"], "stack": target["stack"],
		"id": newID(tagPrefix), "tag": t.ID, "key": t.Key, "value": t.Value, "flat": kind.flat, "bound": kind.bound, "at": u.at}
	if t.ID == "" || t.Key != "" {
		if err := identity.CheckTag(t.Key, t.Value); err != nil {
			return err
		}
	}
	tag, err := u.tx.Exec(ctx, sqlTag, args)
	if err == nil && tag.RowsAffected() == 0 {
		return notFound()
	}
	return err
}

const sqlUntag = `
	DELETE FROM tagged g USING tags t
	WHERE t.id = g.tag AND (g.stack = @stack OR g.project = @project) AND (t.id = ANY(@ids) OR t.key = ANY(@keys))
		AND g.flat AND g.value = ''`

const sqlKeepOnlyBound = `
	UPDATE tagged g SET flat = false FROM tags t
	WHERE t.id = g.tag AND (g.stack = @stack OR g.project = @project) AND (t.id = ANY(@ids) OR t.key = ANY(@keys))`

// DeleteTags removes flat tags from a stack or a project, by their IDs or keys, and ignores missing
// ones. A tag with a value remains as a binding.
func (u *Update) DeleteTags(ctx context.Context, who identity.Principal, on string, tags []Tag) error {
	ids, keys := []string{}, []string{}
	for _, t := range tags {
		ids, keys = append(ids, t.ID), append(keys, t.Key)
	}
	return u.changeTags(ctx, who, on, func(target pgx.NamedArgs) error {
		target["ids"], target["keys"] = ids, keys
		if _, err := u.tx.Exec(ctx, sqlUntag, target); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlKeepOnlyBound, target)
		return err
	})
}

const sqlTagsOf = `
	SELECT coalesce(g.stack, g.project), t.id, t.key, g.value, NOT g.bound, NOT g.flat FROM tagged g JOIN tags t ON t.id = g.tag
	WHERE g.stack = ANY(@ids) OR g.project = ANY(@ids)
	ORDER BY g.position`

// tagsOf returns tags by stack or project ID, in the order they were added.
func (v *View) tagsOf(ctx context.Context, ids ...string) (map[string][]Tag, error) {
	rows, err := v.tx.Query(ctx, sqlTagsOf, pgx.NamedArgs{"ids": ids})
	if err != nil {
		return nil, err
	}
	return collectTags(rows)
}

// collectTags reads tags, keyed by their owner's ID.
func collectTags(rows pgx.Rows) (map[string][]Tag, error) {
	all := map[string][]Tag{}
	var of string
	var t Tag
	_, err := pgx.ForEachRow(rows, []any{&of, &t.ID, &t.Key, &t.Value, &t.OnlyFlat, &t.OnlyBound}, func() error {
		all[of] = append(all[of], t)
		return nil
	})
	return all, err
}

// A TagUsage is a tag of an organisation, and how many stacks have it.
type TagUsage struct {
	ID, Key string
	Stacks  int
}

const sqlWords = `
	SELECT t.id, t.key, (SELECT count(*) FROM tagged g WHERE g.tag = t.id AND g.stack IS NOT NULL)
	FROM tags t WHERE t.organisation = @organisation AND strpos(lower(t.key), lower(@part)) > 0
		AND NOT EXISTS (SELECT FROM tagged g WHERE g.tag = t.id AND g.stack = @without)
	ORDER BY t.key`

// TagUsages returns an organisation's tags whose key contains part, excluding those of one stack.
func (v *View) TagUsages(ctx context.Context, who identity.Principal, organisation, part, without string) ([]TagUsage, error) {
	c := call{who: who, action: "tag:read", needs: identity.OrganisationRead, at: identity.Scope{Organisation: organisation}, object: organisation}
	if err := v.permitCall(ctx, c); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlWords, pgx.NamedArgs{"organisation": organisation, "part": part, "without": without})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[TagUsage])
}

const sqlDeleteWords = `
	DELETE FROM tags WHERE organisation = @organisation AND id = ANY(@ids)`

// DeleteWords deletes an organisation's tags and removes them from its stacks and projects.
func (u *Update) DeleteWords(ctx context.Context, who identity.Principal, organisation string, ids []string) error {
	c := call{who: who, action: "tag:delete", needs: identity.StackAdmin, at: identity.Scope{Organisation: organisation}, object: organisation,
		detail: map[string]string{"tags": strings.Join(ids, " ")}}
	return u.guardChange(ctx, c, func() error {
		_, err := u.tx.Exec(ctx, sqlDeleteWords, pgx.NamedArgs{"organisation": organisation, "ids": ids})
		return err
	})
}

const sqlWordOrganisation = `
	SELECT organisation FROM tags WHERE id = @id`

// TagStacks adds an existing tag to stacks in its organisation.
func (u *Update) TagStacks(ctx context.Context, who identity.Principal, tag string, stacks []string) error {
	var organisation string
	if err := u.tx.QueryRow(ctx, sqlWordOrganisation, pgx.NamedArgs{"id": tag}).Scan(&organisation); err != nil {
		return err
	}
	c := call{who: who, action: "tag:read", needs: identity.OrganisationRead, at: identity.Scope{Organisation: organisation}, object: tag}
	if err := u.permitCall(ctx, c); err != nil {
		return err
	}
	for _, id := range stacks {
		if !identity.IsID(identity.StackID, id) {
			return notFound()
		}
		if err := u.AddTags(ctx, who, id, []Tag{{ID: tag}}); err != nil {
			return err
		}
	}
	return nil
}
