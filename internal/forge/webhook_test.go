package forge_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/forge"
)

func TestSelectWebhook(t *testing.T) {
	const server, path = "https://new.test", "/webhooks/gitea/frg_1"
	const current, former, foreign = server + path, "https://old.test" + path, "https://old.test/webhooks/gitea/frg_2"
	for name, c := range map[string]struct {
		urls []string // the IDs count from 1
		want string   // the kept ID, or 0, and the surplus IDs
	}{
		"none":                   {nil, "0 []"},
		"another server's":       {[]string{foreign}, "0 []"},
		"a former address":       {[]string{foreign, former}, "2 []"},
		"one for each address":   {[]string{former, current, former}, "2 [1 3]"},
		"two replicas have sent": {[]string{current, current}, "1 [2]"},
	} {
		var all []forge.Webhook
		for i, url := range c.urls {
			all = append(all, forge.Webhook{ID: int64(i + 1), URL: url})
		}
		keep, surplus := forge.SelectWebhook(all, server, path)
		if keep == nil {
			keep = &forge.Webhook{}
		}
		var ids []int64
		for _, hook := range surplus {
			ids = append(ids, hook.ID)
		}
		if got := fmt.Sprint(keep.ID, " ", ids); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestExplainWebhook(t *testing.T) {
	arrived := new(time.Unix(1, 0))
	for name, c := range map[string]struct {
		change func(*forge.WebhookFacts)
		want   string // in the message and hint; "" for no problem
	}{
		"nothing yet":    {func(*forge.WebhookFacts) {}, "push a commit"},
		"arrived":        {func(f *forge.WebhookFacts) { f.Received, f.Authority = arrived, "ca.pem" }, ""},
		"added by hand":  {func(f *forge.WebhookFacts) { f.Received, f.SetupError = arrived, "403" }, ""},
		"cannot be made": {func(f *forge.WebhookFacts) { f.SetupError = "403" }, "cannot set up the webhook: 403"},
		"disabled":       {func(f *forge.WebhookFacts) { f.Received, f.Disabled = arrived, true }, "has disabled"},
		"own authority":  {func(f *forge.WebhookFacts) { f.Authority, f.Forge.Kind = "ca.pem", forge.GitLab }, "its own authority; make the forge trust ca.pem"},
		"silent Gitea":   {func(f *forge.WebhookFacts) { f.Authority = "ca.pem" }, "list assize.test in [webhook] ALLOWED_HOST_LIST"},
		"localhost":      {func(f *forge.WebhookFacts) { f.ServerURL = "https://localhost:8443" }, "cannot reach https://localhost:8443"},
		"one machine":    {func(f *forge.WebhookFacts) { f.ServerURL, f.Forge.URL = "https://localhost", "http://127.0.0.1:3000" }, "push a commit"},
		"expired since":  {func(f *forge.WebhookFacts) { f.Received, f.Failure = arrived, forge.RejectedCertificate }, "certificate; use a certificate"},
		"wrong secret":   {func(f *forge.WebhookFacts) { f.Failure = forge.InvalidSignature }, "assize repo connect acme/infra"},
		"App's secret":   {func(f *forge.WebhookFacts) { f.Failure, f.Forge.Kind = forge.InvalidSignature, forge.GitHub }, "the same webhook secret"},
	} {
		facts := forge.WebhookFacts{Forge: forge.Connection{Kind: forge.Gitea, URL: "https://git.test"}, Name: "acme/infra", ServerURL: "https://assize.test"}
		c.change(&facts)
		got := ""
		if n := forge.ExplainWebhook(facts); n != nil {
			got = n.Message + "; " + n.Hint
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
