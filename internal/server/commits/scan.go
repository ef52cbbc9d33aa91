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
	Repository       string // the repository's name, as owner/name
	Forge            string // the kind of forge
	BaseDir, HeadDir string // the work trees of the commits Trusted and Commit
	BranchDir        string // the work tree of the commit EnvBranch.Base, if any
	// OtherTips has the latest commit of each other environment branch, or "" if the branch does not exist.
	OtherTips     map[string]string
	DefaultBranch string
	Private       bool          // the repository is known to be private
	BaseVersion   int           // changes when BaseDir is written
	Skipped       []string      // submodules and LFS files that HeadDir lacks on purpose
	External      repo.External // the inputs that the server's variables supply to plans
	Claims        Claims
	Tip           string
	Open          bool     // the scan is for an open pull request
	Drift         bool     // the scan is for a drift check, which needs no order and no policies
	Applied, Skip []string // keys that must exist, and keys to leave out
	Repair        bool     // Repair says that BaseDir has older settings than the commit Trusted, so no stack may be planned.
}

// A Result is the outcome of scanning a commit. If Error is set, it holds what the scan had found until then. Most maps
// are by stack key.
type Result struct {
	hosted.ScanResult

	Graph     *api.Graph
	States    map[string]stack.State // the state address of each stack key that needs a stack on the server
	Upstream  map[string][]KeyedState
	Unlocated []string          // all stacks whose state the repository's files do not identify
	Renamed   map[string]string // the former key of each renamed stack with local state
	Widened   map[string]string // the corrected form of each policy pattern of the default branch that misses stacks
	Extended  map[int][]string  // additional stack patterns for the default branch's policies, by the policy's index
	Error     *problem.Error

	ExtendedChecks map[string][]string // additional stack patterns for the default branch's checks, by the check's name
	FormerKeys     map[string][]string // the keys that a stack had before, and that the commit no longer has

	MissingBranches missingBranches // the branches that must be fetched before the result can be complete

	ChangesPolicies bool           // the change edits assize.yaml, or a policy file that it lists
	ChangesHooks    bool           // the change edits a hook, or a file that a hook may run
	ChangesGate     bool           // the change edits assize.yaml or a policy, or corrects a .assize.yaml of the default branch
	NoRepair        string         // why a change of the settings or policies does not count as their repair
	BaseError       *problem.Error // why the default branch's settings of a selected stack cannot be read

	SettingsFailure *settingsFailure // why the commit's assize.yaml cannot be loaded, if the default branch's is broken too
}

// A KeyedState pairs a stack's key with the address of its state.
type KeyedState struct {
	Key   string
	State stack.State
}

// Scan is the [confine.Work] of the child process that scans commits. It caches its last scan of the default branch,
// which most pull requests of a repository share.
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
				ScanResult: hosted.ScanResult{Lowered: map[string]require.Set{}}, Extended: map[int][]string{}, ExtendedChecks: map[string][]string{},
				FormerKeys: map[string][]string{}}}
		if confine.Decode(request, &r.scanRequest) != nil {
			return nil, false
		}
		if err := scan(r); err != nil {
			r.out.Error = portableError(err)
		}
		r.out.Members = r.listMembers()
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

// portableError converts an error to a form that the scan process can send to the server process as JSON.
func portableError(err error) *problem.Error {
	return &problem.Error{Code: problem.Code(err), Message: err.Error(), Hint: problem.Hint(err)}
}

// A scanner is a scan process that starts on demand.
type scanner struct {
	sync.Mutex
	process *confine.Process
}

// scanRepository scans a commit in a scan process. A repository always gets the same process, which may have its
// default branch cached.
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
	// A scan that exceeded its limits is reported as TooLarge, because an error with the code Limited would be retried.
	case problem.Code(err) == api.Limited:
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
