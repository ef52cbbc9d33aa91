package tfc

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strconv"
	"strings"

	"github.com/hashicorp/jsonapi"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// bodyMax is the maximum size of a request document, in bytes. States and archives are streamed and
// have their own limits.
const bodyMax = 1 << 20

// readBody reads the whole request body and replaces its public IDs with stored IDs. most is the size limit in bytes.
func (r *request) readBody(most int64) ([]byte, error) {
	data, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, most))
	var large *http.MaxBytesError
	var known verbatimError
	switch {
	case errors.As(err, &known):
		return nil, known
	case errors.As(err, &large):
		return nil, problem.New(api.TooLarge, "the request has more than %d bytes", most)
	case err != nil:
		return nil, problem.New(api.Invalid, "the request body is truncated")
	case hasTooManyValues(data):
		return nil, problem.New(api.TooLarge, "the request has more than %d values", valuesMax)
	}
	return r.resolveBodyIDs(data), nil
}

// valuesMax limits the number of values in a document. A value can take two bytes in the document
// but a few hundred once decoded.
const valuesMax = 100_000

// hasTooManyValues reports whether JSON has too many values. It may also be true for invalid JSON.
func hasTooManyValues(data []byte) bool {
	values, text := 0, false
	for i := 0; i < len(data); i++ {
		switch c := data[i]; {
		case c == '"':
			text = !text
		case text && c == '\\':
			i++ // skip the escaped character
		case !text && (c == ',' || c == '[' || c == '{'):
			values++
		}
	}
	return values > valuesMax
}

// decodeBody reads one JSON:API document into doc, accepting only doc's type.
func (r *request) decodeBody(doc any) error {
	data, err := r.readBody(bodyMax)
	if err != nil {
		return err
	}
	r.warnDocument(typeOf(reflect.TypeOf(doc)), data)
	return decodeDocument(data, doc)
}

// decodeDocument rejects anything but a document of doc's type. Any failure of the library on hostile input
// is reported as invalid input.
func decodeDocument(data []byte, doc any) (err error) {
	defer func() {
		if recover() != nil {
			err = notOfType(errors.New("the document cannot be read"), typeOf(reflect.TypeOf(doc)))
		}
	}()
	data = withType(data, typeOf(reflect.TypeOf(doc)))
	if err := jsonapi.UnmarshalPayload(bytes.NewReader(data), doc); err != nil {
		return notOfType(err, typeOf(reflect.TypeOf(doc)))
	}
	return nil
}

// withType adds the type to a document that has attributes but no type, as the tfe provider
// sends some. It returns any other text unchanged.
func withType(data []byte, kind string) []byte {
	var body, document map[string]json.RawMessage
	if json.Unmarshal(data, &body) != nil || json.Unmarshal(body["data"], &document) != nil || document["type"] != nil || document["attributes"] == nil {
		return data
	}
	document["type"] = json.RawMessage(strconv.Quote(kind))
	body["data"] = encodeOr(body["data"], document)
	return encodeOr(data, body)
}

// typeOf returns the JSON:API type name of a Go pointer-to-struct type.
func typeOf(doc reflect.Type) string {
	for i := range doc.Elem().NumField() {
		if name, ok := strings.CutPrefix(doc.Elem().Field(i).Tag.Get("jsonapi"), "primary,"); ok {
			return name
		}
	}
	return ""
}

// A change is a request document whose attributes include a resource's settings. The settings that are present replace
// the stored ones.
type change struct {
	attributes json.RawMessage
	relations  map[string]json.RawMessage // nil for none
}

// decodeChange reads one JSON:API document into doc and keeps its attributes for the settings that they change.
func (r *request) decodeChange(doc any) (change, error) {
	data, err := r.readBody(bodyMax)
	if err != nil {
		return change{}, err
	}
	if err := decodeDocument(data, doc); err != nil {
		return change{}, err
	}
	r.warnDocument(typeOf(reflect.TypeOf(doc)), data)
	var body struct {
		Data struct {
			Attributes    json.RawMessage
			Relationships map[string]json.RawMessage
		}
	}
	if err := json.Unmarshal(data, &body); err != nil {
		return change{}, notJSONAPI(err)
	}
	return change{attributes: body.Data.Attributes, relations: body.Data.Relationships}, nil
}

// applyTo applies the change to settings, a pointer to a struct with JSON names.
func (c change) applyTo(settings any) error {
	if len(c.attributes) == 0 {
		return nil
	}
	if err := json.Unmarshal(c.attributes, settings); err != nil {
		return notJSONAPI(err)
	}
	return nil
}

// notJSONAPI returns the error for a malformed request document. It never quotes the request, which may contain a
// secret. Decoder errors do quote it and causes are logged, so only the cause's type is kept.
func notJSONAPI(cause error) *problem.Error {
	p := problem.New(api.Invalid, "invalid request: must be a JSON:API document of the expected type")
	p.Cause = fmt.Errorf("decoder error: %T", cause)
	return p
}

// notOfType returns the error for a document of the wrong JSON:API type. It names the expected type, which the author
// of a hand-written request cannot guess.
func notOfType(cause error, kind string) error {
	return notJSONAPI(cause).WithHint("data.type must be %s, and each attribute must have its documented type", kind)
}

// decodeAll reads a list of documents of the type of T.
func decodeAll[T any](r *request) (docs []*T, err error) {
	data, err := r.readBody(bodyMax)
	if err != nil {
		return nil, err
	}
	wanted := func(cause error) error {
		return notJSONAPI(cause).WithHint("data must be a list of documents of type %s", typeOf(reflect.TypeFor[*T]()))
	}
	defer func() {
		if recover() != nil {
			err = wanted(errors.New("the documents cannot be read"))
		}
	}()
	all, err := jsonapi.UnmarshalManyPayload(bytes.NewReader(data), reflect.TypeFor[*T]())
	if err != nil {
		return nil, wanted(err)
	}
	for _, doc := range all {
		docs = append(docs, doc.(*T))
	}
	return docs, nil
}

// readReferences reads a list of identifiers, which JSON:API uses to change a
// relation: {"data": [{"type": ..., "id": ...}]}.
func (r *request) readReferences(kind string) ([]string, error) {
	data, err := r.readBody(bodyMax)
	if err != nil {
		return nil, err
	}
	var body struct {
		Data []struct{ Type, ID string } `json:"data"`
	}
	wanted := func(cause error) error {
		return notJSONAPI(cause).WithHint("data must be a list of objects with an id and the type %s", kind)
	}
	if err := json.Unmarshal(data, &body); err != nil {
		return nil, wanted(err)
	}
	var ids []string
	for _, d := range body.Data {
		if d.Type != kind {
			return nil, wanted(errors.New("unexpected type"))
		}
		ids = append(ids, d.ID)
	}
	return ids, nil
}

// A page is the requested part of a list, with the list's length.
type page struct {
	number, size int // the first page is 1
	total        int // number of items; set by the handler
}

const (
	pageSize    = 20
	pageSizeMax = 100
)

// parsePaging reads the requested page. Invalid values select the first page.
func (r *request) parsePaging() page {
	return page{number: r.queryCount("page[number]", 1, 1<<20), size: r.queryCount("page[size]", pageSize, pageSizeMax)}
}

// queryCount returns a number of the query between 1 and most.
func (r *request) queryCount(name string, otherwise, most int) int {
	n, err := strconv.Atoi(r.URL.Query().Get(name))
	if err != nil || n < 1 {
		return otherwise
	}
	return min(n, most)
}

// offset returns the number of items before the page.
func (p page) offset() int { return (p.number - 1) * p.size }

// meta returns the JSON:API pagination metadata.
func (p page) meta() map[string]any {
	last := max(1, (p.total+p.size-1)/p.size)
	meta := map[string]any{"current-page": p.number, "page-size": p.size, "prev-page": nil, "next-page": nil,
		"total-pages": last, "total-count": p.total}
	if p.number > 1 {
		meta["prev-page"] = p.number - 1
	}
	if p.number < last {
		meta["next-page"] = p.number + 1
	}
	return meta
}

// mapDocuments converts each item to its document.
func mapDocuments[T, D any](items []T, doc func(T) (*D, error)) ([]*D, error) {
	var docs []*D
	for _, t := range items {
		d, err := doc(t)
		if err != nil {
			return nil, err
		}
		docs = append(docs, d)
	}
	return docs, nil
}

// slicePage returns page p of an in-memory list and sets p's total.
func slicePage[T any](all []T, p *page) []T {
	p.total = len(all)
	from := min(p.offset(), len(all))
	return all[from:min(from+p.size, len(all))]
}
