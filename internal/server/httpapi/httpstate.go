package httpapi

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A backend serves the tools' "http" backend: one path per stack, with a method per operation. The
// tools define the protocol (docs/reference/state.md#http-backend).
type backend struct {
	*server
	do     func(w http.ResponseWriter, r *http.Request, who identity.Principal, stack string) error
	failed func(*http.Request, error)
}

// backendAction maps each HTTP method to its handler.
func (s *server) backendAction() map[string]func(http.ResponseWriter, *http.Request, identity.Principal, string) error {
	return map[string]func(http.ResponseWriter, *http.Request, identity.Principal, string) error{
		"GET": s.getState, "POST": s.postState, "PUT": s.postState, "DELETE": s.deleteState, "LOCK": s.lockState, "UNLOCK": s.unlockState,
	}
}

func (b backend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	err := b.handleRequest(w, r)
	if err == nil {
		return
	}
	b.failed(r, err)
	var cut *cutError
	var held *postgres.Held
	switch {
	case errors.As(err, &cut):
		panic(http.ErrAbortHandler)
	case errors.As(err, &held) && r.Method != http.MethodGet:
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusLocked)
		_, _ = w.Write(lockDocument(held.Lock))
		return
	case errors.Is(err, postgres.ErrRunsPaused):
		// When a lock is refused, the tools print only the ID of the held lock, so the explanation is sent as that ID.
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusLocked)
		_, _ = w.Write(lockDocument(postgres.Lock{ID: "none; " + err.Error() + "; " + problem.Hint(err)}))
		return
	case problem.Code(err) == api.Unauthenticated:
		w.Header().Set("WWW-Authenticate", `Basic realm="assize"`)
	}
	writeError(w, err)
}

// handleRequest authenticates first. The token is the password, and the user name is ignored.
func (b backend) handleRequest(w http.ResponseWriter, r *http.Request) error {
	token := bearerToken(r)
	if _, password, ok := r.BasicAuth(); ok {
		token = password
	}
	who, err := b.control.Authenticate(r.Context(), token)
	if err != nil {
		return err
	}
	var stack string
	err = b.control.View(r.Context(), func(v *postgres.View) error {
		o, err := v.Home(r.Context(), who, r.PathValue("organisation"))
		if err != nil {
			return err
		}
		s, err := v.StackByName(r.Context(), who, o.ID, r.PathValue("stack"))
		stack = s.ID
		return err
	})
	if err != nil {
		return err
	}
	return b.do(w, r, who, stack)
}

// A cutError is an error that occurred after the response began.
type cutError struct{ error }

func (e *cutError) Unwrap() error { return e.error }

func (s *server) getState(w http.ResponseWriter, r *http.Request, who identity.Principal, stack string) error {
	var current postgres.StateVersion
	err := s.control.View(r.Context(), func(v *postgres.View) (err error) {
		current, err = v.CurrentState(r.Context(), who, stack)
		return err
	})
	if problem.Code(err) == api.NotFound {
		w.WriteHeader(http.StatusNoContent) // the stack exists, but has no state yet
		return nil
	}
	if err != nil {
		return err
	}
	v, body, err := s.control.OpenState(r.Context(), who, current.ID)
	if err != nil {
		return err
	}
	defer body.Close()
	if sum, err := hex.DecodeString(v.MD5); err == nil {
		w.Header().Set("Content-MD5", base64.StdEncoding.EncodeToString(sum))
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.FormatInt(v.Size, 10))
	if _, err := io.Copy(w, body); err != nil {
		return &cutError{err}
	}
	return nil
}

// postState writes a version, taking all metadata from the content.
func (s *server) postState(w http.ResponseWriter, r *http.Request, who identity.Principal, stack string) error {
	if r.ContentLength > control.StateMax {
		return control.TooLarge()
	}
	q := control.StateRequest{Key: r.URL.Query().Get("ID"), FromContents: true}
	if checksum := r.Header.Get("Content-MD5"); checksum != "" {
		sum, err := base64.StdEncoding.DecodeString(checksum)
		if err != nil {
			return problem.New(api.Invalid, "invalid Content-MD5 header: must be base64")
		}
		q.MD5 = hex.EncodeToString(sum)
	}
	_, err := s.control.WriteState(r.Context(), who, stack, q, r.Body, control.StateMax)
	if err == nil {
		w.WriteHeader(http.StatusOK)
	}
	return err
}

// deleteState refuses to delete a state: versions are retained until the stack itself is deleted.
func (s *server) deleteState(w http.ResponseWriter, r *http.Request, who identity.Principal, stack string) error {
	err := s.control.View(r.Context(), func(v *postgres.View) error {
		_, err := v.CurrentState(r.Context(), who, stack)
		return err
	})
	switch {
	case problem.Code(err) == api.NotFound:
		w.WriteHeader(http.StatusOK) // there is no state to delete
		return nil
	case err != nil:
		return err
	}
	return problem.New(api.Refused, "cannot delete state: its versions are retained").
		WithHint("destroy its resources, or delete the stack")
}

// lockMax is the maximum size of a lock document, in bytes.
const lockMax = 64 << 10

// lockOf reads the document of a lock and the id in it. For an empty body the error
// wraps [io.EOF].
func lockOf(r *http.Request) (document []byte, id string, err error) {
	document, err = io.ReadAll(http.MaxBytesReader(nil, r.Body, lockMax))
	var lock struct{ ID, Operation, Info string }
	if err == nil && len(document) == 0 {
		return nil, "", problem.New(api.Invalid, "invalid lock: must be a JSON object with an ID, got %w", io.EOF)
	}
	if err == nil {
		err = json.Unmarshal(document, &lock)
	}
	// Reject a lock document that is not valid UTF-8. The store would drop the document, and with it the lock ID that
	// the tool's state writes must match.
	if err != nil || lock.ID == "" || !utf8.Valid(document) {
		return nil, "", problem.New(api.Invalid, "invalid lock: must be a JSON object with an ID, of at most %d bytes", lockMax)
	}
	return document, lock.ID, nil
}

func (s *server) lockState(w http.ResponseWriter, r *http.Request, who identity.Principal, stack string) error {
	document, _, err := lockOf(r)
	if err != nil {
		return err
	}
	var lock struct{ Operation, Info string }
	_ = json.Unmarshal(document, &lock) // it was read a moment ago
	err = s.control.UpdateStack(r.Context(), stack, func(u *postgres.Update) error {
		_, err := u.LockStack(r.Context(), who, stack, postgres.LockRequest{Reason: lock.Operation, Document: document, Purpose: lockPurpose(lock.Operation)})
		return err
	})
	if err == nil {
		w.WriteHeader(http.StatusOK)
	}
	return err
}

// lockPurpose classifies the operation that a tool names in its lock.
func lockPurpose(operation string) postgres.LockPurpose {
	switch operation {
	case "OperationTypeApply":
		return postgres.LockToApply
	case "OperationTypeRefresh", "taint", "untaint", "state-mv", "state-rm", "state-push", "state-replace-provider",
		"migration destination state":
		return postgres.LockToWrite
	case "OperationTypeInvalid": // the tools send this for import, but also for console
		return postgres.LockForAnyCommand
	}
	return postgres.LockToHold
}

func (s *server) unlockState(w http.ResponseWriter, r *http.Request, who identity.Principal, stack string) error {
	_, id, err := lockOf(r)
	switch {
	case errors.Is(err, io.EOF): // terraform force-unlock does not send the ID that it was given
		_, err = s.breakLock(r.Context(), who, v1.BreakLock{Stack: stack})
	case err == nil:
		err = s.control.UnlockKey(r.Context(), who, stack, id)
	}
	if err != nil {
		return err
	}
	w.WriteHeader(http.StatusOK)
	return nil
}

// lockDocument returns a lock in the tools' format: the document of the tool that took it, or an
// equivalent one.
func lockDocument(l postgres.Lock) []byte {
	if len(l.Document) > 0 {
		return l.Document
	}
	document, _ := json.Marshal(map[string]string{"ID": l.ShownKey(), "Operation": l.Reason, "Info": "", "Who": l.Holder.Name,
		"Version": "", "Created": l.Since.Format(time.RFC3339), "Path": ""})
	return document
}
