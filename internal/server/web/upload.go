package web

import (
	"errors"
	"io"
	"net/http"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// archiveMax limits the body of an upload, in bytes. It exceeds the archive limit of package control, so that the user
// gets that package's error message.
const archiveMax = 102 << 20

// withArchive lets a route accept a multipart form that ends with a file.
func withArchive(rt route) route {
	handle := rt.handle
	rt.bodyMax = archiveMax
	rt.handle = func(r *request) error {
		if err := r.readUntilFile(); err != nil {
			return err
		}
		err := handle(r)
		if err != nil {
			// Drain the body, because a browser that is still sending would not show the error page.
			_, _ = io.Copy(io.Discard, r.Body)
		}
		return err
	}
	return rt
}

// readUntilFile reads a multipart form's fields, and leaves its file in r.archive. The file
// is streamed because ParseMultipartForm would store it on disk unencrypted.
func (r *request) readUntilFile() error {
	parts, err := r.MultipartReader()
	if errors.Is(err, http.ErrNotMultipart) {
		return nil
	}
	invalid := problem.New(api.Invalid, "invalid form: malformed, or its fields exceed %d MiB", formMax>>20).WithHint("go back and check your input")
	if err != nil {
		return invalid
	}
	for left := int64(formMax); left > 0; {
		part, err := parts.NextPart()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return invalid
		}
		if part.FileName() != "" {
			r.archive = part
			return nil
		}
		value, err := io.ReadAll(io.LimitReader(part, left))
		if err != nil {
			return invalid
		}
		// Charging 100 extra bytes for each field also limits the number of fields.
		left -= int64(len(part.FormName())+len(value)) + 100
		r.PostForm.Add(part.FormName(), string(value))
		r.Form.Add(part.FormName(), string(value))
	}
	return invalid
}
