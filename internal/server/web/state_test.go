//go:build integration

package web

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func stateFile(serial int, size string) io.Reader {
	return strings.NewReader(fmt.Sprintf(`{"version":4,"terraform_version":"1.10.0","serial":%d,"lineage":"one",
		"outputs":{"size":{"value":%[2]q,"type":"string"},"login":{"value":%[3]q,"type":"string","sensitive":true}},
		"resources":[{"mode":"managed","type":"aws_db_instance","name":"main","provider":"provider[\"example.com/hashicorp/aws\"]",
		"instances":[{"attributes":{"size":%[2]q,"login":%[3]q}}]}]}`, serial, size, fmt.Sprint(canary, serial)))
}

func (f *fixture) importState(serial int, size string) string {
	v, err := f.ImportState(f.t.Context(), f.owner.who, f.stack.ID, control.Import{Source: "test"}, stateFile(serial, size))
	f.must(err)
	return v.ID
}

// quarantineState uploads a state without holding the lock.
func (f *fixture) quarantineState() string {
	if _, err := f.WriteState(f.t.Context(), f.owner.who, f.stack.ID, control.StateRequest{FromContents: true}, stateFile(1, "rejected"), control.StateMax); err == nil {
		f.t.Fatal("the write was accepted")
	}
	return f.owner.get(network + "/quarantine").findSubmatch(`/quarantine/(\w+)/import`)
}

func TestStateDiffAndRollback(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	first, second := f.importState(1, "tiny"), f.importState(2, "huge")
	old := network + "/states/" + first
	f.owner.get(network+"/resources").expectHas(200, "aws_db_instance.main", ">example.com/hashicorp/aws<")
	f.owner.get(network+"/states/"+second).expectHas(200, `bad">&#34;tiny`, `good">&#34;huge`, "(sensitive)")
	f.owner.get(old+"?from=current").expectHas(200, `good">&#34;tiny`, "Roll back to version 1")
	f.owner.get(old+"/download").expectHas(200, canary)
	f.newMember(f.org, "reader", identity.Reader).get(old).expectHas(200, "requires the state-reader role").expectAbsent("tiny")

	f.owner.post(old+"/rollback", "current", first).expectHas(409, "state has changed")
	lock := f.owner.submitForm(network + "/lock").findSubmatch(`name="lock" value="(\w+)"`)
	f.owner.post(old+"/rollback", "current", second).expectHas(409, "locked")
	f.owner.submitForm(network+"/unlock", "lock", lock)
	third := f.owner.submitForm(old+"/rollback", "current", second).expectAbsent("Locked by").findSubmatch(`/states/(\w+)">Version 3`)
	f.owner.get(network+"/outputs").expectHas(200, "tiny")

	upload := network + "/quarantine/" + f.quarantineState()
	f.owner.get(upload+"/download").expectHas(200, "rejected")
	f.owner.submitForm(upload+"/import", "current", third).expectHas(200, "Version 4").expectAbsent("Locked by")
	f.owner.get(network+"/outputs").expectHas(200, "rejected")
}

func TestStateValue(t *testing.T) {
	for value, want := range map[string]string{`"{\"a\":1}"`: "{\n  \"a\": 1\n}", `"{a}"`: `"{a}"`, `"1"`: `"1"`} {
		if got := stateValue(value); got != want {
			t.Errorf("%s: got %q, want %q", value, got, want)
		}
	}
}

// A variable's value stays hidden in the states that hold it, however the server has come to search them.
func TestStateKeepsItsSecrets(t *testing.T) {
	t.Parallel()
	const deployed = "Wd4rTz8Kq2Lm6Xc9"
	// forget leaves a state as an earlier release has stored it.
	forget := func(f *fixture) { f.execSQL("DELETE FROM state_secrets") }
	for name, write := range map[string]func(f *fixture, setSecret func()){
		"as it is written": func(f *fixture, setSecret func()) {
			setSecret()
			f.importState(1, deployed)
		},
		"when the variable is set later": func(f *fixture, setSecret func()) {
			f.importState(1, deployed)
			f.drainIndex()
			setSecret()
			f.drainIndex()
		},
		"with the variables of the last apply": func(f *fixture, setSecret func()) {
			setSecret()
			f.planRun(f.stack, run.Request{AutoApply: new(true)}, `{"format_version":"1.2","planned_values":{},"resource_changes":[{"address":"a.b",
				"mode":"managed","type":"a","name":"b","change":{"actions":["create"],"after":{}}}]}`)
			f.must(f.EndAttempt(f.t.Context(), f.claimAttempt(), attempt.Result{Outcome: run.OutcomeFailed}))
			f.importState(1, deployed)
			forget(f)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, ctx := newFixture(t), t.Context()
			var variable control.Variable
			write(f, func() {
				var err error
				variable, err = f.CreateVariable(ctx, f.owner.who, f.stack.ID, postgres.Variable{Category: "terraform", Key: "licence", Sensitive: true}, deployed)
				f.must(err)
			})
			f.update(func(u *postgres.Update) error { return u.DeleteVariable(ctx, f.owner.who, f.stack.ID, variable.ID) })
			reader := f.newMember(f.org, "reader", identity.Reader)
			reader.get(network+"/outputs").expectHas(200, "size").expectAbsent(deployed)

			later := f.importState(2, "key="+deployed)
			for _, page := range []string{"/outputs", "/resources", "/states/" + later} {
				f.owner.get(network+page).expectHas(200, "size").expectAbsent(deployed)
			}
			isSizeSensitive := func(v visitor) bool {
				outputs, err := f.Outputs(ctx, v.who, later)
				f.must(err)
				return outputs[1].Sensitive
			}
			if !isSizeSensitive(reader) || isSizeSensitive(f.owner) {
				t.Error("the output must be sensitive only for the reader")
			}

			f.must(f.CreateVariable(ctx, f.owner.who, f.stack.ID, postgres.Variable{Category: "terraform", Key: "licence"}, deployed))
			reader.get(network+"/outputs").expectHas(200, deployed)
		})
	}
}
