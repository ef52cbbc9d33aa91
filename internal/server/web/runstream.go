package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"net/http"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// streamLife ends a stream before proxies time it out. The browser reconnects, which also
// checks its session again.
const streamLife = 20 * time.Second

// An event is one server-sent event. The zero event means that nothing happened.
type event struct{ name, id, data string }

// streamEvents sends the server-sent events that next returns, until next has no event, an event is named "end", or
// streamLife has passed. The first call of next does not wait, so that its error can become the HTTP response.
func (s *server) streamEvents(r *request, next func(wait time.Duration) (event, error)) error {
	e, err := next(0)
	if err != nil {
		return err
	}
	r.w.Header().Set("Content-Type", "text/event-stream")
	r.w.Header().Set("X-Accel-Buffering", "no") // stops nginx from buffering the stream
	fmt.Fprint(r.w, ": connected\n\n")
	for deadline := time.Now().Add(streamLife); ; {
		if e.name != "" {
			data, _ := json.Marshal(e.data) // a string always encodes
			fmt.Fprintf(r.w, "event: %s\nid: %s\ndata: %s\n\n", e.name, e.id, data)
		}
		if http.NewResponseController(r.w).Flush() != nil || e.name == "end" || time.Now().After(deadline) {
			return nil
		}
		if e, err = next(time.Until(deadline)); err != nil && r.ctx.Err() == nil {
			s.Failed(r.Request, err)
		}
		if err != nil || e.name == "" {
			return nil
		}
	}
}

func (r *request) lastEventID() string {
	return cmp.Or(r.Header.Get("Last-Event-ID"), r.formField("after"))
}

// runVersion returns a text that changes whenever the run's page would change. Counting the run's events is not enough,
// because its blockers and its wait for an agent can change without an event.
func runVersion(x *postgres.Run) string {
	return fmt.Sprintf("%d.%d.%d", len(x.Events), len(x.Blockers(x.Now, time.Now())), crc32.ChecksumIEEE([]byte(x.Wait.String())))
}

func (s *server) streamRunStatus(r *request, x *postgres.Run) error {
	seen := r.lastEventID()
	return s.streamEvents(r, func(wait time.Duration) (event, error) {
		now, err := s.control.AwaitRun(r.ctx, r.who, x.ID, wait, func(x *postgres.Run) bool { return runVersion(x) != seen || x.Stage.Final() })
		switch {
		case err != nil:
		case runVersion(now) != seen:
			seen = runVersion(now)
			return event{"message", seen, now.StatusWord()}, nil
		case now.Stage.Final():
			return event{name: "end", id: seen}, nil
		}
		return event{}, err
	})
}

// streamLog sends a log as JSON strings. An event's ID is the byte offset to resume from.
func (s *server) streamLog(r *request, x *postgres.Run) error {
	offset, err := strconv.ParseInt(cmp.Or(r.lastEventID(), "0"), 10, 64)
	if err != nil {
		return problem.New(api.Invalid, "invalid log offset: must be a number")
	}
	var held []byte // the start of a character that the next chunk completes
	return s.streamEvents(r, func(wait time.Duration) (event, error) {
		log, err := s.control.ReadLog(r.ctx, r.who, x.ID, control.LogQuery{Phase: run.Phase(r.PathValue("phase")), Offset: offset + int64(len(held)), Wait: wait})
		if len(log.Text) == 0 && log.Complete {
			return event{name: "end", id: fmt.Sprint(offset)}, nil
		}
		if len(log.Text) == 0 {
			return event{}, err
		}
		var text []byte
		text, held = splitIncompleteRune(append(held, log.Text...))
		offset += int64(len(text))
		return event{"message", fmt.Sprint(offset), string(text)}, nil
	})
}

func splitIncompleteRune(text []byte) (complete, rest []byte) {
	for i := max(0, len(text)-utf8.UTFMax+1); i < len(text); i++ {
		if !utf8.FullRune(text[i:]) {
			return text[:i], text[i:]
		}
	}
	return text, nil
}

func (s *server) downloadLog(r *request, x *postgres.Run) error {
	return s.writeLog(r, x.ID, func(q control.LogQuery) (control.Log, error) { return s.control.ReadLog(r.ctx, r.who, x.ID, q) })
}

// writeLog sends the log of the path's phase as a download.
func (s *server) writeLog(r *request, id string, read func(control.LogQuery) (control.Log, error)) error {
	for q := (control.LogQuery{Phase: run.Phase(r.PathValue("phase"))}); ; {
		log, err := read(q)
		switch {
		case err != nil && q.Offset > 0:
			s.Failed(r.Request, err)
			panic(http.ErrAbortHandler) // a partial download must not look complete
		case err != nil:
			return err
		case q.Offset == 0:
			r.setAttachment(id+"-"+string(q.Phase)+".log", "text/plain; charset=utf-8")
		}
		n, err := r.w.Write(log.Text)
		q.Offset += int64(n)
		if err != nil || n == 0 || q.Offset >= log.Size {
			return nil
		}
	}
}
