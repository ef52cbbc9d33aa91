package commits

import (
	"context"
	"encoding/json"
	"hash/crc32"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/confine"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// ScanWork is the name under which a binary registers [Scan] with [confine.Child].
const ScanWork = "scan"

const scannersMax = 4

// A scan process lives as long as the server, so each scan is limited by wall time, not CPU time.
var scanTask = confine.Task{Work: ScanWork,
	Limits: confine.Limits{HostAccess: true, Wall: 2 * time.Minute, CPU: 10_000 * time.Hour, Response: 128 << 20},
	Words:  confine.Messages{Do: "scan the repository", Doing: "scan", Subject: "the scan", Response: "the graph", LessWork: scanHint, TooLargeHint: scanHint}}

const scanHint = "reproduce it with assize graph, and list generated directories in stacks.exclude"

// A scanRequest without HeadDir asks only for the graph and states of the base.
type scanRequest struct {
	hosted.Selection
	Repository       string            // owner/name
	Forge            string            // the kind of forge
	BaseDir, HeadDir string            // work trees at Trusted and Commit
	BranchDir        string            // work tree at EnvBranch.Base, if any
	OtherTips        map[string]string // of further environment branches; "" if one does not exist
	DefaultBranch    string
	BaseVersion      int           // changes when BaseDir is written
	Skipped          []string      // submodules and LFS files that HeadDir lacks on purpose
	External         repo.External // what the server's variables give to plans
	Claims           Claims
	Tip              string
	Open             bool     // the scan is for an open pull request
	Drift            bool     // the scan is for a drift check, which needs no order and no policies
	Applied, Skip    []string // keys that must exist, and keys to leave out
	Repair           bool     // BaseDir has older settings than Trusted, so no stack may be planned
}

// A Result holds what was found before any Error. Most maps are by stack key.
type Result struct {
	Graph     *api.Graph
	Warnings  []string
	Notices   []problem.Notice // as in [hosted.Rollout]
	Removed   []api.RemovedStack
	Replaced  []string               // as in [hosted.Rollout]
	Lowered   map[string]require.Set // what the merge needs for each stack whose requirements the change lowers
	Footprint *stack.Footprint
	Members   []*hosted.Member
	States    map[string]stack.State // of the keys that need a stack on the server
	Upstream  map[string][]KeyedState
	Unlocated []string          // all stacks whose state the repository's files do not identify
	Renamed   map[string]string // former keys of stacks with local state
	Widened   map[string]string // policy patterns of the default branch, with their correction
	Extended  map[int][]string  // further patterns, by index of the default branch's policy
	Report    diagnostic.Report // the problems of an incomplete scan
	Error     *problem.Error

	ExtendedChecks map[string][]string // further patterns, by name of the default branch's check

	MissingBranches missingBranches // the branches that must be fetched before the result can be complete

	ChangesPolicies bool           // assize.yaml, or a file that it lists for a policy
	ChangesHooks    bool           // a hook, or a file that one may run
	ChangesGate     bool           // the change edits assize.yaml or a policy, or corrects a .assize.yaml of the default branch
	NoRepair        string         // why a change with ChangesGate does not count as a repair
	BaseError       *problem.Error // the default branch's settings of a member cannot be read

	SettingsFailure *settingsFailure // of the head's assize.yaml, if the default branch's is broken too
}

// A KeyedState is the state of the stack with a key.
type KeyedState struct {
	Key   string
	State stack.State
}

// Scan is the [confine.Work] of a scan process. It caches the last base, which most
// pull requests of a repository share.
func Scan() confine.Handler {
	var base *repo.Repository
	var cached [4]string
	scan := func(r *selector) (err error) {
		if id := [4]string{r.Repository, r.BaseDir, r.Trusted, strconv.Itoa(r.BaseVersion)}; id != cached {
			cached = [4]string{}
			if base, err = repo.OpenCheckout(git.MirrorCheckout(r.BaseDir), r.Repository, repo.External{}); err != nil {
				return onDefaultBranch(err)
			}
			cached = id
		}
		r.base = base
		if r.HeadDir != "" {
			return r.scanHead(context.Background())
		}
		r.out.Graph = new(base.Graph.Shape())
		for _, s := range base.Scan.Stacks {
			r.out.States[s.Key.String()] = s.State
		}
		return nil
	}
	return func(request, _ []byte) ([]byte, bool) {
		r := &selector{via: map[string][]api.Via{},
			out: Result{States: map[string]stack.State{}, Upstream: map[string][]KeyedState{}, Renamed: map[string]string{}, Widened: map[string]string{},
				Lowered: map[string]require.Set{}, Extended: map[int][]string{}, ExtendedChecks: map[string][]string{}}}
		if confine.Decode(request, &r.scanRequest) != nil {
			return nil, false
		}
		if err := scan(r); err != nil {
			r.out.Error = portableError(err)
		}
		r.dropClaimedResults()
		response, err := json.Marshal(r.out)
		return response, err == nil
	}
}

// warn adds a warning, unless there is one with the same code and subject.
func (s *Result) warn(n problem.Notice) {
	if !slices.ContainsFunc(s.Notices, func(other problem.Notice) bool { return other.Code == n.Code && other.Subject == n.Subject }) {
		s.Warnings = append(s.Warnings, n.Message)
		s.Notices = append(s.Notices, n)
	}
}

// portableError returns an error that can cross to the server process.
func portableError(err error) *problem.Error {
	return &problem.Error{Code: problem.Code(err), Message: err.Error(), Hint: problem.Hint(err)}
}

// A scanner is a scan process that starts on demand.
type scanner struct {
	sync.Mutex
	process *confine.Process
}

// scanRepository always uses the same scanner for a repository, to find its base cached.
func (rd *reader) scanRepository(ctx context.Context, m *mirror, q scanRequest) (Result, error) {
	q.Forge = rd.client.Kind()
	q.OtherTips = rd.otherTips
	q.Repository = rd.repository.Name
	q.BaseDir = m.baseDir
	q.BaseVersion = m.baseVersion
	return rd.scanners[crc32.ChecksumIEEE([]byte(rd.repository.ID))%scannersMax].scanInChild(ctx, scanTask, q)
}

func (s *scanner) scanInChild(ctx context.Context, task confine.Task, q scanRequest) (found Result, err error) {
	s.Lock()
	defer s.Unlock()
	if s.process == nil || s.process.Ended() {
		if s.process, err = task.Start(); err != nil {
			return found, err
		}
	}
	stop := context.AfterFunc(ctx, s.process.Kill)
	response, err := s.process.Call(q, nil)
	switch {
	case !stop():
		s.close()
		return found, ctx.Err()
	case problem.Code(err) == api.Limited: // an error with the code Limited would be retried
		return found, problem.New(api.TooLarge, "%w", err).WithHint(scanHint)
	case err != nil:
		return found, err
	}
	switch err := json.Unmarshal(response, &found); {
	case err != nil:
		return found, err
	case len(found.MissingBranches) > 0:
		return found, found.MissingBranches
	case found.Error != nil:
		return found, found.Error
	}
	return found, nil
}

func (s *scanner) close() {
	if s.process != nil {
		s.process.Close()
	}
}
