package control

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// refreshWebhook points a connected repository's webhook at this server. A failure on the forge is stored for
// [Control.WebhookReports] and not returned, because polling works without the webhook.
func (c *Control) refreshWebhook(ctx context.Context, f OpenForge, r forge.Repository) error {
	statuses, err := c.store.WebhookStatuses(ctx, r.ID)
	if err != nil {
		return err
	}
	hook, err := f.Host.Subscribe(ctx, r, c.runs.URL, statuses[r.ID].Server)
	return c.saveWebhook(ctx, f, r, hook, err)
}

// saveWebhook stores the result of a subscription. It asks for a first event, so that a failure shows before the first push.
func (c *Control) saveWebhook(ctx context.Context, f OpenForge, r forge.Repository, hook forge.Webhook, failure error) error {
	if failure != nil {
		return c.store.SaveWebhookSetupError(ctx, r.ID, c.runs.URL, problem.Public(failure).Message)
	}
	if err := c.store.SaveWebhookSetup(ctx, r.ID, c.runs.URL, hook); err != nil {
		return err
	}
	if tester, ok := f.Host.(forge.WebhookTester); ok && hook.Changed {
		_ = tester.TestWebhook(ctx, r, hook) // without this event, the first push shows whether the webhook works
	}
	return nil
}

// ProbeWebhook asks a forge to send a test event for one of its repositories. It reports false if the forge cannot.
func (c *Control) ProbeWebhook(ctx context.Context, connection string) (canProbe bool, _ error) {
	found, err := c.OpenForges(ctx, postgres.ConnectionFilter{ID: connection})
	if len(found) == 0 {
		return false, err
	}
	f := found[0]
	tester, canProbe := f.Host.(forge.WebhookTester)
	if !canProbe {
		return false, nil
	}
	connected, err := Read(ctx, c, postgres.Server(), (*postgres.View).Repositories, f.Organisation)
	i := slices.IndexFunc(connected, func(r forge.Repository) bool { return r.Connection == f.ID && !r.Inaccessible })
	if i < 0 {
		return true, err
	}
	hook, err := f.Host.Subscribe(ctx, connected[i], c.runs.URL, "")
	if err != nil {
		return true, err
	}
	return true, tester.TestWebhook(ctx, connected[i], hook)
}

// A WebhookReport says when a repository's last webhook arrived and, if webhooks are failing, why.
type WebhookReport struct {
	forge.WebhookStatus
	Problem *problem.Notice // nil if webhooks arrive
}

// WebhookReports returns the reports, by ID, of repositories of one organisation that the caller has read.
func (c *Control) WebhookReports(ctx context.Context, repositories []forge.Repository) (map[string]WebhookReport, error) {
	if len(repositories) == 0 {
		return nil, nil
	}
	connections, err := c.store.FindConnections(ctx, postgres.ConnectionFilter{Organisation: repositories[0].Organisation})
	if err != nil {
		return nil, err
	}
	forges := map[string]forge.Connection{}
	for _, connection := range connections {
		forges[connection.ID] = connection
	}
	var ids []string
	for _, r := range repositories {
		ids = append(ids, r.ID)
	}
	statuses, err := c.store.WebhookStatuses(ctx, ids...)
	if err != nil {
		return nil, err
	}

	reports := map[string]WebhookReport{}
	for _, r := range repositories {
		facts := forge.WebhookFacts{WebhookStatus: statuses[r.ID], Forge: forges[r.Connection], Name: r.Name, ServerURL: c.runs.URL, Authority: c.runs.Authority}
		reports[r.ID] = WebhookReport{WebhookStatus: facts.WebhookStatus, Problem: forge.ExplainWebhook(facts)}
	}
	return reports, nil
}
