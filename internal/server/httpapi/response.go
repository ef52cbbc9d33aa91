package httpapi

import (
	"errors"
	"io"
	"net/http"
	"strconv"

	"github.com/go-json-experiment/json"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

// nothing is an empty response.
type nothing struct{}

// A stream is a response body that is not held in memory.
type stream struct {
	size  int64 // -1: not known
	write func(io.Writer) error
}

// notFoundError returns the error for an unknown path.
func notFoundError() *problem.Error {
	return problem.New(api.NotFound, "path not found").WithHint("see /openapi.yaml for the available endpoints")
}

// writeDocument sends a response. If it returns an error, nothing was sent.
func writeDocument(w http.ResponseWriter, status int, doc any) error {
	if _, ok := doc.(nothing); ok {
		w.WriteHeader(status)
		return nil
	}
	body, err := json.Marshal(doc, json.Deterministic(true))
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write(append(body, '\n')) // the client has disconnected
	return nil
}

// writeError sends an error response. Errors that are not problems are hidden, since they may quote
// anything.
func writeError(w http.ResponseWriter, err error) {
	public := problem.Public(err)
	doc := v1.Error{Code: problem.Code(err), Message: public.Message, Hint: public.Hint}
	if p, ok := errors.AsType[*problem.Error](err); ok {
		doc.LockHolder = p.LockHolder
	}
	if doc.Code == api.Unauthenticated {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	_ = writeDocument(w, doc.Code.Status(), doc) // an error document always encodes
}

// sendStream sends a stream. After an error it aborts the connection, the only way to signal that the
// partial response is invalid.
func (h handler) sendStream(w http.ResponseWriter, r *http.Request, s stream) {
	w.Header().Set("Content-Type", h.media)
	w.Header().Set("Cache-Control", "no-store")
	if s.size >= 0 {
		w.Header().Set("Content-Length", strconv.FormatInt(s.size, 10))
	}
	if err := s.write(w); err != nil {
		h.failed(r, err)
		panic(http.ErrAbortHandler)
	}
}
