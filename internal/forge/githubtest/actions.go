package githubtest

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// RequestToken is the prefix of a job's ACTIONS_ID_TOKEN_REQUEST_TOKEN. The name of the job's environment follows it.
const RequestToken = "request-token-"

// Actions adds workflow dispatch and an OIDC issuer to the fake. It executes nothing.
type Actions struct {
	Started chan *WorkflowRun

	server    *Server
	issuer    string
	runs      map[int64]*WorkflowRun
	responses []int
}

// A WorkflowRun is in progress until Complete is called.
type WorkflowRun struct {
	ID       int64
	Inputs   map[string]any
	TokenURL string // the job's ACTIONS_ID_TOKEN_REQUEST_URL

	server     *Server
	claims     object
	conclusion string
}

// EnableActions adds the GitHub Actions API to the fake. It can be called only once.
func (s *Server) EnableActions() *Actions {
	a := &Actions{Started: make(chan *WorkflowRun, 500), server: s, issuer: s.URL + "/_services/token", runs: map[int64]*WorkflowRun{}}
	s.Handle("POST /repos/{owner}/{repo}/actions/workflows/{workflow_id}/dispatches", "actions:write", a.dispatchWorkflow)
	s.Handle("GET /repos/{owner}/{repo}/actions/runs/{run_id}", "actions:read", func(c *Call) (int, any) {
		switch r := a.runs[c.pathNumber("run_id")]; {
		case r == nil:
			return notFound()
		case r.conclusion == "":
			return http.StatusOK, object{"id": r.ID, "status": "in_progress", "conclusion": nil}
		default:
			return http.StatusOK, object{"id": r.ID, "status": "completed", "conclusion": r.conclusion}
		}
	})
	for name, document := range map[string]object{
		"openid-configuration": {"issuer": a.issuer, "jwks_uri": a.issuer + "/.well-known/jwks"},
		"jwks":                 {"keys": []object{{"kty": "RSA", "e": "AQAB", "n": base64.RawURLEncoding.EncodeToString(appKey().N.Bytes())}}},
	} {
		s.Mux.HandleFunc("GET /_services/token/.well-known/"+name, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(s.encodeJSON(document)) })
	}
	return a
}

// RespondWith replaces the responses to the next dispatches, which still start their runs.
func (a *Actions) RespondWith(statuses ...int) {
	defer a.server.lock()()
	a.responses = statuses
}

func (a *Actions) dispatchWorkflow(c *Call) (int, any) {
	s, file := a.server, ".github/workflows/"+c.PathValue("workflow_id")
	ref := "refs/heads/" + strings.TrimPrefix(stringField(c.Body, "ref"), "refs/heads/")
	workflow, err := c.Repository.TryGit(nil, "show", ref+":"+file)
	if err != nil {
		return notFound()
	}
	inputs, _ := c.Body["inputs"].(object)
	for name := range inputs {
		if !strings.Contains(workflow, " "+name+":") || len(inputs) > 10 || len(s.encodeJSON(inputs)) > 65535 {
			return errorResponse(http.StatusUnprocessableEntity, "Unexpected inputs provided")
		}
	}
	id, workflowRef := s.newID(), c.Repository.Name+"/"+file+"@"+ref
	tokenPath := fmt.Sprintf("/_services/token/runs/%d", id)
	r := &WorkflowRun{ID: id, Inputs: inputs, TokenURL: s.URL + tokenPath + "?api-version=2.0", server: s, claims: object{
		"iss": a.issuer, "repository": c.Repository.Name, "repository_id": strconv.FormatInt(c.Repository.ID, 10), "event_name": "workflow_dispatch",
		"ref": ref, "workflow_ref": workflowRef, "job_workflow_ref": workflowRef, "run_id": strconv.FormatInt(id, 10), "run_attempt": "1"}}
	s.Mux.HandleFunc("GET "+tokenPath, r.serveToken)
	a.runs[id] = r
	a.Started <- r
	if next := a.responses; len(next) > 0 {
		a.responses = next[1:]
		return next[0], nil
	}
	if c.Body["return_run_details"] != true {
		return http.StatusNoContent, nil
	}
	path := fmt.Sprintf("/%s/actions/runs/%d", c.Repository.Name, id)
	return http.StatusOK, object{"workflow_run_id": id, "run_url": s.URL + "/api/v3/repos" + path, "html_url": s.URL + path}
}

func (r *WorkflowRun) serveToken(w http.ResponseWriter, req *http.Request) {
	environment, ok := strings.CutPrefix(req.Header.Get("Authorization"), "Bearer "+RequestToken)
	if !ok {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	_, _ = w.Write(r.server.encodeJSON(object{"value": r.Token(req.FormValue("audience"), object{"environment": environment})}))
}

// Token returns a new OIDC token. Each entry of changes replaces a claim, or removes the claim if the value is "". Like
// the tokens of Enterprise Server, the token has no check_run_id.
func (r *WorkflowRun) Token(audience string, changes map[string]any) string {
	claims := jwt.MapClaims{"aud": audience, "jti": rand.Text(), "iat": time.Now().Unix(), "exp": time.Now().Add(5 * time.Minute).Unix()}
	maps.Copy(claims, r.claims)
	maps.Copy(claims, changes)
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == "" })
	token, err := jwt.NewWithClaims(jwt.SigningMethodRS256, claims).SignedString(appKey())
	if err != nil {
		r.server.t.Fatalf("%v", err)
	}
	return token
}

// Complete ends the run with a conclusion such as success or cancelled.
func (r *WorkflowRun) Complete(conclusion string) {
	defer r.server.lock()()
	r.conclusion = conclusion
}
