package origin

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// sourceToken names the environment variable that holds the source server's token.
const sourceToken = "ASSIZE_IMPORT_TOKEN"

// onServer returns the state of one workspace, or of all workspaces in an organisation.
func onServer(ctx context.Context, u *url.URL, getenv func(string) string) ([]State, error) {
	organisation, workspace, _ := strings.Cut(strings.Trim(u.Path, "/"), "/")
	if organisation == "" || strings.Contains(workspace, "/") {
		return nil, unknownSourceError()
	}
	s, err := connectServer(ctx, u.Host, getenv)
	if err != nil {
		return nil, err
	}
	if workspace != "" {
		return s.workspaceState(ctx, organisation, workspace)
	}
	return s.organisationStates(ctx, organisation)
}

// connectServer finds the token and the API of a host.
func connectServer(ctx context.Context, host string, getenv func(string) string) (*server, error) {
	token := getenv(sourceToken)
	if token == "" {
		token = getenv(tokenVariable(host))
	}
	if token == "" {
		return nil, problem.New(api.Unauthenticated, "no token is set for %s", host).
			WithHint("set %s", sourceToken)
	}
	s := newServer(host, token)
	return s, s.discoverAPI(ctx)
}

// tokenVariable returns the name of the token variable that OpenTofu and Terraform use for a host.
func tokenVariable(host string) string {
	return "TF_TOKEN_" + strings.NewReplacer("-", "__", ".", "_").Replace(host)
}

// A workspace holds the fields that an import needs from a workspace document.
type workspace struct {
	ID, Name string
	// stateless is true if the workspace is known to have no state. A 404 for the state
	// does not show that: servers also return it when the token may not read the state.
	stateless bool
}

func newWorkspace(r Resource) workspace {
	w := workspace{ID: r.ID, Name: r.Name()}
	link := string(r.Relationships["current-state-version"].Data)
	resources, _ := r.Attributes["resource-count"].(float64)
	allowed, stated := r.Object("permissions")["can-read-state-versions"].(bool)
	switch {
	case resources > 0 || link != "" && link != "null":
	case stated:
		w.stateless = allowed
	default:
		w.stateless = link == "null"
	}
	return w
}

func (s *server) workspaceState(ctx context.Context, organisation, name string) ([]State, error) {
	var doc struct{ Data Resource }
	err := s.getJSON(ctx, "organizations/"+url.PathEscape(organisation)+"/workspaces/"+url.PathEscape(name), &doc)
	if err != nil {
		return nil, err
	}
	return []State{s.currentState(organisation, newWorkspace(doc.Data))}, nil
}

func (s *server) organisationStates(ctx context.Context, organisation string) ([]State, error) {
	page, err := s.listResources(ctx, "organizations/"+url.PathEscape(organisation)+"/workspaces")
	var all []State
	for _, w := range page.Data {
		all = append(all, s.currentState(organisation, newWorkspace(w)))
	}
	return all, err
}

func (s *server) listResources(ctx context.Context, path string) (Page, error) {
	return ReadList(path, func(address string, page any) error { return s.getJSON(ctx, address, page) })
}

// currentState returns a workspace's current state.
func (s *server) currentState(organisation string, w workspace) State {
	return State{Name: w.Name, Source: "tfe://" + s.host + "/" + organisation + "/" + w.Name,
		Open: func(ctx context.Context) (io.ReadCloser, error) { return s.downloadState(ctx, w) }}
}

// ErrNone is the cause of the error for a source with no state yet.
var ErrNone = errors.New("no state yet")

func (s *server) downloadState(ctx context.Context, w workspace) (io.ReadCloser, error) {
	var doc struct {
		Data struct {
			Attributes struct {
				Download string `json:"hosted-state-download-url"`
			}
		}
	}
	err := s.getJSON(ctx, "workspaces/"+url.PathEscape(w.ID)+"/current-state-version", &doc)
	if problem.Code(err) == api.NotFound && w.stateless {
		return nil, problem.New(api.NotFound, "%s has %w", w.Name, ErrNone)
	}
	var res *http.Response
	if err == nil {
		res, err = s.openURL(ctx, doc.Data.Attributes.Download)
	}
	if problem.Code(err) == api.NotFound {
		return nil, problem.New(api.NotFound, "cannot read the state of %s: the token lacks permission, or the state is missing", w.Name).
			WithHint("set %s to a token with permission to read state versions", sourceToken)
	}
	if err != nil {
		return nil, err
	}
	return res.Body, nil
}
