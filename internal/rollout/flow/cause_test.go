package flow

import (
	"reflect"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	plancause "github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

func TestDigestOfChangesIgnoresCauses(t *testing.T) {
	m := &hosted.Member{RolloutStack: v1.RolloutStack{Changes: []v1.PlannedChange{{Address: "a.b", Action: "update", Cause: &api.Cause{Kind: api.CauseOwn}}}}}
	if got, released := digestChanges(m), rollout.ShortDigest("[{a.b update}]"); got != released {
		t.Errorf("got %s, but releases have stored %s", got, released)
	}
}

func TestDescribeHistory(t *testing.T) {
	type history = plancause.History
	type facts struct {
		*State
		base             *Record
		reader, upstream *hosted.Member
	}
	outputs := func(causes *api.CauseCounts) func(facts) {
		return func(f facts) {
			f.upstream.OutputChanges = 1
			f.upstream.Causes = causes
		}
	}
	destroyed := func(reads ...string) func(facts) {
		return func(f facts) {
			f.upstream.Operation = &api.Operation{Destroy: true}
			f.upstream.OutputChanges = 1
			f.reader.After = []string{"net"}
			f.reader.Reads = reads
		}
	}
	known := history{Known: true}
	inDoubt := history{Known: true, UpstreamInDoubt: true}
	changed := history{Known: true, UpstreamChanged: true}
	applied := history{Known: true, UpstreamChanged: true, UpstreamApplied: true}
	tests := []struct {
		name string
		edit func(facts)
		want history
	}{
		{name: "an applied base", edit: func(facts) {}, want: known},
		{name: "a base without pushes", edit: func(f facts) { f.base.Push.Scanned = "" }, want: known},
		{name: "an unread commit", edit: func(f facts) { f.base.Push.Scanned = "older" }},
		{name: "a hotfix", edit: func(f facts) { f.base.Push.addPending(nil, "app") }, want: history{Known: true, BaseUnapplied: true}},
		{name: "a merged pull request", edit: func(f facts) { f.PullRequest.Open = false }},
		{name: "a linked stack", edit: func(f facts) { f.reader.Linked = true }},
		{name: "edited outputs", edit: outputs(nil), want: changed},
		{name: "outputs of own changes", edit: outputs(&api.CauseCounts{Own: 1, Inherited: 1}), want: changed},
		{name: "outputs of inherited changes", edit: outputs(&api.CauseCounts{Inherited: 1}), want: known},
		{name: "outputs of unknown causes", edit: outputs(&api.CauseCounts{Unknown: 1}), want: inDoubt},
		{name: "a doubt about the first of two upstreams", edit: func(f facts) {
			outputs(&api.CauseCounts{Unknown: 1})(f)
			f.reader.Reads = []string{"net", "gone"}
		}, want: inDoubt},
		{name: "a destroyed stack that is read", edit: destroyed("net"), want: changed},
		{name: "a destroyed stack that only comes first", edit: destroyed(), want: known},
		{name: "an applied upstream", edit: func(f facts) { f.upstream.AppliedAt = 1 }, want: applied},
		{name: "an upstream that an earlier commit applied", edit: func(f facts) { f.Rollout.AppliedBefore = []string{"gone"} }, want: applied},
		{name: "leftovers", edit: func(f facts) {
			f.Stacks = map[string]hosted.ServerStack{"app": {Unmerged: map[int]run.UnmergedApply{3: {Addresses: []string{"a.b"}}, 7: {}}}}
		}, want: history{Known: true, Leftovers: []plancause.Leftover{{PullRequest: 7, Own: true}, {PullRequest: 3, Addresses: []string{"a.b"}}}}},
	}
	for _, tc := range tests {
		f := facts{State: &State{}, base: &Record{}}
		f.upstream = &hosted.Member{RolloutStack: v1.RolloutStack{Key: "net"}}
		f.reader = &hosted.Member{RolloutStack: v1.RolloutStack{Key: "app"}, ScanFacts: hosted.ScanFacts{Reads: []string{"gone", "net"}}}
		f.Kind = v1.RolloutPullRequest
		f.PullRequest = forge.PullRequest{Number: 7, Open: true}
		f.Rollout = &hosted.Rollout{Members: hosted.Members{f.upstream, f.reader}, Baseline: hosted.Baseline{Tip: "tip"}}
		f.base.Push.Scanned = "tip"
		tc.edit(f)
		if got := f.DescribeHistory(f.reader, f.base); !reflect.DeepEqual(got, tc.want) {
			t.Errorf("%s: got %+v, want %+v", tc.name, got, tc.want)
		}
	}
}
