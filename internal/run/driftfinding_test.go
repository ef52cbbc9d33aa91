package run

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

func listFindings(t *testing.T, drift, changes string) (lines []string, all []DriftFinding) {
	t.Helper()
	p, err := plan.Decode([]byte(`{"format_version":"1.2","terraform_version":"1.10.0","resource_drift":[` + drift + `],"resource_changes":[` + changes + `]}`))
	if err != nil {
		t.Fatal(err)
	}
	all = ListDriftFindings(p, strings.NewReplacer("hunter2", "***").Replace)
	for _, f := range all {
		lines = append(lines, strings.Join([]string{string(f.Cause), f.Action, f.Type, f.Attribute, f.Address}, "|"))
	}
	return lines, all
}

func vpcChange(name, action, before, after string) string {
	return fmt.Sprintf(`{"address":"aws_vpc.%s","mode":"managed","type":"aws_vpc","name":%[1]q,"change":{"actions":[%q],"before":%s,"after":%s}}`, name, action, before, after)
}

func TestListDriftFindings(t *testing.T) {
	t.Parallel()
	const declared, edited = `{"tags":{"owner":"a"},"tags_all":{"owner":"a","hunter2":"a"}}`, `{"tags":{"owner":"b"},"tags_all":{"owner":"b","hunter2":"b"}}`
	got, _ := listFindings(t, vpcChange("a", "update", declared, edited)+","+vpcChange("gone", "delete", declared, "null"),
		vpcChange("a", "update", edited, declared)+","+vpcChange("gone", "create", "null", declared)+","+vpcChange("new", "create", "null", declared))
	want := []string{"outside|update|aws_vpc|tags.owner|aws_vpc.a", "outside|update|aws_vpc|tags_all.***|aws_vpc.a",
		"outside|delete|aws_vpc||aws_vpc.gone", "configuration|create|aws_vpc||aws_vpc.new"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDriftBeyondTheLimitIsMarked(t *testing.T) {
	t.Parallel()
	var changes []string
	for i := range 502 {
		changes = append(changes, vpcChange(fmt.Sprint("n", i), "create", "null", "{}"))
	}
	_, got := listFindings(t, "", strings.Join(changes, ","))
	if want := (DriftFinding{DriftKind: DriftKind{Cause: api.DriftConfiguration}}); len(got) != 501 || got[500] != want {
		t.Errorf("got %d findings, ending in %+v", len(got), got[len(got)-1])
	}
}

func TestReadsAloneAreNotDrift(t *testing.T) {
	t.Parallel()
	const read = `{"address":"data.http.up","mode":"data","type":"http","name":"up","change":{"actions":["read"],"before":null,"after":{}}}`
	const output = `"id":{"actions":["update"],"before":"a","after":"b"}`
	for name, tc := range map[string]struct {
		source           Source
		changes, outputs string
		wantChanges      bool
	}{
		"read":              {FromDrift, read, "", false},
		"read and create":   {FromDrift, read + "," + vpcChange("a", "create", "null", "{}"), "", true},
		"read and output":   {FromDrift, read, output, true},
		"not a drift check": {FromTrigger, read, "", true},
	} {
		p, err := plan.Decode([]byte(`{"format_version":"1.2","terraform_version":"1.10.0","resource_changes":[` + tc.changes + `],"output_changes":{` + tc.outputs + `}}`))
		if err != nil {
			t.Fatal(err)
		}
		r := Remote{HasChanges: true, Request: Request{Source: tc.source}}
		r.recordPlanSummary(p)
		if r.HasChanges != tc.wantChanges {
			t.Errorf("%s: HasChanges = %t", name, r.HasChanges)
		}
	}
}
