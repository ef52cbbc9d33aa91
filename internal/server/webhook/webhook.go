// Package webhook receives the events of forges (docs/reference/forges.md#webhooks).
package webhook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"sync/atomic"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	bodyMax = 25 << 20 // GitHub drops larger events
	// A request body is buffered before it can be authenticated, so only a few large bodies may be read at once.
	largeBody   = 1 << 20
	largeBodies = 4
)

// A Receiver serves /webhooks/.
type Receiver struct {
	Control *control.Control
	Store   *postgres.Store
	Count   func(result string)
	Failed  func(*http.Request, error)
	large   atomic.Int32
}

// Register adds the routes to mux.
func (h *Receiver) Register(mux *http.ServeMux) {
	mux.HandleFunc("POST /webhooks/github", h.serveDelivery)
	mux.HandleFunc("POST /webhooks/{kind}/{forge}", h.serveDelivery)
}

func (h *Receiver) serveDelivery(w http.ResponseWriter, r *http.Request) {
	result, err := h.receiveDelivery(w, r)
	if err == nil {
		h.Count(result)
		w.WriteHeader(http.StatusAccepted)
		fmt.Fprintln(w, result)
		return
	}
	h.Failed(r, err)
	statuses := map[api.Code]int{api.Unauthenticated: http.StatusUnauthorized, api.Invalid: http.StatusBadRequest, api.TooLarge: http.StatusRequestEntityTooLarge}
	if status, ok := statuses[problem.Code(err)]; ok {
		h.Count("rejected")
		http.Error(w, err.Error(), status)
		return
	}
	h.Count("error")
	http.Error(w, "cannot store the event; see the server log", http.StatusServiceUnavailable)
}

func (h *Receiver) receiveDelivery(w http.ResponseWriter, r *http.Request) (result string, _ error) {
	unsigned := problem.New(api.Unauthenticated, "unknown forge or invalid signature; check the webhook's URL and secret")
	app, _ := strconv.ParseInt(r.Header.Get("X-GitHub-Hook-Installation-Target-ID"), 10, 64) // 0 matches no App
	forges, err := h.Control.OpenForges(r.Context(), postgres.ConnectionFilter{ID: r.PathValue("forge"), AppID: app})
	if len(forges) == 0 {
		return "", cmp.Or[error](err, unsigned)
	}
	if r.ContentLength < 0 || r.ContentLength > largeBody {
		defer h.large.Add(-1)
		if h.large.Add(1) > largeBodies {
			return "", problem.New(api.Limited, "too many large webhooks at once")
		}
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, bodyMax))
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return "", problem.New(api.TooLarge, "the event is larger than %d MiB", bodyMax>>20)
	} else if err != nil {
		return "", problem.New(api.Invalid, "cannot read the event")
	}
	for _, f := range forges { // App IDs are unique only within one GitHub server
		delivery, ok := f.Host.VerifyWebhook(r.Header, body)
		if !ok {
			continue
		}
		if result, err = h.storeEvent(r, f, delivery, body); err != nil {
			return "", err
		}
	}
	if result == "" {
		for _, f := range forges {
			h.noteStatus(r, h.Store.MarkWebhookFailure(r.Context(), f.ID, forge.InvalidSignature))
		}
		return "", unsigned
	}
	return result, nil
}

// storeEvent queues the event's work before it records the delivery. A crash in between
// repeats the work, which is idempotent, instead of losing it.
func (h *Receiver) storeEvent(r *http.Request, f control.OpenForge, delivery string, body []byte) (string, error) {
	ctx := r.Context()
	if delivery == "" || len(delivery) > 100 {
		return "", problem.New(api.Invalid, "invalid delivery ID: must be 1 to 100 characters")
	}
	e, err := f.Host.Event(r.Header, body)
	if err != nil {
		return "", problem.New(api.Invalid, "invalid event: the webhook's content type must be application/json")
	}
	repository, seen, err := h.Store.FindWebhook(ctx, f.ID, delivery, e.Repository)
	if repository != "" {
		h.noteStatus(r, h.Store.MarkWebhookReceived(ctx, f.ID, repository))
	}
	switch {
	case err != nil, seen:
		return "duplicate", err
	case e.Sync:
		err = h.Store.QueueForgeSync(ctx, f.ID)
	case repository != "" && (e.Rerun != "" || e.Checked != ""):
		err = h.queueForCommit(ctx, repository, e)
	case repository != "":
		err = h.Store.QueueReconcile(ctx, repository, e.Hint)
	default:
		return "ignored", nil
	}
	if err != nil {
		return "", err
	}
	return "accepted", h.Store.RecordWebhook(ctx, f.ID, delivery)
}

// noteStatus logs a failure to store a webhook's status. The status is only shown, so the failure must not change the response.
func (h *Receiver) noteStatus(r *http.Request, err error) {
	if err != nil {
		h.Failed(r, err)
	}
}

// queueForCommit queues a plan command, or a hint, for the open pull requests at the event's commit.
func (h *Receiver) queueForCommit(ctx context.Context, repository string, e forge.Event) error {
	open, err := h.Store.KnownPullRequests(ctx, repository)
	for _, pr := range open {
		switch pr.Head {
		case e.Rerun:
			subject := v1.RolloutPullRequest + "/" + strconv.Itoa(pr.Number)
			err = errors.Join(err, h.Store.QueueSubject(ctx, repository, subject, hosted.Command{Verb: "plan", RerunBy: e.RerunBy}))
		case e.Checked:
			err = errors.Join(err, h.Store.QueueReconcile(ctx, repository, forge.Hint{PullRequest: pr.Number}))
		}
	}
	return err
}
