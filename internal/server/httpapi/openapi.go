package httpapi

import (
	"bytes"
	"net/http"
	"reflect"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

// An openAPI is an OpenAPI document, with its fields in reading order.
type openAPI struct {
	Version    string                    `yaml:"openapi"`
	Info       map[string]any            `yaml:"info"`
	Security   []any                     `yaml:"security"`
	Paths      map[string]map[string]any `yaml:"paths"`
	Components map[string]any            `yaml:"components"`
}

// OpenAPI is the OpenAPI 3.1 document of the endpoints, as YAML (docs/reference/api.md#openapi).
func OpenAPI() ([]byte, error) {
	schemas := httpbind.Schemas{}
	failure := map[string]any{"description": "Error", "content": mediaContent("application/json", schemas.Of(reflect.TypeFor[v1.Error]()))}
	paths := map[string]map[string]any{}
	for _, e := range (&server{}).allEndpoints() {
		method, path, _ := strings.Cut(e.route, " ")
		if paths[path] == nil {
			paths[path] = map[string]any{}
		}
		paths[path][strings.ToLower(method)] = openAPIOperation(e, schemas)
	}
	var text bytes.Buffer
	to := yaml.NewEncoder(&text)
	to.SetIndent(2)
	err := to.Encode(openAPI{
		Version:  "3.1.0",
		Info:     map[string]any{"title": "Assize", "version": "1", "description": "The native API of an Assize server. See docs/reference/api.md for authentication, errors and pagination."},
		Security: []any{map[string]any{"token": []string{}}},
		Paths:    paths,
		Components: map[string]any{
			"schemas":         schemas,
			"responses":       map[string]any{"Error": failure},
			"securitySchemes": map[string]any{"token": map[string]any{"type": "http", "scheme": "bearer"}},
		},
	})
	return text.Bytes(), err
}

// openAPIOperation returns the OpenAPI operation for an endpoint.
func openAPIOperation(e endpoint, schemas httpbind.Schemas) map[string]any {
	name := e.in.Name()
	o := map[string]any{
		"operationId": strings.ToLower(name[:1]) + name[1:],
		"summary":     e.summary,
		"responses":   map[string]any{strconv.Itoa(e.status): successResponse(e, schemas), "default": map[string]any{"$ref": "#/components/responses/Error"}},
	}
	if e.needs != "" {
		o["description"] = "Needs the permission " + string(e.needs) + "."
	}
	var parameters []any
	for _, f := range httpbind.Fields(e.in) {
		switch f.Location {
		case httpbind.Path, httpbind.Query, httpbind.Header:
			parameters = append(parameters, map[string]any{"name": f.Name, "in": string(f.Location), "required": f.Required,
				"description": f.Doc, "schema": schemas.Bounded(f)})
		case httpbind.Stream:
			o["requestBody"] = map[string]any{"required": true, "description": f.Doc, "content": mediaContent(f.Name, map[string]any{})}
		}
	}
	if parameters != nil {
		o["parameters"] = parameters
	}
	if body := schemas.Request(e.in); body != nil {
		o["requestBody"] = map[string]any{"required": body["required"] != nil, "content": mediaContent("application/json", body)}
	}
	return o
}

func successResponse(e endpoint, schemas httpbind.Schemas) map[string]any {
	switch e.out {
	case reflect.TypeFor[nothing]():
		return map[string]any{"description": "done"}
	case reflect.TypeFor[stream]():
		return map[string]any{"description": "bytes", "content": mediaContent(e.media, map[string]any{})}
	}
	return map[string]any{"description": "done", "content": mediaContent("application/json", schemas.Of(e.out))}
}

func mediaContent(mediaType string, schema map[string]any) map[string]any {
	return map[string]any{mediaType: map[string]any{"schema": schema}}
}

func serveOpenAPI(w http.ResponseWriter, _ *http.Request) {
	text, err := OpenAPI()
	if err != nil {
		writeError(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/yaml")
	_, _ = w.Write(text) // the client has disconnected
}
