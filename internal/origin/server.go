package origin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
)

// sourceToken is the variable with the token of the server that states come from.
const sourceToken = "ASSIZE_IMPORT_TOKEN"

// onServer is one workspace, or all of an organisation.
func onServer(ctx context.Context, u *url.URL, getenv func(string) string) ([]State, error) {
	organisation, workspace, _ := strings.Cut(strings.Trim(u.Path, "/"), "/")
	if organisation == "" || strings.Contains(workspace, "/") {
		return nil, unknown()
	}
	token := getenv(sourceToken)
	if token == "" {
		token = getenv(tokenVariable(u.Host))
	}
	if token == "" {
		return nil, problem.New(api.Unauthenticated, "no token is set for %s", u.Host).
			WithHint("set %s", sourceToken)
	}
	s := &server{host: u.Host, token: func() string { return token }, http: patient()}
	if err := s.discover(ctx); err != nil {
		return nil, err
	}
	if workspace != "" {
		return s.workspace(ctx, organisation, workspace)
	}
	return s.workspaces(ctx, organisation)
}

// tokenVariable is the one of OpenTofu and Terraform.
func tokenVariable(host string) string {
	return "TF_TOKEN_" + strings.NewReplacer("-", "__", ".", "_").Replace(host)
}

// A workspace holds the fields of a workspace document that an import needs.
type workspace struct {
	ID         string
	Attributes struct {
		Name        string
		Resources   int `json:"resource-count"`
		Permissions struct {
			ReadState *bool `json:"can-read-state-versions"`
		}
	}
	Relationships struct {
		State struct{ Data json.RawMessage } `json:"current-state-version"`
	}
}

// stateless reports whether the workspace is known to have no state. A 404 for the state
// does not show that: servers also return it when the token may not read the state.
func (w workspace) stateless() bool {
	link := string(w.Relationships.State.Data)
	if w.Attributes.Resources > 0 || link != "" && link != "null" {
		return false
	}
	if allowed := w.Attributes.Permissions.ReadState; allowed != nil {
		return *allowed
	}
	return link == "null"
}

func (s *server) workspace(ctx context.Context, organisation, name string) ([]State, error) {
	var doc struct{ Data workspace }
	err := s.get(ctx, "organizations/"+url.PathEscape(organisation)+"/workspaces/"+url.PathEscape(name), &doc)
	if err != nil {
		return nil, err
	}
	return []State{s.state(organisation, doc.Data)}, nil
}

// pagesMax bounds a list that never ends.
const pagesMax = 10000

func (s *server) workspaces(ctx context.Context, organisation string) ([]State, error) {
	var all []State
	list := "organizations/" + url.PathEscape(organisation) + "/workspaces?page%5Bsize%5D=100&page%5Bnumber%5D="
	seen := map[string]bool{}
	for next := list + "1"; next != ""; {
		if seen[next] || len(seen) == pagesMax {
			return nil, problem.New(api.Unavailable, "the workspace list of %s repeats or exceeds %d pages", s.host, pagesMax).
				WithHint("name the workspaces with --list")
		}
		seen[next] = true
		var doc struct {
			Data  []workspace
			Links struct{ Next string }
			Meta  struct {
				Pagination struct {
					Next int `json:"next-page"`
				}
			}
		}
		if err := s.get(ctx, next, &doc); err != nil {
			return nil, err
		}
		if doc.Data == nil {
			return nil, s.malformed()
		}
		for _, w := range doc.Data {
			all = append(all, s.state(organisation, w))
		}
		next = doc.Links.Next
		if number := doc.Meta.Pagination.Next; number > 0 {
			next = list + strconv.Itoa(number)
		}
	}
	return all, nil
}

// state is the current one of a workspace.
func (s *server) state(organisation string, w workspace) State {
	return State{Name: w.Attributes.Name, Source: "tfe://" + s.host + "/" + organisation + "/" + w.Attributes.Name,
		Open: func(ctx context.Context) (io.ReadCloser, error) { return s.download(ctx, w) }}
}

// ErrNone is the cause of an error that says that there is no state yet.
var ErrNone = errors.New("no state yet")

func (s *server) download(ctx context.Context, w workspace) (io.ReadCloser, error) {
	var doc struct {
		Data struct {
			Attributes struct {
				Download string `json:"hosted-state-download-url"`
			}
		}
	}
	err := s.get(ctx, "workspaces/"+url.PathEscape(w.ID)+"/current-state-version", &doc)
	if problem.Code(err) == api.NotFound && w.stateless() {
		return nil, problem.New(api.NotFound, "%s has %w", w.Attributes.Name, ErrNone)
	}
	var res *http.Response
	if err == nil {
		res, err = s.open(ctx, doc.Data.Attributes.Download)
	}
	if problem.Code(err) == api.NotFound {
		return nil, problem.New(api.NotFound, "cannot read the state of %s: the token lacks permission, or the state is missing", w.Attributes.Name).
			WithHint("set %s to a token with permission to read state versions", sourceToken)
	}
	if err != nil {
		return nil, err
	}
	return res.Body, nil
}
