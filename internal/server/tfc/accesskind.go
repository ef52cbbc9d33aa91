package tfc

import (
	"encoding/json"
	"slices"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// An accessKind describes team access to one kind of scope. D is the response document, W the
// request document, and F the custom access flags.
type accessKind[D, W, F any] struct {
	relation string // name of the relation and of the list filter
	level    identity.Level
	levels   []level
	names    []string // of the attributes that hold flags

	// scope returns the scope with this ID.
	scope func(r *request, v *postgres.View, id string) (identity.Scope, error)

	// toRequest extracts the requested access.
	toRequest func(*W) accessRequest

	// flags returns the permission flags of a team's access, including those that a predefined level implies. check
	// validates flags, and allow returns the permissions that they grant.
	flags func(postgres.Access) (F, error)
	check func(F) error
	allow func(F) []identity.Permission

	// show builds the document for an access.
	show func(a postgres.Access, level string, flags F) *D
}

// An accessRequest is the access requested for a team. Omitted fields are nil.
type accessRequest struct {
	level   *string
	team    *teamRef
	scopeID *string // id
	flags   change
}

func (k accessKind[D, W, F]) decodeRequest(r *request) (accessRequest, error) {
	var sent W
	flags, err := r.decodeChange(&sent)
	requested := k.toRequest(&sent)
	requested.flags = flags
	return requested, err
}

func (k accessKind[D, W, F]) document(a postgres.Access) (*D, error) {
	flags, err := k.flags(a)
	return k.show(a, levelOf(k.levels, a), flags), err
}

// permissionsOf returns the permissions of a level, or of custom access with these stored flags.
func (k accessKind[D, W, F]) permissionsOf(level string, stored json.RawMessage) ([]identity.Permission, error) {
	flags, err := k.flags(postgres.Access{Level: level, Flags: stored})
	return append(k.allow(flags), adminPermissions(level)...), err
}

// applyTo merges a requested access into the existing one. Omitted flags keep their values.
func (k accessKind[D, W, F]) applyTo(r *request, had postgres.Access, requested accessRequest) (postgres.Access, error) {
	level := levelOf(k.levels, had)
	setIfSent(&level, requested.level)
	flags, err := k.flags(had)
	if err != nil {
		return had, err
	}
	if err := firstError(requested.flags.refuseFlags(level, k.names), requested.flags.applyTo(&flags), k.check(flags)); err != nil {
		return had, err
	}
	if requested.level == nil && level != customLevel {
		return had, nil
	}
	allowed := k.allow(flags)
	if level != customLevel {
		if allowed, err = k.permissionsOf(level, nil); err != nil {
			return had, err
		}
	}

	wanted, err := grantAt(k.levels, level, flags, allowed, had.Holder, had.Scope)
	if had.Role == identity.Reader && wanted.Role == identity.StateReader {
		r.addWarning("the team can now download state, including secrets")
	}
	return wanted, err
}

func (k accessKind[D, W, F]) handleList(r *request) (apiResponse, error) {
	p := r.parsePaging()
	var docs []*D
	err := r.view(func(v *postgres.View) error {
		at, err := k.scope(r, v, r.queryID("filter["+k.relation+"][id]"))
		if err != nil {
			return err
		}
		all, err := v.Accesses(r.Context(), r.who, at)
		if err != nil {
			return err
		}
		if team := r.queryID("filter[team][id]"); team != "" {
			all = slices.DeleteFunc(all, func(a postgres.Access) bool { return a.Holder != team })
		}
		docs, err = mapDocuments(slicePage(all, &p), k.document)
		return err
	})
	return pageResponse(docs, p), err
}

func (k accessKind[D, W, F]) handleAdd(r *request) (apiResponse, error) {
	requested, err := k.decodeRequest(r)
	if err := firstError(err, requireRelation(requested.team, "team"), requireRelation(requested.scopeID, k.relation), requireRelation(requested.level, "access")); err != nil {
		return apiResponse{}, err
	}
	var doc *D
	err = r.update(func(u *postgres.Update) error {
		at, err := k.scope(r, &u.View, *requested.scopeID)
		if err != nil {
			return err
		}
		nothing := postgres.Access{Level: customLevel, Holding: postgres.Holding{Holder: requested.team.ID, Grant: identity.Grant{Scope: at}}}
		wanted, err := k.applyTo(r, nothing, requested)
		if err != nil {
			return err
		}
		created, err := u.AddAccess(r.Context(), r.who, wanted)
		if err != nil {
			return err
		}
		doc, err = k.document(created)
		return err
	})
	return createdResponse(doc), err
}

// fromPath returns the access named in the path, if it is of this kind.
func (k accessKind[D, W, F]) fromPath(r *request, v *postgres.View) (postgres.Access, error) {
	a, err := v.Access(r.Context(), r.who, r.PathValue("access"))
	if err == nil && a.Scope.Level() != k.level {
		return postgres.Access{}, notFoundError()
	}
	return a, err
}

func (k accessKind[D, W, F]) handleRead(r *request) (apiResponse, error) {
	var doc *D
	err := r.view(func(v *postgres.View) error {
		a, err := k.fromPath(r, v)
		if err != nil {
			return err
		}
		doc, err = k.document(a)
		return err
	})
	return okResponse(doc), err
}

func (k accessKind[D, W, F]) handleUpdate(r *request) (apiResponse, error) {
	requested, err := k.decodeRequest(r)
	if err != nil {
		return apiResponse{}, err
	}
	var doc *D
	err = r.update(func(u *postgres.Update) error {
		had, err := k.fromPath(r, &u.View)
		if err != nil {
			return err
		}
		wanted, err := k.applyTo(r, had, requested)
		if err != nil {
			return err
		}
		created, err := u.PutAccess(r.Context(), r.who, wanted)
		if err != nil {
			return err
		}
		doc, err = k.document(created)
		return err
	})
	return okResponse(doc), err
}

func (k accessKind[D, W, F]) handleRemove(r *request) (apiResponse, error) {
	return noContent(), r.update(func(u *postgres.Update) error {
		a, err := k.fromPath(r, &u.View)
		if err != nil {
			return err
		}
		return u.RemoveAccess(r.Context(), r.who, a.ID)
	})
}
