package tfc

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func runEvents() []route {
	return []route{
		{pattern: "GET /api/v2/runs/{run}/run-events", do: listRunEvents},
		{pattern: "GET /api/v2/run-events/{event}", do: readRunEvent},
		{pattern: "GET /api/v2/runs/{run}/comments", do: listComments},
		{pattern: "POST /api/v2/runs/{run}/comments", do: createComment},
		{pattern: "GET /api/v2/comments/{comment}", do: readComment},
	}
}

type runEventDoc struct {
	ID          string       `jsonapi:"primary,run-events"`
	Action      string       `jsonapi:"attr,action"`
	Description string       `jsonapi:"attr,description,omitempty"`
	CreatedAt   time.Time    `jsonapi:"attr,created-at,iso8601"`
	Actor       *lockingUser `jsonapi:"relation,actor"`
	Comment     *commentDoc  `jsonapi:"relation,comment"`
}

type commentDoc struct {
	ID   string `jsonapi:"primary,comments"`
	Body string `jsonapi:"attr,body"`
}

// newActorDoc returns nil for the server and its runners.
func newActorDoc(p identity.Principal) *lockingUser {
	if p.Kind == identity.Server || p.Kind == identity.Runner {
		return nil
	}
	return &lockingUser{ID: p.ID, Username: cmp.Or(p.Name, p.ID)}
}

// newRunEventDocs returns a run's history. IDs end in the event's index.
func newRunEventDocs(x *postgres.Run) (docs []*runEventDoc) {
	for i, e := range x.Events {
		id := x.ID + "-" + strconv.Itoa(i)
		d := &runEventDoc{ID: publicID("event", id), Action: e.Action, CreatedAt: e.At, Actor: newActorDoc(e.By)}
		if e.Comment != "" {
			d.Comment = &commentDoc{ID: publicID("comment", id), Body: e.Comment}
		}
		docs = append(docs, d)
	}
	return docs
}

func commentsOf(events []*runEventDoc) (docs []*commentDoc) {
	for _, e := range events {
		if e.Comment != nil {
			docs = append(docs, e.Comment)
		}
	}
	return docs
}

// pathEvent returns the event that the path's {event} or {comment} belongs to.
func (r *request) pathEvent(kind string) (*runEventDoc, error) {
	id := r.PathValue(kind)
	x, err := r.control.Run(r.Context(), r.who, storedRunID(kind, id[:max(0, strings.LastIndex(id, "-"))]))
	if err != nil {
		return nil, err
	}
	for _, e := range newRunEventDocs(x) {
		if e.ID == id || e.Comment != nil && e.Comment.ID == id {
			return e, nil
		}
	}
	return nil, notFoundError()
}

func listRunEvents(r *request) (apiResponse, error) {
	x, err := r.pathRun("run")
	if err != nil {
		return apiResponse{}, err
	}
	events := newRunEventDocs(x)
	if x.Stage == run.StageQueued && x.Wait.Cause != "" && r.cliName() != "" {
		// Report why the run waits through a made-up event: tofu and terraform read no log of a pending run, but they
		// print the description of an event with this action.
		events = append(events, &runEventDoc{ID: publicID("event", x.ID+"-wait"), Action: "changed_task_enforcements",
			Description: describeWait(x.Wait), CreatedAt: x.Time("created")})
	}
	return okResponse(events), nil
}

func readRunEvent(r *request) (apiResponse, error) {
	e, err := r.pathEvent("event")
	return okResponse(e), err
}

func listComments(r *request) (apiResponse, error) {
	x, err := r.pathRun("run")
	if err != nil {
		return apiResponse{}, err
	}
	return pageResponse(commentsOf(newRunEventDocs(x)), page{}).withoutPagination(), nil
}

func readComment(r *request) (apiResponse, error) {
	e, err := r.pathEvent("comment")
	if err != nil {
		return apiResponse{}, err
	}
	return okResponse(e.Comment), nil
}

func createComment(r *request) (apiResponse, error) {
	var wanted commentDoc
	if err := r.decodeBody(&wanted); err != nil {
		return apiResponse{}, err
	}
	x, err := r.control.CommentOnRun(r.Context(), r.who, storedRunID("run", r.PathValue("run")), wanted.Body)
	if err != nil {
		return apiResponse{}, err
	}
	return createdResponse(newRunEventDocs(x)[len(x.Events)-1].Comment), nil
}
