package tfc

import (
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// Clients send no token to a log URL and replace its query, so the ticket is in the path.
func runLogs() []route {
	return []route{{pattern: "GET /api/v2/runs/{run}/logs/{view}/{ticket}", do: readRunLog, open: true}}
}

const (
	startOfText = "\x02"
	endOfText   = "\x03"
	skipped     = "\n\n\n" // the CLIs drop the first three lines of an apply log

	// logWait is how long a read waits for output. An empty response makes clients back off.
	logWait = 20 * time.Second
)

// logViews hold the text that precedes a log. The URL names the view, which keeps a
// reader's offsets stable.
var logViews = map[string]struct {
	phase  run.Phase
	prefix string
}{
	"plan":          {run.PhasePlan, startOfText},
	"apply":         {run.PhaseApply, startOfText + skipped},
	"apply-waiting": {run.PhaseApply, startOfText + skipped + "Waiting for approval. Send the run's URL above to a reviewer.\n\n"},
}

func (r *request) logURL(x *postgres.Run, phase run.Phase) (string, error) {
	view := string(phase)
	if phase == run.PhaseApply && x.Stage.Reviewable() && r.cliName() != "" {
		view = "apply-waiting"
	}
	ticket, err := r.control.Ticket(r.Context(), r.who, control.ToReadLog, x.ID)
	return r.address("/api/v2/runs/" + publicID("run", x.ID) + "/logs/" + view + "/" + ticket), err
}

// readRunLog serves a byte range of a framed log. Without a limit it sends all that exists.
func readRunLog(r *request) (_ answer, err error) {
	id, query := storedRunID("run", r.PathValue("run")), r.URL.Query()
	if r.who, err = r.control.Redeem(r.Context(), control.ToReadLog, id, r.PathValue("ticket")); err != nil {
		return answer{}, err
	}
	view, known := logViews[r.PathValue("view")]
	if !known {
		return answer{}, noSuchThing()
	}
	offset, badOffset := strconv.ParseUint(cmp.Or(query.Get("offset"), "0"), 10, 62)
	limit, badLimit := strconv.ParseUint(cmp.Or(query.Get("limit"), "0"), 10, 62)
	if badOffset != nil || badLimit != nil {
		return answer{}, problem.New(api.Invalid, "invalid log request: offset and limit must be integers, 0 or greater")
	}
	q := control.LogQuery{Phase: view.phase, Offset: int64(offset), Limit: int64(limit)}
	if limit > 0 && (view.prefix == startOfText || q.Offset >= int64(len(view.prefix))) {
		q.Wait = logWait
	}
	text, err := r.framedLog(id, view.prefix, q)
	return answer{stream: func(w http.ResponseWriter) error {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-store")
		if limit > 0 {
			w.Header().Set("Content-Length", strconv.Itoa(len(text)))
		}
		for len(text) > 0 && err == nil {
			// go-tfe hangs up after its first read, so a failed write is normal.
			if _, gone := w.Write(text); gone != nil || limit > 0 {
				break
			}
			q.Offset += int64(len(text))
			text, err = r.framedLog(id, view.prefix, q)
		}
		return err
	}}, err
}

// framedLog returns part of prefix + log + ETX. The offset in q counts the prefix.
func (r *request) framedLog(id, prefix string, q control.LogQuery) ([]byte, error) {
	inPrefix := min(q.Offset, int64(len(prefix)))
	q.Offset -= inPrefix
	log, err := r.control.ReadLog(r.Context(), r.who, id, q)
	if err != nil {
		return nil, err
	}
	text := append([]byte(prefix[inPrefix:]), log.Text...)
	if log.Complete && q.Offset+int64(len(log.Text)) == log.Size {
		text = append(text, endOfText...)
	}
	if q.Limit > 0 {
		text = text[:min(q.Limit, int64(len(text)))]
	}
	return text, nil
}
