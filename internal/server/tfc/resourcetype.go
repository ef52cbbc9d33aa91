package tfc

import (
	"encoding/json"
	"errors"
	"net/url"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A resourceType maps a resource kind to this protocol. D is its request and response document, and S its
// stored settings, named like the document's attributes. Settings that are sent replace the stored
// ones; put and show handle everything else.
type resourceType[D, S any] struct {
	kind postgres.ResourceKind

	// put copies the other request fields into a resource and validates the settings. was holds the
	// previous settings, and is zero for a new resource. Omitted fields are unchanged.
	put func(r *request, d *postgres.Resource, s *S, was S, sent *D) error

	// show builds the document for a resource.
	show func(r *request, v *postgres.View, d postgres.Resource, s S) (*D, error)

	// fits reports whether a document matches a list query. Nil matches all.
	fits func(q url.Values, doc *D) bool

	// If whole is set, lists are not paginated unless the client requests a page.
	whole bool
}

// A parentFinder resolves the ID of the resources' parent.
type parentFinder func(*request, *postgres.View) (string, error)

// inOrganisation returns the ID of the organisation in the request path.
func inOrganisation(r *request, v *postgres.View) (string, error) {
	o, err := r.memberOrganisation(v)
	return o.ID, err
}

// parentFromPath returns the id that the path holds under this name.
func parentFromPath(name string) parentFinder {
	return func(r *request, _ *postgres.View) (string, error) { return r.PathValue(name), nil }
}

// listHandler returns a handler that lists a parent's resources.
func (n resourceType[D, S]) listHandler(at parentFinder) func(*request) (apiResponse, error) {
	return func(r *request) (apiResponse, error) {
		p := r.parsePaging()
		var docs []*D
		err := r.view(func(v *postgres.View) error {
			id, err := at(r, v)
			if err != nil {
				return err
			}
			all, err := n.listDocuments(r, v, id)
			docs = slicePage(all, &p)
			return err
		})
		q := r.URL.Query()
		if n.whole && !q.Has("page[number]") && !q.Has("page[size]") {
			return pageResponse(docs, p).withoutPagination(), err
		}
		return pageResponse(docs, p), err
	}
}

// listDocuments returns the documents under a parent that match the query.
func (n resourceType[D, S]) listDocuments(r *request, v *postgres.View, at string) ([]*D, error) {
	found, err := v.Resources(r.Context(), r.who, n.kind, at)
	if err != nil {
		return nil, err
	}
	var docs []*D
	for _, d := range found {
		doc, err := n.document(r, v, d)
		if err != nil {
			return nil, err
		}
		if n.fits == nil || n.fits(r.URL.Query(), doc) {
			docs = append(docs, doc)
		}
	}
	return docs, nil
}

// document builds the document for a resource.
func (n resourceType[D, S]) document(r *request, v *postgres.View, d postgres.Resource) (*D, error) {
	var s S
	if err := json.Unmarshal(d.Settings, &s); err != nil {
		return nil, err
	}
	return n.show(r, v, d, s)
}

// createHandler returns a handler that creates a resource under a parent and responds with it.
func (n resourceType[D, S]) createHandler(at parentFinder) func(*request) (apiResponse, error) {
	return func(r *request) (apiResponse, error) {
		var sent D
		settings, err := r.decodeChange(&sent)
		if err != nil {
			return apiResponse{}, err
		}
		doc, err := n.createResource(r, at, &sent, settings)
		return createdResponse(doc), err
	}
}

func (n resourceType[D, S]) createResource(r *request, at parentFinder, sent *D, settings change) (doc *D, err error) {
	err = r.update(func(u *postgres.Update) error {
		id, err := at(r, &u.View)
		if err != nil {
			return err
		}
		d := postgres.NewResource(n.kind, id)
		if err := n.mergeRequest(r, &d, sent, settings); err != nil {
			return err
		}
		if d, err = u.CreateResource(r.Context(), r.who, d); err != nil {
			return err
		}
		doc, err = n.document(r, &u.View, d)
		return err
	})
	return doc, err
}

// mergeRequest applies the request to a resource.
func (n resourceType[D, S]) mergeRequest(r *request, d *postgres.Resource, sent *D, settings change) error {
	var was, s S
	if err := errors.Join(json.Unmarshal(d.Settings, &was), json.Unmarshal(d.Settings, &s)); err != nil {
		return err
	}
	if err := settings.applyTo(&s); err != nil {
		return err
	}
	if err := n.put(r, d, &s, was, sent); err != nil {
		return err
	}
	var err error
	d.Settings, err = json.Marshal(s)
	return err
}

// handleRead responds with the resource whose ID is in the path.
func (n resourceType[D, S]) handleRead(r *request) (apiResponse, error) {
	var doc *D
	err := r.view(func(v *postgres.View) error {
		d, err := n.fromPath(r, v)
		if err != nil {
			return err
		}
		doc, err = n.document(r, v, d)
		return err
	})
	return okResponse(doc), err
}

// fromPath returns the resource whose ID is in the path, checking its parent if the path names one.
func (n resourceType[D, S]) fromPath(r *request, v *postgres.View) (postgres.Resource, error) {
	d, err := v.Resource(r.Context(), r.who, n.kind, r.PathValue("id"))
	if at := r.PathValue("in"); err == nil && at != "" && at != d.Parent {
		return postgres.Resource{}, notFoundError()
	}
	return d, err
}

// handleUpdate applies the request to a resource and responds with the result.
func (n resourceType[D, S]) handleUpdate(r *request) (apiResponse, error) {
	return n.updateResource(r, func(v *postgres.View) (string, error) {
		d, err := n.fromPath(r, v)
		return d.ID, err
	})
}

// updateResource updates the resource that find locates.
func (n resourceType[D, S]) updateResource(r *request, find func(*postgres.View) (string, error)) (apiResponse, error) {
	var sent D
	settings, err := r.decodeChange(&sent)
	if err != nil {
		return apiResponse{}, err
	}
	var doc *D
	err = r.update(func(u *postgres.Update) error {
		id, err := find(&u.View)
		if err != nil {
			return err
		}
		d, err := u.ChangeResource(r.Context(), r.who, n.kind, id, func(d *postgres.Resource) error { return n.mergeRequest(r, d, &sent, settings) })
		if err != nil {
			return err
		}
		doc, err = n.document(r, &u.View, d)
		return err
	})
	return okResponse(doc), err
}

// handleRemove deletes the resource that the path names.
func (n resourceType[D, S]) handleRemove(r *request) (apiResponse, error) {
	return noContent(), r.update(func(u *postgres.Update) error {
		d, err := n.fromPath(r, &u.View)
		if err != nil {
			return err
		}
		return u.DeleteResource(r.Context(), r.who, n.kind, d.ID)
	})
}

// linkHandler returns a handler that links a resource to the request's resources of the given type.
func (n resourceType[D, S]) linkHandler(relation, kind string) func(*request) (apiResponse, error) {
	return func(r *request) (apiResponse, error) {
		ids, err := r.readReferences(kind)
		if err != nil {
			return apiResponse{}, err
		}
		return noContent(), r.update(func(u *postgres.Update) error {
			return u.Link(r.Context(), r.who, n.kind, r.PathValue("id"), relation, ids)
		})
	}
}

// unlinkHandler returns a handler that removes a resource's links to the request's resources of the given type.
func (n resourceType[D, S]) unlinkHandler(relation, kind string) func(*request) (apiResponse, error) {
	return func(r *request) (apiResponse, error) {
		ids, err := r.readReferences(kind)
		if err != nil {
			return apiResponse{}, err
		}
		return noContent(), r.update(func(u *postgres.Update) error {
			return u.Unlink(r.Context(), r.who, n.kind, r.PathValue("id"), relation, ids)
		})
	}
}

// refsTo returns a reference for each of the IDs, in order.
func refsTo[T any](ids []string, ref func(id string) *T) []*T {
	all := make([]*T, 0, len(ids))
	for _, id := range ids {
		all = append(all, ref(id))
	}
	return all
}

// idsIfSent returns the IDs that were sent, or the current ones if the relation was omitted.
func idsIfSent[T any](is []string, sent []*T, id func(*T) string) []string {
	if sent == nil {
		return is
	}
	var all []string
	for _, ref := range sent {
		all = append(all, id(ref))
	}
	return all
}

// setIfSent copies *sent to *to unless sent is nil.
func setIfSent[T any](to *T, sent *T) {
	if sent != nil {
		*to = *sent
	}
}

// invalidError returns a validation error for the request.
func invalidError(format string, args ...any) *problem.Error {
	return problem.New(api.Invalid, format, args...)
}

// temporaryURL returns a temporary URL that any bearer can use for an hour.
func (r *request) temporaryURL(use control.URLTokenUse, id, file string) (string, error) {
	urlToken, err := r.control.IssueURLToken(r.Context(), r.who, use, id)
	return "/api/v2/object/" + id + "/" + urlToken + file, err
}
