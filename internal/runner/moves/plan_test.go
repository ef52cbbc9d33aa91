package moves

import (
	"context"
	"errors"
	"testing"

	"github.com/assize-iac/assize/internal/runner/runnertest"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/tofu"
)

const (
	emptyState = `{"version": 4, "serial": 1, "lineage": "a", "resources": []}`
	fullState  = `{"version": 4, "serial": 1, "lineage": "b", "resources": [{"mode": "managed", "type": "terraform_data", "name": "db",
"provider": "provider[\"terraform.io/builtin/terraform\"]", "instances": [{"attributes": {"id": "1"}}]}]}`
)

func TestPlan(t *testing.T) {
	for _, tc := range []struct {
		name        string
		own, source string // a state of "" cannot be read
		args, env   []string
		wantErr     string
	}{
		{name: "a finished move needs no other state", own: fullState, args: []string{"-target=a.b"}},
		{name: "an unreadable source", own: emptyState, wantErr: "no access"},
		{name: "a partial plan", own: emptyState, source: fullState, args: []string{"-target=a.b"}, wantErr: "a move is unfinished"},
		{name: "an encrypted state", own: emptyState, source: fullState, env: []string{"TF_ENCRYPTION=x"}, wantErr: "cannot take part in a move"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			work := runnertest.NewDir(t, settings.Effective{Path: "new"}, map[string]string{"new/main.tf": `resource "terraform_data" "db" {}`})
			runnertest.Derive(work, func(s tofu.Session) tofu.Session { return s.WithEnv(tc.env...) })
			planned := false
			planner := func(context.Context, tofu.Session, string, []string) (bool, error) {
				planned = true
				return false, nil
			}
			mover := New(work, func(context.Context, string) (*Partner, error) { return nil, errors.New("no access") })
			mover.Declared = []statemove.Entry{{Source: "old", Destination: "new", From: "terraform_data.db", To: "terraform_data.db", Settled: true}}
			mover.StoredState = func(string) ([]byte, error) { return []byte(tc.source), nil }
			mover.NoteState([]byte(tc.own))

			_, err := mover.Plan(t.Context(), planner, work.Session(), "", tc.args)
			runnertest.CheckError(t, err, tc.wantErr)
			if planned != (err == nil) {
				t.Errorf("the tool has planned: %t", planned)
			}
		})
	}
}

func TestReplacePath(t *testing.T) {
	for _, tc := range []struct{ address, want string }{
		{address: "states/live/new/terraform.tfstate", want: "states/live/old/terraform.tfstate"},
		{address: "new.tfstate", want: "old.tfstate"},
		{address: "live/newer/terraform.tfstate", want: ""},
		{address: "new/x/new/terraform.tfstate", want: ""},
	} {
		if got, _ := replacePath(tc.address, "live/new", "live/old"); got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.address, got, tc.want)
		}
	}
}
