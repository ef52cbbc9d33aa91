package tfc

import (
	"encoding/json"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/hashicorp/jsonapi"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

const mediaType = "application/vnd.api+json"

// An apiResponse is a handler's response.
type apiResponse struct {
	status int
	doc    any   // a document, or a slice of documents; nil for no body
	page   *page // of a list
	// with lists relations that are always included.
	with []string
	// stream writes a non-document response, including its headers.
	stream func(http.ResponseWriter) error
}

func okResponse(doc any) apiResponse      { return apiResponse{status: http.StatusOK, doc: doc} }
func createdResponse(doc any) apiResponse { return apiResponse{status: http.StatusCreated, doc: doc} }
func noContent() apiResponse              { return apiResponse{status: http.StatusNoContent} }

// pageResponse returns one page of a list. Every list has an order that is stable across pages.
func pageResponse[T any](docs []*T, p page) apiResponse {
	if docs == nil {
		docs = []*T{}
	}
	return apiResponse{status: http.StatusOK, doc: docs, page: &p}
}

// withoutPagination returns the response without its pagination metadata.
func (a apiResponse) withoutPagination() apiResponse {
	a.page = nil
	return a
}

// writeResponse sends the response. If it returns an error, nothing was sent.
func (a apiResponse) writeResponse(w http.ResponseWriter, r *request) error {
	if a.doc == nil {
		w.WriteHeader(a.status)
		return nil
	}
	body, err := a.encodeDocument(r)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", mediaType)
	w.WriteHeader(a.status)
	_, _ = w.Write(body) // the client has disconnected
	return nil
}

// encodeDocument returns the JSON:API document, with the related documents that the client asked to
// include.
func (a apiResponse) encodeDocument(r *request) ([]byte, error) {
	payload, err := jsonapi.Marshal(a.doc)
	if err != nil {
		return nil, err
	}
	wanted := append(r.includedRelations(), a.with...)
	spreadSettings(payload)
	switch p := payload.(type) {
	case *jsonapi.OnePayload:
		p.Included = filterIncluded([]*jsonapi.Node{p.Data}, p.Included, wanted)
		r.publishIDs(append([]*jsonapi.Node{p.Data}, p.Included...))
	case *jsonapi.ManyPayload:
		p.Included = filterIncluded(p.Data, p.Included, wanted)
		r.publishIDs(slices.Concat(p.Data, p.Included))
		if a.page != nil {
			p.Meta = &jsonapi.Meta{"pagination": a.page.meta()}
		}
	}
	return json.Marshal(payload)
}

// settings names an object attribute whose members are flattened into the document's attributes: jsonapi:"attr,*".
const settings = "*"

// spreadSettings flattens each document's settings into its attributes, where clients expect them. A
// document's own attributes take precedence. It also removes empty links.
func spreadSettings(payload jsonapi.Payloader) {
	var nodes []*jsonapi.Node
	switch p := payload.(type) {
	case *jsonapi.OnePayload:
		nodes = slices.Concat(p.Included, []*jsonapi.Node{p.Data})
	case *jsonapi.ManyPayload:
		nodes = slices.Concat(p.Included, p.Data)
	}
	for _, n := range nodes {
		if n.Links != nil && len(*n.Links) == 0 {
			n.Links = nil
		}
		if object, ok := n.Attributes[settings]; ok {
			delete(n.Attributes, settings)
			addMembers(n.Attributes, reflect.ValueOf(object))
		}
	}
}

// addMembers adds a struct's fields to attributes under their JSON names, without overwriting
// existing entries.
func addMembers(attributes map[string]any, object reflect.Value) {
	for i := range object.NumField() {
		field, value := object.Type().Field(i), object.Field(i)
		if field.Anonymous {
			addMembers(attributes, value)
			continue
		}
		name, option, _ := strings.Cut(field.Tag.Get("json"), ",")
		if _, own := attributes[name]; own || option == "omitempty" && value.IsZero() {
			continue
		}
		attributes[name] = value.Interface()
	}
}

// includedRelations returns the relations that the client asked to include, such as "organization" and
// "current_run.plan".
func (r *request) includedRelations() []string {
	list := r.URL.Query().Get("include")
	if list == "" {
		return nil
	}
	return strings.Split(strings.ReplaceAll(list, "-", "_"), ",")
}

// checkInclude rejects includes that are not relations of the resource. Clients match on the
// message.
func (r *request) checkInclude(relations ...string) error {
	for _, name := range r.includedRelations() {
		if !slices.Contains(relations, name) {
			return verbatimError{title: "bad request", status: http.StatusBadRequest, problem: problem.New(api.Invalid,
				"invalid include parameter: unknown relationship").WithHint("use one of: %s", strings.Join(relations, ", "))}
		}
	}
	return nil
}

// filterIncluded filters related documents to those on the wanted paths. The encoder includes every one
// it encounters, even bare references.
func filterIncluded(from, all []*jsonapi.Node, wanted []string) []*jsonapi.Node {
	keep := map[[2]string]bool{}
	for _, path := range wanted {
		nodes := from
		for name := range strings.SplitSeq(path, ".") {
			nodes = relatedNodes(nodes, all, name)
			for _, n := range nodes {
				keep[[2]string{n.Type, n.ID}] = true
			}
		}
	}
	// A node without attributes is only a reference.
	return slices.DeleteFunc(all, func(n *jsonapi.Node) bool { return len(n.Attributes) == 0 || !keep[[2]string{n.Type, n.ID}] })
}

// relatedNodes returns the documents that nodes refer to through the named relation.
func relatedNodes(nodes, all []*jsonapi.Node, name string) []*jsonapi.Node {
	var found []*jsonapi.Node
	for _, n := range nodes {
		for relation, to := range n.Relationships {
			if strings.ReplaceAll(relation, "-", "_") != name {
				continue
			}
			for _, id := range relationIdentifiers(to) {
				i := slices.IndexFunc(all, func(n *jsonapi.Node) bool { return n.Type == id.Type && n.ID == id.ID })
				if i >= 0 {
					found = append(found, all[i])
				}
			}
		}
	}
	return found
}

// relationIdentifiers returns the targets of a relation.
func relationIdentifiers(relation any) []*jsonapi.Node {
	switch r := relation.(type) {
	case *jsonapi.RelationshipOneNode:
		if r.Data != nil {
			return []*jsonapi.Node{r.Data}
		}
	case *jsonapi.RelationshipManyNode:
		return r.Data
	}
	return nil
}
