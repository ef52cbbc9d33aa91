package web

import (
	"fmt"
	"html/template"
	"net/url"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/support/problem"
)

func formatFuncs() template.FuncMap {
	return template.FuncMap{
		"asset": assetPath, "orgPath": orgPath, "stackPath": stackPath, "runPath": runPath, "refusalLink": problem.RefusalLink,
		"ago": timeAgo, "label": humanize, "sentence": toSentence, "tone": statusTone, "short": shortDigest,
		"split": strings.Split, "odd": func(n int) bool { return n%2 == 1 },
		"count": problem.Count, "join": strings.Join, "trimPrefix": strings.TrimPrefix, "past": func(t time.Time) bool { return !t.IsZero() && time.Now().After(t) },
		"policyChangeSummary": report.PolicyChangeSummary, "policyChangeOutcome": report.PolicyChangeOutcome, "policyChangeFindings": report.PolicyChangeFindings,
		"permissions": identity.Permissions, "groupRuns": groupRuns, "storedLines": review.StoredLines,
		"stageTimes": report.StageTimes, "runTitle": runTitle, "tagText": tagText, "statusName": report.StackStatusName, "stackLabel": stackLabel, "inProgress": inProgress, "leadingTone": leadingTone,
	}
}

func orgPath(org string) string { return "/orgs/" + url.PathEscape(org) }

func stackPath(org, stack string) string { return orgPath(org) + "/stacks/" + url.PathEscape(stack) }

// runPath returns the path of a run's page, in the form that tofu and terraform print.
func runPath(org, stack, id string) string {
	return "/app/" + url.PathEscape(org) + "/" + url.PathEscape(stack) + "/runs/" + strings.Replace(id, "_", "-", 1)
}

func timeAgo(t time.Time) string {
	switch d := time.Since(t); {
	case d < -time.Minute || d >= 30*24*time.Hour:
		return t.UTC().Format("2 Jan 2006")
	case d < time.Minute:
		return "just now"
	case d < time.Hour:
		return fmt.Sprintf("%d min ago", int(d.Minutes()))
	case d < 24*time.Hour:
		return problem.Count(int(d.Hours()), "hour", "hours") + " ago"
	default:
		return problem.Count(int(d.Hours()/24), "day", "days") + " ago"
	}
}

// humanize turns an identifier such as needs_approval into "Needs approval".
func humanize(id any) string { return toSentence(strings.ReplaceAll(fmt.Sprint(id), "_", " ")) }

// toSentence capitalises text, unless it starts with a command or an identifier.
func toSentence(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	word, _, _ := strings.Cut(text, " ")
	if size == 0 || word == "assize" || word == "tofu" || word == "terraform" || strings.ContainsAny(word, "._/") {
		return text
	}
	return string(unicode.ToUpper(first)) + text[size:]
}

// shortDigest abbreviates a digest or commit.
func shortDigest(digest string) string {
	return fmt.Sprintf("%.10s", strings.TrimPrefix(digest, "sha256:"))
}
