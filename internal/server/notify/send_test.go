package notify

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/support/egress"
)

func TestPayloads(t *testing.T) {
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, _ = w.Write(body)
	}))
	defer echo.Close()
	at := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	e := Event{Run: "run_1", Message: "<!channel> a&b", Status: "planned", Created: at, CreatedBy: "ann", Updated: at.Add(time.Minute),
		Stack: "stk_1", StackName: "net", Organisation: "acme", ResourcesDrifted: 2, URL: "https://assize.test/run"}
	const where = `"workspace_id":"stk_1","workspace_name":"net","organization_name":"acme"`
	for _, c := range []struct {
		kind    string
		trigger Trigger
		want    string
	}{
		{Generic, RunNeedsAttention, `{"payload_version":1,"notification_configuration_id":"ntf_1","run_id":"run_1",` + where + `,
			"run_url":"https://assize.test/run","run_message":"<!channel> a&b","run_created_at":"2030-01-02T03:04:05.000Z",
			"run_created_by":"ann","notifications":[{"message":"Run Needs Attention","trigger":"run:needs_attention","run_status":"planned",
			"run_updated_at":"2030-01-02T03:05:05.000Z","run_updated_by":null}]}`},
		{Generic, Drifted, `{"payload_version":"2","notification_configuration_id":"ntf_1","trigger_scope":"assessment",
			"notification_configuration_url":"https://assize.test/api/v2/notification-configurations/ntf_1",
			"trigger":"assessment:drifted","message":"Drift Detected","details":{` + where + `,"new_assessment_result":{"id":"run_1",
			"url":"https://assize.test/run","succeeded":true,"drifted":true,"resources_drifted":2,"created_at":"2030-01-02T03:05:05.000Z"}}}`},
		{Slack, RunNeedsAttention, `{"mrkdwn":false,"text":"Run Needs Attention: acme/net\nrun_1 (planned), started by ann\nhttps://assize.test/run\n&lt;!channel&gt; a&amp;b"}`},
	} {
		e.Trigger = c.trigger
		r := Sender{Transport: echo.Client().Transport, URL: "https://assize.test"}.Send(t.Context(), Destination{ID: "ntf_1", Type: c.kind, URL: echo.URL}, e)
		var got, want any
		if json.Unmarshal([]byte(r.Body), &got) != nil || json.Unmarshal([]byte(c.want), &want) != nil || !cmp.Equal(want, got) {
			t.Errorf("%s %s: %s", c.kind, c.trigger, cmp.Diff(want, got))
		}
	}
}

func TestResponses(t *testing.T) {
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		code, _ := strconv.Atoi(r.URL.Path[1:])
		w.Header().Set("Location", "/200")
		w.Header().Set("Large", strings.Repeat("x", 5000))
		w.WriteHeader(code)
		_, _ = w.Write([]byte(strings.Repeat("x", 5000)))
	}))
	defer hook.Close()
	for code, retry := range map[int]bool{202: false, 307: false, 404: false, 408: true, 429: true, 503: true} {
		r := Sender{Transport: hook.Client().Transport}.Send(t.Context(), Destination{URL: hook.URL + "/" + strconv.Itoa(code)}, Event{})
		if r.Code != code || r.Successful != (code == 202) || r.Retryable() != retry || len(r.Body) != responseMax ||
			r.Headers["location"] == nil || r.Headers["large"] != nil {
			t.Errorf("%d: %.200v", code, r)
		}
	}
	r := Sender{Transport: egress.Rules{}}.Send(t.Context(), Destination{URL: hook.URL + "/200?secret"}, Event{})
	if r.Successful || !strings.Contains(r.Failure(), "blocked") || strings.Contains(r.Failure(), "secret") {
		t.Errorf("a private address: %.200v", r)
	}
}
