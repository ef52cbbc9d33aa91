package httpbind

import (
	"errors"
	"io"
	"net/textproto"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

// A Source holds the parts of a received HTTP request that [Decode] reads.
type Source struct {
	Path   func(name string) string
	Query  string // the raw query string, as in the URL
	Header map[string][]string
	Body   io.Reader

	ResolveID func(string) string // optional: converts an ID in the request to its stored form
}

// bodyMax is the maximum size of a JSON request body, in bytes. It does not apply to streamed bodies.
const bodyMax = 1 << 20

// Decode reads a request into a struct, to which the parameter to must point. It rejects unknown fields, and values that are
// too long or not valid text. Errors never quote a value (docs/reference/api.md#requests).
func Decode(from Source, to any) error {
	err := decodeFields(from, to)
	if err == nil && from.ResolveID != nil {
		resolveIDs(to, from.ResolveID)
	}
	return err
}

func decodeFields(from Source, to any) error {
	v := reflect.ValueOf(to).Elem()
	fields := Fields(v.Type())
	for _, f := range fieldsAt(fields, Path) {
		if err := setField(v, f, from.Path(f.Name)); err != nil {
			return err
		}
	}
	for _, f := range fieldsAt(fields, Header) {
		if text := textproto.MIMEHeader(from.Header).Get(f.Name); text != "" {
			if err := setField(v, f, text); err != nil {
				return err
			}
		}
	}
	if err := decodeQuery(from.Query, fieldsAt(fields, Query), v); err != nil {
		return err
	}
	if streams := fieldsAt(fields, Stream); len(streams) > 0 {
		v.FieldByIndex(streams[0].Index).Set(reflect.ValueOf(from.Body))
		return nil
	}
	return decodeBody(from.Body, fieldsAt(fields, Body), to)
}

func decodeQuery(query string, fields []Field, to reflect.Value) error {
	values, err := url.ParseQuery(query)
	if err != nil {
		return problem.New(api.Invalid, "invalid URL query string").WithHint("each value must be percent-encoded")
	}
	for name := range values {
		if err := checkKnownNames(name, "query parameter", fields); err != nil {
			return err
		}
	}
	for _, f := range fields {
		given := values[f.Name]
		if len(given) > 1 {
			return problem.New(api.Invalid, "the query parameter %s is given more than once", f.Name)
		}
		if len(given) == 0 {
			continue
		}
		if err := setField(to, f, given[0]); err != nil {
			return err
		}
	}
	return nil
}

// checkKnownNames refuses a name that no field has.
func checkKnownNames(name, what string, fields []Field) error {
	for _, f := range fields {
		if f.Name == name {
			return nil
		}
	}
	err := problem.New(api.Invalid, "unknown %s %q", what, strict.Cut(name))
	if len(fields) == 0 {
		return err.WithHint("omit it; this endpoint accepts none")
	}
	return err.WithHint("use one of: %s", strings.Join(fieldNames(fields), ", "))
}

// setField parses the text of a path, header or query parameter, and stores the value in its struct field.
func setField(to reflect.Value, f Field, text string) error {
	v := to.FieldByIndex(f.Index)
	switch v.Kind() {
	case reflect.Int, reflect.Int64:
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil || n < 0 || n > int64(f.Max) {
			return problem.New(api.Invalid, "invalid %s: must be an integer from 0 to %d", f.Name, f.Max)
		}
		v.SetInt(n)
	case reflect.Bool:
		b, err := strconv.ParseBool(text)
		if err != nil {
			return problem.New(api.Invalid, "invalid %s: must be true or false", f.Name)
		}
		v.SetBool(b)
	default:
		v.SetString(text)
		return checkText(f, text)
	}
	return nil
}

// checkText rejects text that a database would refuse, or that is too long.
func checkText(f Field, text string) error {
	switch {
	case len(text) > f.Max:
		return problem.New(api.Invalid, "invalid %s: must be at most %d bytes", f.Name, f.Max)
	case !utf8.ValidString(text) || strings.Contains(text, "\x00"):
		return problem.New(api.Invalid, "invalid %s: must be valid text", f.Name)
	}
	return nil
}

func decodeBody(body io.Reader, fields []Field, to any) error {
	data, err := io.ReadAll(io.LimitReader(body, bodyMax+1))
	switch {
	case err != nil:
		return problem.New(api.Invalid, "the request body is truncated")
	case len(data) > bodyMax:
		return problem.New(api.TooLarge, "the request has more than %d bytes", bodyMax)
	case len(fields) == 0 && len(data) > 0:
		return problem.New(api.Invalid, "unexpected request body").WithHint("omit it; this endpoint accepts none")
	case len(data) == 0 && !slices.ContainsFunc(fields, func(f Field) bool { return f.Required }):
		return nil
	}
	var given map[string]jsontext.Value
	if err := json.Unmarshal(data, &given); err != nil || given == nil {
		return problem.New(api.Invalid, "invalid request body: must be a JSON object").WithHint("accepted fields: %s", strings.Join(fieldNames(fields), ", "))
	}
	for name := range given {
		if err := checkKnownNames(name, "field", fields); err != nil {
			return err
		}
	}
	for _, f := range fields {
		if _, ok := given[f.Name]; f.Required && !ok {
			return problem.New(api.Invalid, "the field %s is missing", f.Name)
		}
	}
	if err := json.Unmarshal(data, to, json.RejectUnknownMembers(true)); err != nil {
		return wrongType(err)
	}
	return checkTexts(fields, reflect.ValueOf(to).Elem())
}

func checkTexts(fields []Field, in reflect.Value) error {
	for _, f := range fields {
		if v := in.FieldByIndex(f.Index); v.Kind() == reflect.String {
			if err := checkText(f, v.String()); err != nil {
				return err
			}
		}
	}
	return nil
}

// wrongType returns the error for a JSON value of the wrong type. The error names the field but does not quote its value.
func wrongType(cause error) error {
	var at *json.SemanticError
	where := ""
	if errors.As(cause, &at) {
		where = strict.Cut(strings.ReplaceAll(strings.TrimPrefix(string(at.JSONPointer), "/"), "/", "."))
	}
	return problem.New(api.Invalid, "invalid type for field %s", where).
		WithHint("see /openapi.yaml for field types")
}
