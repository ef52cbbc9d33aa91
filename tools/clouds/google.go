package clouds

import (
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"strconv"
	"strings"
)

// GoogleProvider returns the provider's block. Its universe_domain moves the default endpoints.
func (s *Server) GoogleProvider() string {
	return fmt.Sprintf(`provider "google" {
  project                = "demo"
  credentials            = %q
  universe_domain        = "gcp.test"
  pubsub_custom_endpoint = "http://%s/v1/"
}
`, s.account, googleAddress)
}

// An object is a file in Cloud Storage, where every bucket exists.
type object struct {
	bucket     string
	name       string
	generation string
	data       []byte
}

func (o object) metadata() document {
	return document{"bucket": o.bucket, "name": o.name, "generation": o.generation, "size": strconv.Itoa(len(o.data))}
}

func (s *Server) serveGoogle(w http.ResponseWriter, r *http.Request) {
	routes := http.NewServeMux()
	routes.HandleFunc("POST /upload/storage/v1/b/{bucket}/o", s.uploadObject)
	routes.HandleFunc("GET /storage/v1/b/{bucket}/o", s.listObjects)
	routes.HandleFunc("/storage/v1/b/{bucket}/o/{name...}", s.serveObject)
	routes.HandleFunc("/{bucket}/{name...}", s.serveObject)
	routes.HandleFunc("/v1/{name...}", func(w http.ResponseWriter, r *http.Request) {
		s.serveResource(w, r, document{"name": r.PathValue("name")})
	})
	routes.ServeHTTP(w, r)
}

func (s *Server) uploadObject(w http.ResponseWriter, r *http.Request) {
	_, parameters, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	parts := multipart.NewReader(r.Body, parameters["boundary"])
	o := object{bucket: r.PathValue("bucket")}
	part, err := parts.NextPart()
	if err == nil {
		o.name = fmt.Sprint(readDocument(part)["name"])
		part, err = parts.NextPart()
	}
	if err == nil {
		o.data, err = io.ReadAll(part)
	}

	key := o.bucket + "/" + o.name
	switch _, exists := s.objects[key]; {
	case err != nil:
		writeError(w, http.StatusBadRequest)
	case exists && r.URL.Query().Get("ifGenerationMatch") == "0":
		writeError(w, http.StatusPreconditionFailed)
	default:
		s.generation++
		o.generation = strconv.Itoa(s.generation)
		s.objects[key] = o
		writeDocument(w, o.metadata())
	}
}

func (s *Server) listObjects(w http.ResponseWriter, r *http.Request) {
	var items []document
	for key, o := range s.objects {
		if rest, ok := strings.CutPrefix(key, r.PathValue("bucket")+"/"+r.URL.Query().Get("prefix")); ok && !strings.Contains(rest, "/") {
			items = append(items, o.metadata())
		}
	}
	writeDocument(w, document{"items": items})
}

func (s *Server) serveObject(w http.ResponseWriter, r *http.Request) {
	key, query := r.PathValue("bucket")+"/"+r.PathValue("name"), r.URL.Query()
	switch o, exists := s.objects[key]; {
	case !exists:
		writeError(w, http.StatusNotFound)
	case query.Has("ifGenerationMatch") && query.Get("ifGenerationMatch") != o.generation:
		writeError(w, http.StatusPreconditionFailed)
	case r.Method == http.MethodDelete:
		delete(s.objects, key)
		w.WriteHeader(http.StatusNoContent)
	case query.Get("alt") == "json":
		writeDocument(w, o.metadata())
	default:
		w.Header().Set("X-Goog-Generation", o.generation)
		w.Header().Set("Content-Length", strconv.Itoa(len(o.data)))
		_, _ = w.Write(o.data) // the client reports a broken connection
	}
}
