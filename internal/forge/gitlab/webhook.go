package gitlab

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

func (h *host) Subscribe(ctx context.Context, r forge.Repository, server, _ string) (forge.Webhook, error) {
	listed, err := listAll(h, func(page gl.ListOptions) ([]*gl.ProjectHook, *gl.Response, error) {
		return h.api.Projects.ListProjectHooks(r.RemoteID, &gl.ListProjectHooksOptions{ListOptions: page}, gl.WithContext(ctx))
	})
	if err != nil {
		return forge.Webhook{}, h.explainRole(err)
	}
	var all []forge.Webhook
	for _, hook := range listed {
		disabled := hook.AlertStatus == "disabled" || hook.AlertStatus == "temporarily_disabled"
		all = append(all, forge.Webhook{ID: hook.ID, URL: hook.URL, Disabled: disabled})
	}

	receiver := h.connection.WebhookPath(forge.GitLab)
	target := server + receiver
	keep, surplus := forge.SelectWebhook(all, server, receiver)
	for _, hook := range surplus {
		err := h.convertError(h.api.Projects.DeleteProjectHook(r.RemoteID, hook.ID, gl.WithContext(ctx)))
		if forgehttp.IgnoreNotFound(err) != nil {
			return forge.Webhook{}, h.explainRole(err)
		}
	}
	if keep != nil && keep.URL == target {
		keep.Disabled = keep.Disabled && !h.enableWebhook(ctx, r, keep.ID)
		return *keep, nil
	}

	var saved *gl.ProjectHook
	var res *gl.Response
	if on := new(true); keep == nil {
		saved, res, err = h.api.Projects.AddProjectHook(r.RemoteID, &gl.AddProjectHookOptions{URL: &target, Token: &h.Secrets.WebhookSecret, EnableSSLVerification: on,
			PushEvents: on, TagPushEvents: on, MergeRequestsEvents: on, NoteEvents: on, PipelineEvents: on}, gl.WithContext(ctx))
	} else { // Send the secret token again, because GitLab forgets it when a webhook's URL changes.
		saved, res, err = h.api.Projects.EditProjectHook(r.RemoteID, keep.ID, &gl.EditProjectHookOptions{URL: &target, Token: &h.Secrets.WebhookSecret}, gl.WithContext(ctx))
	}
	if err != nil {
		return forge.Webhook{}, h.explainRole(h.convertError(res, err))
	}
	isDisabled := keep != nil && keep.Disabled && !h.enableWebhook(ctx, r, keep.ID)
	return forge.Webhook{ID: saved.ID, URL: saved.URL, Changed: true, Disabled: isDisabled}, nil
}

// enableWebhook reports whether a test event has arrived. Nothing else enables a webhook that GitLab has disabled.
func (h *host) enableWebhook(ctx context.Context, r forge.Repository, id int64) bool {
	_, err := h.api.Projects.TriggerTestProjectHook(r.RemoteID, id, gl.ProjectHookEventPush, gl.WithContext(ctx))
	return err == nil
}

// VerifyWebhook checks the plain token, which every version sends. An event is only a hint, so it needs no signature.
func (h *host) VerifyWebhook(header http.Header, body []byte) (delivery string, ok bool) {
	return cmp.Or(header.Get("Idempotency-Key"), fmt.Sprintf("%x", sha256.Sum256(body))),
		subtle.ConstantTimeCompare([]byte(header.Get("X-Gitlab-Token")), []byte(h.Secrets.WebhookSecret)) == 1
}

func (h *host) Event(_ http.Header, body []byte) (forge.Event, error) {
	var p struct {
		Kind    string `json:"object_kind"`
		Ref     string
		User    struct{ Username string }
		Project struct {
			ID            int64
			DefaultBranch string `json:"default_branch"`
		}
		Object struct {
			IID         int
			SHA, Status string
			Source      any // text for a pipeline, and a project for a merge request
		} `json:"object_attributes"`
		MergeRequest struct{ IID int } `json:"merge_request"`
		Issue        struct{ IID int }
	}
	if err := json.Unmarshal(body, &p); err != nil {
		return forge.Event{}, err
	}

	e := forge.Event{Repository: p.Project.ID}
	// Assize's own pending status starts such a pipeline, and keeps it unfinished whatever other statuses do.
	isEcho := p.Object.Source == "external" && p.User.Username == h.connection.Account &&
		slices.Contains([]string{"created", "pending", "running"}, p.Object.Status)
	switch ofMergeRequest := p.MergeRequest.IID != 0; {
	case p.Kind == "pipeline" && isEcho:
		e = forge.Event{}
	case p.Kind == "merge_request":
		e.Hint.PullRequest = p.Object.IID
	case p.Kind == "note" && ofMergeRequest && p.User.Username != h.connection.Account, p.Kind == "pipeline" && ofMergeRequest:
		e.Hint.PullRequest = p.MergeRequest.IID
	case p.Kind == "note" && p.Issue.IID != 0 && p.User.Username != h.connection.Account:
		e.Hint.Issue = p.Issue.IID
	case p.Kind == "pipeline":
		e.Checked = p.Object.SHA
	case p.Kind == "push", p.Kind == "tag_push":
		e.Hint.OtherRef = p.Ref != "refs/heads/"+p.Project.DefaultBranch
	default:
		e = forge.Event{}
	}
	return e, nil
}
