package tfc

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Clients send no token to a log URL and replace its query, so the URL token is in the path.
func runLogs() []route {
	cursors := &logCursors{}
	read := func(r *request) (apiResponse, error) { return readRunLog(r, cursors) }
	return []route{{pattern: "GET /api/v2/runs/{run}/logs/{view}/{ticket}", do: read, open: true}}
}

const (
	startOfText = "\x02"
	endOfText   = "\x03"
	skipped     = "\n\n\n" // the CLIs drop the first three lines of an apply log

	// logWait is how long a read waits for output. An empty response makes clients back off.
	logWait = 20 * time.Second
)

// logViews lists the views of a run's log, each with its phase and the text that precedes the log. A log URL names its
// view and includes the reason why the run waits, so the preceding text never changes and a reader's offsets stay
// valid.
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
	queued := phase == run.PhasePlan && x.Stage == run.StagePlanQueued || phase == run.PhaseApply && x.Stage == run.StageApplyQueued
	if queued && x.Wait.Cause != "" && r.cliName() != "" {
		view += "~" + base64.RawURLEncoding.EncodeToString([]byte(describeWait(x.Wait)))
	}
	if format := r.logFormat(x, phase); format != formatText {
		view += "." + string(format)
	}
	urlToken, err := r.control.IssueURLToken(r.Context(), r.who, control.ToReadLog, x.ID)
	return r.absoluteURL("/api/v2/runs/" + publicID("run", x.ID) + "/logs/" + view + "/" + urlToken), err
}

// describeWait returns a line for the tools' output that is short enough for a URL.
func describeWait(w wait.Wait) string {
	if w.Cause == wait.Agent {
		return "Waiting for an agent: " + w.String()
	}
	return fmt.Sprintf("Waiting: %.500s; %.300s", w.Message, w.Hint)
}

// readRunLog serves a byte range of a framed log. Without a limit it sends all that exists.
func readRunLog(r *request, cursors *logCursors) (_ apiResponse, err error) {
	id, query := storedRunID("run", r.PathValue("run")), r.URL.Query()
	if r.who, err = r.control.RedeemURLToken(r.Context(), control.ToReadLog, id, r.PathValue("ticket")); err != nil {
		return apiResponse{}, err
	}
	name, format, _ := strings.Cut(r.PathValue("view"), ".")
	name, encoded, _ := strings.Cut(name, "~")
	notice, badNotice := base64.RawURLEncoding.DecodeString(encoded)
	view, known := logViews[name]
	if len(notice) > 0 {
		view.prefix += string(notice) + "\n\n"
	}
	source := r.logSource(id, logFormat(format), cursors)
	if !known || badNotice != nil || source == nil {
		return apiResponse{}, notFoundError()
	}
	offset, badOffset := strconv.ParseUint(cmp.Or(query.Get("offset"), "0"), 10, 62)
	limit, badLimit := strconv.ParseUint(cmp.Or(query.Get("limit"), "0"), 10, 62)
	if badOffset != nil || badLimit != nil {
		return apiResponse{}, problem.New(api.Invalid, "invalid log request: offset and limit must be integers, 0 or greater")
	}
	q := control.LogQuery{Phase: view.phase, Offset: int64(offset), Limit: int64(limit)}
	if limit > 0 && (view.prefix == startOfText || q.Offset >= int64(len(view.prefix))) {
		q.Wait = logWait
	}
	text, err := framedLog(source, view.prefix, q)
	return apiResponse{stream: func(w http.ResponseWriter) error {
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
			text, err = framedLog(source, view.prefix, q)
		}
		return err
	}}, err
}

// logSource returns the reader of a run's logs in a format, or nil if the format is unknown.
func (r *request) logSource(id string, format logFormat, cursors *logCursors) logSource {
	stored := func(q control.LogQuery) (control.Log, error) { return r.control.ReadLog(r.Context(), r.who, id, q) }
	switch format {
	case formatText:
		return stored
	case formatTags, formatJSON, formatRendered:
		key := id + "/" + r.PathValue("view") + "/" + r.who.ID
		return convertedLog{format: format, stored: stored, cursors: cursors, key: key, rendersPlan: func() (bool, error) {
			x, err := r.control.Run(r.Context(), r.who, id)
			return err == nil && clientRendersPlan(x), err
		}}.readAt
	}
	return nil
}

// framedLog returns part of prefix + log + ETX. The offset in q counts the prefix.
func framedLog(source logSource, prefix string, q control.LogQuery) ([]byte, error) {
	inPrefix := min(q.Offset, int64(len(prefix)))
	q.Offset -= inPrefix
	log, err := source(q)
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
