package gitea

import (
	"context"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

type webhook struct {
	ID     int64
	Active bool
	Events []string
	Config struct{ URL string }
}

// Subscribe sets up a repository's webhook. It needs administrator access to the repository, which reading users'
// permissions also requires.
func (h *host) Subscribe(ctx context.Context, r forge.Repository, server, _ string) (forge.Webhook, error) {
	hooksPath := "/repos/" + r.Name + "/hooks"
	listed, err := listAll[webhook](ctx, h, hooksPath+"?")
	if err != nil {
		return forge.Webhook{}, err
	}
	var all []forge.Webhook
	for _, hook := range listed {
		all = append(all, forge.Webhook{ID: hook.ID, URL: hook.Config.URL, Disabled: !hook.Active})
	}

	receiver := h.connection.WebhookPath(forge.Gitea)
	keep, surplus := forge.SelectWebhook(all, server, receiver)
	for _, hook := range surplus {
		if err := h.callAPI(ctx, "DELETE", fmt.Sprint(hooksPath, "/", hook.ID), nil, nil); forgehttp.IgnoreNotFound(err) != nil {
			return forge.Webhook{}, err
		}
	}
	lacksIssues := func(hook webhook) bool {
		return hook.ID == keep.ID && hook.Active && !slices.Contains(hook.Events, "issue_comment")
	}
	if keep != nil && keep.URL == server+receiver && !slices.ContainsFunc(listed, lacksIssues) {
		return *keep, nil
	}

	// An edit must send the events too, because Gitea resets those that it omits. The pull_request event includes
	// comments and reviews.
	settings := object{"type": "gitea", "active": true, "events": []string{"push", "pull_request", "issue_comment"},
		"config": object{"url": server + receiver, "content_type": "json", "secret": h.secrets.WebhookSecret}}
	var saved webhook
	if keep == nil {
		err = h.callAPI(ctx, "POST", hooksPath, settings, &saved)
	} else {
		err = h.callAPI(ctx, "PATCH", fmt.Sprint(hooksPath, "/", keep.ID), settings, &saved)
	}
	return forge.Webhook{ID: saved.ID, URL: saved.Config.URL, Changed: true}, err
}

// TestWebhook makes Gitea send a push event for the default branch.
func (h *host) TestWebhook(ctx context.Context, r forge.Repository, hook forge.Webhook) error {
	return h.callAPI(ctx, "POST", fmt.Sprintf("/repos/%s/hooks/%d/tests", r.Name, hook.ID), nil, nil)
}
