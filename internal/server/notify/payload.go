// Package notify formats run notifications and sends them to webhooks, Slack,
// Microsoft Teams and email. See docs/reference/notifications.md.
package notify

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// A Trigger is a kind of event, named as in Terraform Cloud.
type Trigger string

// The triggers that the server sends.
const (
	RunCreated        Trigger = "run:created"
	RunPlanning       Trigger = "run:planning"
	RunNeedsAttention Trigger = "run:needs_attention"
	RunApplying       Trigger = "run:applying"
	RunCompleted      Trigger = "run:completed"
	RunErrored        Trigger = "run:errored"
	Drifted           Trigger = "assessment:drifted"
	AssessmentFailed  Trigger = "assessment:failed"
	Verification      Trigger = "verification"
)

var (
	sentTriggers = []Trigger{RunCreated, RunPlanning, RunNeedsAttention, RunApplying, RunCompleted, RunErrored, Drifted, AssessmentFailed}
	// idleTriggers are the triggers that Terraform Cloud has but this server never fires.
	idleTriggers = []Trigger{"assessment:check_failure", "workspace:auto_destroy_reminder", "workspace:auto_destroy_run_results", "change_request:created"}
)

// Occurs reports whether this server has events with the trigger.
func (t Trigger) Occurs() bool { return slices.Contains(sentTriggers, t) }

// Known reports whether the Terraform Cloud API accepts the trigger.
func (t Trigger) Known() bool { return t.Occurs() || slices.Contains(idleTriggers, t) }

// TriggerNames lists the triggers that occur, for a hint.
func TriggerNames() string {
	var names []string
	for _, t := range sentTriggers {
		names = append(names, string(t))
	}
	return strings.Join(names, ", ")
}

// DefaultTriggers returns the triggers whose events need a person's attention.
func DefaultTriggers() []string {
	return []string{string(RunNeedsAttention), string(RunErrored), string(Drifted), string(AssessmentFailed)}
}

// An Event is a run transition. It holds no plan content or variables.
type Event struct {
	Trigger          Trigger   `json:"trigger"`
	Run              string    `json:"run"`
	Message          string    `json:"message"` // the run's message
	Status           string    `json:"status"`  // in Terraform Cloud's terms
	Created          time.Time `json:"created"`
	CreatedBy        string    `json:"created_by"`
	UpdatedBy        string    `json:"updated_by"`
	ResourcesDrifted int       `json:"resources_drifted"`
	Updated          time.Time `json:"updated"`
	URL              string    `json:"-"` // of the run
	Stack            string    `json:"stack"`
	StackName        string    `json:"stack_name"`
	Organisation     string    `json:"organisation"` // name

	Error  string            `json:"error,omitempty"`
	Report diagnostic.Report `json:"report,omitzero"`
}

type object = map[string]any

func (e Event) title(d Destination) string {
	switch {
	case e.Trigger == Verification:
		return "Verification of " + d.Name
	case e.Status == "canceled":
		return "Run Canceled"
	case e.Status == "discarded":
		return "Run Discarded"
	}
	return map[Trigger]string{
		RunCreated: "Run Created", RunPlanning: "Run Planning", RunNeedsAttention: "Run Needs Attention",
		RunApplying: "Run Applying", RunCompleted: "Run Completed", RunErrored: "Run Errored",
		Drifted: "Drift Detected", AssessmentFailed: "Health Assessment Failed",
	}[e.Trigger]
}

func (s Sender) buildPayload(d Destination, e Event) object {
	switch {
	case d.Type == Slack:
		return slackPayload(d, e)
	case d.Type == Teams:
		return teamsPayload(d, e)
	case e.Trigger == Drifted || e.Trigger == AssessmentFailed:
		return withFailure(s.assessmentPayload(d, e), e)
	}
	return withFailure(object{
		"payload_version": 1, "notification_configuration_id": d.ID,
		"run_url": orNull(e.URL), "run_id": orNull(e.Run), "run_message": orNull(e.Message),
		"run_created_at": formatTimestamp(e.Created), "run_created_by": orNull(e.CreatedBy),
		"workspace_id": orNull(e.Stack), "workspace_name": orNull(e.StackName), "organization_name": orNull(e.Organisation),
		"notifications": []object{{
			"message": e.title(d), "trigger": e.Trigger, "run_status": orNull(e.Status),
			"run_updated_at": formatTimestamp(e.Updated), "run_updated_by": orNull(e.UpdatedBy),
		}},
	}, e)
}

// withFailure adds the fields that Terraform Cloud's payloads do not have.
func withFailure(payload object, e Event) object {
	if e.Error != "" {
		payload["run_error"] = e.Error
	}
	if r := e.Report; len(r.Diagnostics) > 0 {
		payload["run_diagnostics"], payload["run_diagnostics_omitted"] = r.Diagnostics, r.Omitted
	}
	if e.Report.Apply != nil {
		payload["run_apply"] = e.Report.Apply
	}
	return payload
}

func (s Sender) assessmentPayload(d Destination, e Event) object {
	return object{
		"payload_version": "2", "notification_configuration_id": d.ID,
		"notification_configuration_url": s.URL + "/api/v2/notification-configurations/" + d.ID,
		"trigger_scope":                  "assessment", "trigger": e.Trigger, "message": e.title(d),
		"details": object{
			"new_assessment_result": object{
				"id": e.Run, "url": e.URL, "succeeded": e.Trigger == Drifted, "drifted": e.Trigger == Drifted,
				"resources_drifted": e.ResourcesDrifted, "created_at": formatTimestamp(e.Updated),
			},
			"workspace_id": e.Stack, "workspace_name": e.StackName, "organization_name": e.Organisation,
		},
	}
}

// slackEscaper keeps a user's text from becoming a mention or a labelled link.
var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

func slackPayload(d Destination, e Event) object {
	return object{"text": slackEscaper.Replace(strings.TrimSpace(e.headline(d) + "\n" + e.details())), "mrkdwn": false}
}

// headline returns the first line of a message for people.
func (e Event) headline(d Destination) string {
	if e.Run == "" {
		return e.title(d)
	}
	return e.title(d) + ": " + e.Organisation + "/" + e.StackName
}

// details returns the lines of a message that follow its headline.
func (e Event) details() string {
	var text string
	if e.Run != "" {
		text = fmt.Sprintf("%s (%s), started by %s\n%s\n%.1000s", e.Run, e.Status, e.CreatedBy, e.URL, e.Message)
	}
	if e.Error != "" {
		lines := report.ResultLines(e.Report.Diagnostics, e.Report.Omitted, e.Report.Apply)
		text = strings.TrimSpace(text) + "\n\n" + e.Error + "\n" + strings.Join(lines, "\n")
	}
	return strings.TrimSpace(text)
}

func orNull(text string) any {
	if text == "" {
		return nil
	}
	return text
}

func formatTimestamp(t time.Time) any {
	if t.IsZero() {
		return nil
	}
	return t.UTC().Format("2006-01-02T15:04:05.000Z")
}
