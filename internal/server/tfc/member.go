package tfc

import (
	"context"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func memberRoutes() []route {
	const users, memberships = "/api/v2/teams/{team}/relationships/users", "/api/v2/teams/{team}/relationships/organization-memberships"
	return []route{
		{pattern: "POST " + users, do: addUsers},
		{pattern: "DELETE " + users, do: removeUsers},
		{pattern: "GET " + memberships, do: listTeamMemberships},
		{pattern: "POST " + memberships, do: addMemberships},
		{pattern: "DELETE " + memberships, do: removeMemberships},
	}
}

// A changeMembers changes a team's members: [postgres.Update.AddMemberships] or
// [postgres.Update.RemoveMemberships].
type changeMembers func(u *postgres.Update, ctx context.Context, who identity.Principal, team string, memberships []string) error

func addUsers(r *request) (apiResponse, error) {
	return r.changeUsers((*postgres.Update).AddMemberships)
}
func removeUsers(r *request) (apiResponse, error) {
	return r.changeUsers((*postgres.Update).RemoveMemberships)
}

// changeUsers accepts the user names of organisation members. Other names are treated as unknown,
// so that an organisation cannot probe the server's users.
func (r *request) changeUsers(do changeMembers) (apiResponse, error) {
	wanted, err := r.readReferences("users")
	if err != nil {
		return apiResponse{}, err
	}
	return noContent(), r.update(func(u *postgres.Update) error {
		t, err := r.teamFromPath(&u.View)
		if err != nil {
			return err
		}
		all, err := u.Memberships(r.Context(), r.who, t.Organisation)
		if err != nil {
			return err
		}
		ids := map[string]string{}
		for _, m := range all {
			if !m.Invited() {
				ids[m.Name], ids[m.User] = m.ID, m.ID
			}
		}
		var found []string
		for _, name := range wanted {
			id, ok := ids[name]
			if !ok {
				return notFoundError()
			}
			found = append(found, id)
		}
		return do(u, r.Context(), r.who, t.ID, found)
	})
}

func listTeamMemberships(r *request) (apiResponse, error) {
	p := r.parsePaging()
	var docs []*membershipDoc
	err := r.view(func(v *postgres.View) error {
		t, err := r.teamFromPath(v)
		if err != nil {
			return err
		}
		team, err := r.teamDoc(v, t)
		if err != nil {
			return err
		}
		docs = slicePage(team.Memberships, &p)
		return nil
	})
	return pageResponse(docs, p), err
}

func addMemberships(r *request) (apiResponse, error) {
	return r.changeMemberships((*postgres.Update).AddMemberships)
}

func removeMemberships(r *request) (apiResponse, error) {
	return r.changeMemberships((*postgres.Update).RemoveMemberships)
}

func (r *request) changeMemberships(do changeMembers) (apiResponse, error) {
	wanted, err := r.readReferences("organization-memberships")
	if err != nil {
		return apiResponse{}, err
	}
	return noContent(), r.update(func(u *postgres.Update) error {
		t, err := r.teamFromPath(&u.View)
		if err != nil {
			return err
		}
		return do(u, r.Context(), r.who, t.ID, wanted)
	})
}
