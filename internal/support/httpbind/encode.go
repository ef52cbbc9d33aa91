package httpbind

import (
	"bytes"
	"fmt"
	"io"
	"net/url"
	"reflect"
	"strings"

	"github.com/go-json-experiment/json"
)

// A Sent is an encoded HTTP request.
type Sent struct {
	Method string
	Target string // path and query
	Type   string // the body's media type; "" if there is no body
	Header map[string]string
	Body   io.Reader
}

// Encode converts a request struct to an HTTP request. It is the inverse of [Decode].
func Encode(r Request) (Sent, error) {
	v := reflect.ValueOf(r)
	fields := Fields(v.Type())
	method, path, _ := strings.Cut(r.Route(), " ")
	for _, f := range fieldsAt(fields, Path) {
		text := fmt.Sprint(v.FieldByIndex(f.Index))
		path = strings.ReplaceAll(path, "{"+f.Name+"}", url.PathEscape(text))
	}
	query := url.Values{}
	for _, f := range fieldsAt(fields, Query) {
		if value := v.FieldByIndex(f.Index); !value.IsZero() {
			query.Set(f.Name, fmt.Sprint(value))
		}
	}
	sent := Sent{Method: method, Target: path, Header: map[string]string{}}
	for _, f := range fieldsAt(fields, Header) {
		if value := v.FieldByIndex(f.Index); !value.IsZero() {
			sent.Header[f.Name] = fmt.Sprint(value)
		}
	}
	if len(query) > 0 {
		sent.Target += "?" + query.Encode()
	}
	if streams := fieldsAt(fields, Stream); len(streams) > 0 {
		sent.Type = streams[0].Name
		sent.Body, _ = v.FieldByIndex(streams[0].Index).Interface().(io.Reader)
		return sent, nil
	}
	if len(fieldsAt(fields, Body)) == 0 {
		return sent, nil
	}
	data, err := json.Marshal(r)
	sent.Type, sent.Body = "application/json", bytes.NewReader(data)
	return sent, err
}
