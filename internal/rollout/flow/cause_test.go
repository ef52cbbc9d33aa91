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
	known := history{Known: true}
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

func TestOneUpstreamInDoubtIsEnough(t *testing.T) {
	doubtful := &hosted.Member{RolloutStack: v1.RolloutStack{Key: "net"}}
	doubtful.OutputChanges = 1
	doubtful.Causes = &api.CauseCounts{Unknown: 1}
	for _, reads := range [][]string{{"net", "dns"}, {"dns", "net"}} {
		reader := &hosted.Member{RolloutStack: v1.RolloutStack{Key: "app"}, ScanFacts: hosted.ScanFacts{Reads: reads}}
		st := &State{}
		st.Kind = v1.RolloutPullRequest
		st.PullRequest = forge.PullRequest{Number: 7, Open: true}
		st.Rollout = &hosted.Rollout{Members: hosted.Members{doubtful, reader}}
		if h := st.DescribeHistory(reader, &Record{}); !h.UpstreamInDoubt {
			t.Errorf("%v: got %+v", reads, h)
		}
	}
}

func TestDestroyedStackIsUpstreamOnlyIfItIsRead(t *testing.T) {
	destroyed := &hosted.Member{RolloutStack: v1.RolloutStack{Key: "net"}}
	destroyed.Operation = &api.Operation{Destroy: true}
	destroyed.OutputChanges = 1
	for _, isRead := range []bool{false, true} {
		m := &hosted.Member{RolloutStack: v1.RolloutStack{Key: "app", After: []string{"net"}}}
		if isRead {
			m.Reads = []string{"net"}
		}
		st := &State{}
		st.Kind = v1.RolloutPullRequest
		st.PullRequest = forge.PullRequest{Number: 7, Open: true}
		st.Rollout = &hosted.Rollout{Members: hosted.Members{destroyed, m}}
		if h := st.DescribeHistory(m, &Record{}); h.UpstreamChanged != isRead {
			t.Errorf("read %t: got %+v", isRead, h)
		}
	}
}
