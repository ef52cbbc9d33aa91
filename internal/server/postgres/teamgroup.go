package postgres

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Group returns the identity provider group that is mapped to t, or "".
func (t Team) Group() string {
	var settings struct {
		Group string `json:"sso-team-id"`
	}
	_ = json.Unmarshal(t.Settings, &settings) // validated when stored
	return settings.Group
}

const sqlMapTeam = `
	UPDATE teams SET settings = settings || jsonb_build_object('sso-team-id', @group::text) WHERE id = @id`

// MapTeam maps an identity provider group to a team. An empty group removes the mapping.
func (u *Update) MapTeam(ctx context.Context, who identity.Principal, team, group string) error {
	return u.changeTeam(ctx, who, identity.TeamAdmin, "team:change", team, map[string]string{"group": group}, func(Team) error {
		if len(group) > 255 {
			return problem.New(api.Invalid, "invalid group: too long").WithHint("at most 255 bytes")
		}
		_, err := u.tx.Exec(ctx, sqlMapTeam, pgx.NamedArgs{"id": team, "group": nullIfEmpty(group)})
		return err
	})
}

const sqlMappedTeams = `
	SELECT t.id, t.organisation, t.name, t.settings FROM teams t JOIN organisations o ON o.id = t.organisation
	WHERE EXISTS (
		SELECT FROM (VALUES (t.settings->>'sso-team-id'), (CASE t.name WHEN 'owners' THEN o.settings->>'owners-team-saml-role-id' END)) g (name)
		WHERE g.name <> '' AND (@all OR g.name = ANY(@groups)))
	ORDER BY t.organisation, t.id`

// mappedTeams returns the teams of a user's groups. Unknown groups are an error only if a mapping exists.
func (v *View) mappedTeams(ctx context.Context, user ExternalIdentity) ([]Team, error) {
	teams, err := v.collectTeams(ctx, sqlMappedTeams, pgx.NamedArgs{"groups": user.Groups, "all": user.GroupsErr != nil})
	if err != nil || len(teams) == 0 {
		return nil, err
	}
	return teams, user.GroupsErr
}

const sqlTeamsOfUser = `
	SELECT t.id, t.organisation, t.name, t.settings
	FROM memberships m JOIN team_memberships x ON x.membership = m.id JOIN teams t ON t.id = x.team_id
	WHERE m.user_id = @user AND x.from_group ORDER BY t.organisation, t.id`

const sqlRemovedFrom = `
	SELECT ARRAY(SELECT organisation FROM removed_members WHERE user_id = @user EXCEPT SELECT organisation FROM memberships WHERE user_id = @user),
		site_admin OR EXISTS (SELECT FROM memberships WHERE user_id = @user)
	FROM users WHERE id = @user`

// syncTeams adds a user to the wanted teams, and removes them from the others that an earlier sign-in added. It leaves
// out the organisations that have removed the user, and refuses a removed user who has no other.
func (u *Update) syncTeams(ctx context.Context, user string, wanted []Team) error {
	var removedFrom []string
	var belongs bool
	if err := u.tx.QueryRow(ctx, sqlRemovedFrom, pgx.NamedArgs{"user": user}).Scan(&removedFrom, &belongs); err != nil {
		return err
	}
	wanted = slices.DeleteFunc(wanted, func(t Team) bool { return slices.Contains(removedFrom, t.Organisation) })
	if len(removedFrom) > 0 && len(wanted) == 0 && !belongs {
		return problem.New(api.Forbidden, "you have been removed from your organisation").WithHint("ask an owner to invite you again")
	}

	had, err := u.collectTeams(ctx, sqlTeamsOfUser, pgx.NamedArgs{"user": user})
	if err != nil {
		return err
	}
	for _, t := range wanted {
		joined, err := u.joinFromGroup(ctx, user, t)
		if err != nil {
			return err
		}
		if joined {
			u.auditSync("team:add_member", user, t)
		}
	}
	for _, t := range had {
		if slices.ContainsFunc(wanted, func(w Team) bool { return w.ID == t.ID }) {
			continue
		}
		if err := u.leaveFromGroup(ctx, user, t); err != nil {
			return err
		}
	}
	return nil
}

const sqlJoinFromGroup = `
	INSERT INTO team_memberships (organisation, team_id, membership, from_group)
	VALUES (@organisation, @team, @membership, true) ON CONFLICT DO NOTHING`

func (u *Update) joinFromGroup(ctx context.Context, user string, t Team) (joined bool, err error) {
	member, err := u.putMember(ctx, t.Organisation, user)
	if err != nil {
		return false, err
	}
	tag, err := u.tx.Exec(ctx, sqlJoinFromGroup, pgx.NamedArgs{"organisation": t.Organisation, "team": t.ID, "membership": member})
	return tag.RowsAffected() > 0, err
}

// leaveFromGroup removes a user from a team that their identity provider group had put them in. The organisation's last
// owner stays, since otherwise no role could be granted again.
func (u *Update) leaveFromGroup(ctx context.Context, user string, t Team) error {
	member, err := u.memberOf(ctx, t.Organisation, user)
	if err != nil {
		return err
	}
	if err := u.takeFromTeam(ctx, t, member); err != nil {
		return err
	}
	if err = u.checkHasOwner(ctx, t.Organisation); err == nil {
		u.auditSync("team:remove_member", user, t)
	} else if problem.Code(err) == api.Conflict {
		_, err = u.joinFromGroup(ctx, user, t)
	}
	return err
}

func (u *Update) auditSync(action, user string, t Team) {
	c := teamCall(Server(), action, "", t)
	c.detail["user"], c.detail["reason"] = user, "single sign-on groups"
	u.entries = append(u.entries, c.auditEntry(done))
}
