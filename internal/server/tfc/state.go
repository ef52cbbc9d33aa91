package tfc

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

func stateVersions() []route {
	const version = "/api/v2/state-versions/{version}"
	return []route{
		{pattern: "POST /api/v2/workspaces/{workspace}/state-versions", do: createStateVersion},
		{pattern: "PATCH /api/v2/workspaces/{workspace}/state-versions", do: rollbackState},
		{pattern: "GET /api/v2/workspaces/{workspace}/current-state-version", do: currentStateVersion},
		{pattern: "GET /api/v2/state-versions", do: listStateVersions},
		{pattern: "GET " + version, do: readStateVersion},
		{pattern: "GET " + version + "/download", do: downloadState},
		{pattern: "GET " + version + "/json-download", do: downloadStateJSON},
		{pattern: "PUT /api/v2/state-uploads/{secret}", do: uploadState, open: true},
	}
}

// stateDocumentMax is the maximum size of a document that contains a state, in bytes. It fits a 32
// MiB state twice in base64: raw and as JSON state.
const stateDocumentMax = 96 << 20

// lightMax is the size in bytes up to which any number of documents may be in memory at once.
const lightMax = 2 << 20

// A stateVersionDoc is a version of the state of a workspace.
type stateVersionDoc struct {
	ID               string       `jsonapi:"primary,state-versions"`
	CreatedAt        time.Time    `jsonapi:"attr,created-at,iso8601"`
	Status           string       `jsonapi:"attr,status"`
	Serial           int64        `jsonapi:"attr,serial"`
	Lineage          string       `jsonapi:"attr,lineage"`
	Size             int64        `jsonapi:"attr,size"`
	Download         string       `jsonapi:"attr,hosted-state-download-url,omitempty"`
	JSONDownload     string       `jsonapi:"attr,hosted-json-state-download-url,omitempty"`
	Upload           string       `jsonapi:"attr,hosted-state-upload-url,omitempty"`
	JSONUpload       string       `jsonapi:"attr,hosted-json-state-upload-url,omitempty"`
	Intermediate     bool         `jsonapi:"attr,intermediate"`
	Processed        bool         `jsonapi:"attr,resources-processed"`
	Format           int          `jsonapi:"attr,state-version"`
	TerraformVersion string       `jsonapi:"attr,terraform-version"`
	RollbackOf       string       `jsonapi:"attr,rollback-of,omitempty"`
	CreatedBy        *lockingUser `jsonapi:"relation,created-by"`
	Run              *lockingRun  `jsonapi:"relation,run,omitempty"`
	Outputs          []*outputDoc `jsonapi:"relation,outputs"`
}

// outputsShown limits the outputs that a version references, which keeps a page of versions small.
// Another endpoint lists them all.
const outputsShown = 1000

// newStateVersionDoc builds the same document for every caller. Permissions are checked at download.
func (r *request) newStateVersionDoc(v postgres.StateVersion) *stateVersionDoc {
	d := &stateVersionDoc{ID: v.ID, CreatedAt: v.Created, Status: string(v.Status), Serial: v.Serial, Lineage: v.Lineage, Size: v.Size,
		Intermediate: v.Intermediate, Format: v.Format, TerraformVersion: v.Tool, RollbackOf: v.CopyOf,
		CreatedBy: &lockingUser{ID: v.Writer.ID, Username: v.Writer.Name}}
	if v.Writer.Kind == identity.Runner {
		d.Run = &lockingRun{ID: publicID("run", v.Writer.ID)}
	}
	if v.Status != state.Finalized {
		return d
	}
	d.Processed = true
	d.Download = r.absoluteURL(r.apiBase() + "state-versions/" + v.ID + "/download")
	if v.JSON != "" {
		d.JSONDownload = r.absoluteURL("/api/v2/state-versions/" + v.ID + "/json-download")
	}
	for i := range min(v.Kept.Outputs, outputsShown) {
		d.Outputs = append(d.Outputs, &outputDoc{ID: outputID(v.ID, i)})
	}
	return d
}

// absoluteURL returns the absolute URL of a path for the requesting client, since some clients cannot
// resolve relative URLs.
func (r *request) absoluteURL(path string) string {
	scheme := "http"
	if r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https" {
		scheme = "https"
	}
	return scheme + "://" + r.Host + path
}

// A newStateDoc is a request to create a state version. It bypasses the JSON:API library, which
// uses many times the document's size in memory and decodes serials as floats.
type newStateDoc struct {
	Serial       *int64  `json:"serial"`
	MD5          *string `json:"md5"`
	Lineage      string  `json:"lineage"`
	Force        bool    `json:"force"`
	Intermediate bool    `json:"intermediate"`
	State        *string `json:"state"`              // base64
	JSON         string  `json:"json-state"`         // base64
	Outputs      string  `json:"json-state-outputs"` // base64
}

func decodeNewState(data []byte) (newStateDoc, error) {
	var body struct {
		Data struct {
			Type       string      `json:"type"`
			Attributes newStateDoc `json:"attributes"`
		} `json:"data"`
	}
	err := json.Unmarshal(data, &body)
	if err == nil && body.Data.Type != "state-versions" {
		err = errors.New("unexpected type")
	}
	if err != nil {
		return newStateDoc{}, notOfType(err, "state-versions")
	}
	return body.Data.Attributes, nil
}

// toRequest converts the document for control. The state's content is nil if it will be uploaded
// separately.
func (d newStateDoc) toRequest() (control.StateRequest, []byte, error) {
	if d.Serial == nil || d.MD5 == nil {
		return control.StateRequest{}, nil, problem.New(api.Invalid, "a state version needs serial and md5")
	}
	q := control.StateRequest{Write: state.Write{Serial: *d.Serial, MD5: *d.MD5, Lineage: d.Lineage, Force: d.Force}, Intermediate: d.Intermediate}
	var err error
	if q.Outputs, err = decodeBase64("json-state-outputs", d.Outputs); err != nil {
		return q, nil, err
	}
	if q.JSON, err = decodeBase64("json-state", d.JSON); err != nil || d.State == nil {
		return q, nil, err
	}
	text, err := decodeBase64("state", *d.State)
	return q, append([]byte{}, text...), err
}

func decodeBase64(what, text string) ([]byte, error) {
	data, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, problem.New(api.Invalid, "invalid %s: must be base64", what)
	}
	return data, nil
}

func createStateVersion(r *request) (apiResponse, error) {
	stack := r.PathValue("workspace")
	created, err := r.writeStateVersion(stack)
	return created, r.unlockIfRefused(stack, err)
}

func (r *request) writeStateVersion(stack string) (apiResponse, error) {
	if r.ContentLength < 0 || r.ContentLength > lightMax {
		// Authorize before queueing for a large upload, so that unauthorized callers cannot block other uploads.
		err := r.view(func(v *postgres.View) error { return v.MayWriteState(r.Context(), r.who, stack) })
		if err != nil {
			return apiResponse{}, err
		}
		release, err := r.control.Heavy(r.Context())
		if err != nil {
			return apiResponse{}, err
		}
		defer release()
		r.Body = deadlineBody{r.Body, time.Now(), new(int64)}
	}
	data, err := r.readBody(stateDocumentMax)
	if err != nil {
		return apiResponse{}, err
	}
	doc, err := decodeNewState(data)
	if err != nil {
		return apiResponse{}, err
	}
	q, text, err := doc.toRequest()
	if err != nil {
		return apiResponse{}, err
	}
	if text != nil {
		v, err := r.control.WriteState(r.Context(), r.who, stack, q, bytes.NewReader(text), control.InlineMax)
		return createdResponse(r.newStateVersionDoc(v)), err
	}
	v, secrets, err := r.control.BeginState(r.Context(), r.who, stack, q)
	if err != nil {
		return apiResponse{}, r.requestInline(stack, err)
	}
	created := r.newStateVersionDoc(v)
	created.Upload = r.absoluteURL("/api/v2/state-uploads/" + secrets.State)
	created.JSONUpload = r.absoluteURL("/api/v2/state-uploads/" + secrets.JSON)
	return createdResponse(created), nil
}

// The minimum transfer rate for a large state document, since other large uploads wait while it is read.
const (
	bodyGrace   = 10 * time.Second // initial allowance
	bodyMinRate = 256 << 10        // minimum bytes per second after that
)

// A deadlineBody body enforces a minimum transfer rate: two slow bodies could block all other large
// uploads for hours (docs/reference/state.md#limits). The server itself detects a stalled body.
type deadlineBody struct {
	io.ReadCloser
	begun time.Time
	read  *int64 // bytes
}

func (b deadlineBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	*b.read += int64(n)
	if err == nil && time.Since(b.begun) > bodyGrace+time.Duration(*b.read)*time.Second/bodyMinRate {
		return n, verbatimError{title: "request timeout", status: http.StatusRequestTimeout, problem: problem.New(api.Limited,
			"the inline state was sent too slowly").WithHint("use the upload URL instead of inline state")}
	}
	return n, err
}

// A rollbackDoc names the version to restore.
type rollbackDoc struct {
	ID      string           `jsonapi:"primary,state-versions"`
	Version *stateVersionRef `jsonapi:"relation,rollback-state-version"`
}

// A stateVersionRef points to a version.
type stateVersionRef struct {
	ID string `jsonapi:"primary,state-versions"`
}

func rollbackState(r *request) (apiResponse, error) {
	var doc rollbackDoc
	if err := r.decodeBody(&doc); err != nil {
		return apiResponse{}, err
	}
	if doc.Version == nil {
		return apiResponse{}, problem.New(api.Invalid, "a rollback requires the rollback-state-version relationship")
	}
	err := r.view(func(view *postgres.View) error {
		v, err := view.State(r.Context(), r.who, doc.Version.ID)
		if err == nil && v.Stack != r.PathValue("workspace") {
			err = notFoundError() // it belongs to another stack
		}
		return err
	})
	if err != nil {
		return apiResponse{}, err
	}
	v, err := r.control.RollbackState(r.Context(), r.who, doc.Version.ID, "")
	return createdResponse(r.newStateVersionDoc(v)), err
}

// uploadState accepts a version's content. The URL is the credential; clients send no token.
func uploadState(r *request) (apiResponse, error) {
	if r.ContentLength > control.StateMax {
		return apiResponse{}, control.TooLarge()
	}
	return apiResponse{status: http.StatusOK}, r.control.PutState(r.Context(), r.PathValue("secret"), r.Body)
}

func currentStateVersion(r *request) (apiResponse, error) {
	var v postgres.StateVersion
	err := r.view(func(view *postgres.View) (err error) {
		v, err = view.CurrentState(r.Context(), r.who, r.PathValue("workspace"))
		return err
	})
	if err != nil {
		return apiResponse{}, err
	}
	return r.stateVersion(v)
}

func readStateVersion(r *request) (apiResponse, error) {
	var v postgres.StateVersion
	err := r.view(func(view *postgres.View) (err error) {
		v, err = view.State(r.Context(), r.who, r.PathValue("version"))
		return err
	})
	if err != nil {
		return apiResponse{}, err
	}
	return r.stateVersion(v)
}

// stateVersion responds with one version, and its outputs if requested.
func (r *request) stateVersion(v postgres.StateVersion) (apiResponse, error) {
	doc := r.newStateVersionDoc(v)
	if len(doc.Outputs) == 0 || !slices.Contains(r.includedRelations(), "outputs") {
		return okResponse(doc), nil
	}
	outputs, err := r.outputDocs(v.ID, false)
	doc.Outputs = outputs
	return okResponse(doc), err
}

func listStateVersions(r *request) (apiResponse, error) {
	p, q := r.parsePaging(), r.URL.Query()
	docs := []*stateVersionDoc{}
	err := r.view(func(view *postgres.View) error {
		o, err := view.Home(r.Context(), r.who, q.Get("filter[organization][name]"))
		if err != nil {
			return err
		}
		s, err := view.StackByName(r.Context(), r.who, o.ID, q.Get("filter[workspace][name]"))
		if err != nil {
			return err
		}
		versions, total, err := view.States(r.Context(), r.who, s.ID, p.offset(), p.size)
		p.total = total
		for _, v := range versions {
			docs = append(docs, r.newStateVersionDoc(v))
		}
		return err
	})
	return pageResponse(docs, p), err
}

func downloadState(r *request) (apiResponse, error) {
	v, body, err := r.control.OpenState(r.Context(), r.who, r.PathValue("version"))
	if err != nil {
		return apiResponse{}, err
	}
	return bytesOf(body, v.Size), nil
}

func downloadStateJSON(r *request) (apiResponse, error) {
	body, err := r.control.OpenStateJSON(r.Context(), r.who, r.PathValue("version"))
	if err != nil {
		return apiResponse{}, err
	}
	return bytesOf(body, -1), nil
}

// bytesOf streams stored JSON. Its integrity is known only at the end, so the response must not
// look complete before then.
func bytesOf(body io.ReadCloser, size int64) apiResponse {
	return apiResponse{stream: func(w http.ResponseWriter) error {
		defer body.Close()
		w.Header().Set("Content-Type", "application/json")
		if size >= 0 {
			w.Header().Set("Content-Length", strconv.FormatInt(size, 10))
		}
		_, err := io.Copy(w, body)
		return err
	}}
}
