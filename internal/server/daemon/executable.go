package daemon

import (
	"net/http"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/executable"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

var attemptID = lazy.Regexp(`^\w{1,64}$`)

// serveExecutable sends the runner's executable to a sandbox. The file is no secret; the request needs the ID of a run
// attempt only to keep strangers from using the bandwidth.
func (s *Server) serveExecutable(w http.ResponseWriter, r *http.Request) {
	if err := s.sendExecutable(w, r); err != nil {
		s.logFailure(r, err)
		// curl retries after this status, and may then reach another replica.
		http.Error(w, "this replica cannot serve that executable", http.StatusServiceUnavailable)
	}
}

func (s *Server) sendExecutable(w http.ResponseWriter, r *http.Request) error {
	if waiting, err := s.store.AwaitsRunner(r.Context(), attemptID().FindString(r.PathValue("attempt"))); err != nil {
		return err
	} else if !waiting {
		serveNotFound(w, r)
		return nil
	}
	if digest, err := executable.Digest(); err != nil {
		return err
	} else if digest != r.PathValue("digest") {
		return problem.New(api.Unavailable, "a sandbox requested another build; this is expected only during an upgrade")
	}
	file, err := executable.Open()
	if err != nil {
		return err
	}
	defer file.Close()
	http.ServeContent(w, r, "", time.Time{}, file)
	return nil
}
