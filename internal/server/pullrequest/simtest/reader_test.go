package simtest

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file has a user who reads only a forge's mail, which has each comment as it was first posted. The user compares
// texts, and knows nothing of how the server decides on a new comment.

// A mail is a comment of Assize as it was first posted.
type mail struct {
	body string
	at   moment
}

// An impression is what a reader takes from a comment about a rollout.
type impression struct {
	text     string
	failed   bool
	stopped  bool // an apply has stopped at a plan that nobody has reviewed
	waits    bool // the runs wait for someone
	working  bool
	paused   bool // an apply waits, or would wait, for a pause
	next     string
	stacks   []string // that are not finished
	destroys []string
	errors   []string
	blockers []string
	holders  []string
	faults   int // the blockers that concern the plans, whose end the forge does not show
}

var (
	headlineText = regexp.MustCompile(`(?m)^(?:### )?(❌|⛔|⏳|⚠️|📋|✅|⚪) (?:Assize: |\*\*)(.*)$`)
	nextText     = regexp.MustCompile(`\*\*Next:\*\* (.*)`)
	statusText   = regexp.MustCompile("^(?:- )?\\*\\*`([^`]+)`\\*\\*(?: in `[^`]+`)? · \\[?([a-z]+)")
	destroyText  = regexp.MustCompile(`^- (?:destroy|replace)(?:, \w+)* thing\.\w+`)
	errorText    = regexp.MustCompile(`^- (?:Error: .*|DENY .*|the \w+ (?:failed|was interrupted).*)`)
	choreText    = regexp.MustCompile(`\S+ is removed from|assize run recover \w+|rebase onto \w+, and resolve`)
	holderText   = regexp.MustCompile("locked by `?(#\\d+|the )")
	// blockerText captures what a blocker asks for, without its counts and the stacks and names that follow.
	blockerText = regexp.MustCompile(`^(?:- \*\*(?:review|plan|check):\*\*|\*\*Approved\*\* by the rule \S+, (?:which waits:|but)) ([^:;→\d]*)`)
)

// passingTexts are in the blockers that ask nothing of the reader, who only has to wait a moment.
var passingTexts = []string{"required checks have not finished", "the base branch has changed"}

func readComment(body string) (seen impression) {
	seen.text, _, _ = strings.Cut(body, "### Preview of")
	headline := headlineText.FindStringSubmatch(seen.text)
	if headline == nil {
		return impression{}
	}
	seen.failed = headline[1] == "❌"
	seen.stopped = strings.HasPrefix(headline[2], "Stopped:")
	seen.waits = strings.HasPrefix(headline[2], "Waiting") && !strings.HasPrefix(headline[2], "Waiting to plan again")
	seen.working = headline[1] == "⚪" || (headline[1] == "⏳" && !seen.waits)
	seen.paused = strings.Contains(seen.text, pauseReason)
	if next := nextText.FindStringSubmatch(seen.text); next != nil {
		seen.next = next[1]
	}
	seen.readStacks(seen.text)
	return seen
}

// readStacks adds the stacks and blockers of a text.
func (seen *impression) readStacks(text string) {
	var current []string // the unfinished stacks that the following lines are about
	afterStatus := false
	for line := range strings.SplitSeq(text, "\n") {
		status := statusText.FindStringSubmatch(line)
		if status != nil && !afterStatus {
			current = nil
		}
		afterStatus = status != nil
		if status != nil && !slices.Contains([]string{"applied", "destroyed", "unchanged", "skipped", "held"}, status[2]) {
			current = append(current, status[1])
			seen.stacks = append(seen.stacks, status[1])
		}
		for _, key := range current {
			if destroy := destroyText.FindString(line); destroy != "" {
				seen.destroys = append(seen.destroys, key+" "+destroy)
			} else if errorText.MatchString(line) {
				seen.errors = append(seen.errors, key+" "+line)
			}
		}
		if blocker := blockerText.FindStringSubmatch(line); blocker != nil && !containsAny(line, passingTexts...) {
			asked, _, _ := strings.Cut(strings.TrimSpace(blocker[1]), ", and the preview of ")
			if containsAny(asked, "this repository withholds secrets", "no approval was given after") { // other reasons for the same approval
				asked = "these plans need"
			}
			if strings.HasPrefix(asked, "changes are requested by") { // the forge itself tells of a further reviewer
				asked = "changes are requested"
			}
			if strings.Contains(line, "assize run approve") { // it starts with the stack's key, like that stack's denial
				asked += " needs its run approved"
			}
			if _, requirements, isHold := strings.Cut(asked, "could not follow, because the forge requires "); isHold {
				seen.blockers = append(seen.blockers, strings.Split(strings.TrimSuffix(requirements, "."), ", and ")...)
			} else {
				seen.blockers = append(seen.blockers, asked)
			}
			seen.faults += strings.Count(line, "- **plan:**")
		}
		if holder := holderText.FindStringSubmatch(line); holder != nil && strings.HasPrefix(line, "- **lock:**") && !seen.waits {
			seen.holders = append(seen.holders, holder[1])
		}
	}
}

// isClosing reports whether the comment tells how an apply has ended. It names the stacks, but repeats no plan.
func (seen impression) isClosing() bool {
	return containsAny(seen.text, " · Requested by ", " · Requested on the server", " · Started by the rule")
}

// findMissing returns the first of the items that known lacks, or "".
func findMissing(items, known []string) string {
	for _, item := range items {
		if !slices.Contains(known, item) {
			return item
		}
	}
	return ""
}

func isSameSet(a, b []string) bool { return findMissing(a, b) == "" && findMissing(b, a) == "" }

// A reader follows one pull request.
type reader struct {
	mails []mail

	last       impression // of the latest mail about the rollout
	lastAt     moment
	previousAt moment   // of the mail before that one
	destroys   []string // from the latest mail with plans, and from the closing comments since
	removes    bool     // that mail has warned of a removed stack
	pending    []string // the blockers of that mail that have not been resolved since
}

// deliverMail checks that a new comment is needed.
func (w *world) deliverMail(p *pull, body string, overtaken bool) {
	r := &p.reader
	isCopy := slices.ContainsFunc(r.mails, func(m mail) bool { return m.body == body })
	r.mails = append(r.mails, mail{body, w.moment})
	seen := readComment(body)
	if seen.text == "" || strings.HasPrefix(body, "**Merged without applying") || w.exempt(commentLags, isCopy && overtaken) {
		return
	}

	asked := slices.ContainsFunc(w.requests, func(q *request) bool {
		if q.pull != p || q.verb == "apply" || q.at < r.previousAt {
			return false
		}
		hadPlans := strings.Contains(strings.Join(q.shown, "\n"), linkedRollout.FindString(r.last.text)+")") // so the last mail was other news
		return q.at >= r.lastAt || q.meetsWork || hadPlans
	})
	promisesPlans := func(m mail) bool { return m.at >= r.lastAt && strings.Contains(m.body, "review those plans") }
	asked = asked || slices.ContainsFunc(r.mails, promisesPlans)
	wantsApply := slices.ContainsFunc(w.requests, func(q *request) bool { return q.pull == p && q.verb == "apply" })
	switch {
	case seen.working && !containsAny(body, "Assize: Applying", "Assize: Stopping after the running applies") && !wantsApply:
		w.violate("notice: progress", "#%d gets a mail without a result:\n%s", p.number, body)
	case strings.Contains(body, "assize:sticky") && strings.Contains(r.last.text, "No stacks to plan"): // it has its first stack
	case asked || seen.isClosing() || r.last.text == "" || r.last.working || !r.knows(seen):
	case w.exempt(commentLags, overtaken || w.disturbed), w.exempt(lostInRestore, w.resumed() >= r.lastAt):
	default:
		w.violate("notice: needless", "#%d gets\n%s\nwhich adds nothing to\n%s", p.number, body, r.last.text)
	}

	w.count("outcome", "notified")
	if !seen.isClosing() {
		r.destroys = nil
		r.removes = strings.Contains(seen.text, "is removed from")
	}
	r.destroys = append(r.destroys, seen.destroys...)
	r.last = seen
	r.previousAt = r.lastAt
	r.lastAt = w.moment
	r.pending = seen.blockers
}

// knows reports whether a comment has the same result as the last mail, and asks for nothing new.
func (r *reader) knows(seen impression) bool {
	last := r.last
	if last.paused && !seen.paused {
		return false
	}
	if last.isClosing() {
		isDone := func(i impression) bool { return strings.HasPrefix(i.next, "Merge this pull request") }
		isFinished := len(seen.stacks) == 0 && !strings.Contains(last.text, "Not part of this apply")
		return isDone(last) && isDone(seen) && isFinished && last.faults == 0 && !r.removes && !strings.Contains(seen.text, "is removed from")
	}
	bothSay := func(text string) bool { return strings.Contains(last.next, text) == strings.Contains(seen.next, text) }
	sameApplier := bothSay("other tool") && bothSay("applies the plans")
	sameFailure := last.failed == seen.failed && bothSay("`assize run recover`")
	sameVerdict := sameFailure && last.stopped == seen.stopped && last.waits == seen.waits && sameApplier
	sameResult := isSameSet(last.stacks, seen.stacks) && isSameSet(last.destroys, seen.destroys) && isSameSet(last.errors, seen.errors)
	sameCause := !seen.waits || last.next == seen.next
	if strings.Contains(last.next, "Assize applies the plans") && strings.Contains(seen.next, "`assize apply`") {
		return false // a person must now start what a rule was going to
	}
	sameChores := isSameSet(choreText.FindAllString(last.text, -1), choreText.FindAllString(seen.text, -1))
	return sameVerdict && sameResult && sameCause && sameChores && last.faults == seen.faults && isSameSet(last.holders, seen.holders) && findMissing(seen.blockers, r.pending) == ""
}

// noteResolved follows the steps that people take on the forge, of which the forge itself tells the reader.
func (p *pull) noteResolved(sticky string) {
	r := &p.reader
	isAbandoned := !p.state().open && p.merge == nil // its comment lists no blockers, resolved or not
	if seen := readComment(sticky); !seen.working && !isAbandoned {
		r.pending = slices.DeleteFunc(slices.Clone(r.pending), func(blocker string) bool { return !slices.Contains(seen.blockers, blocker) })
	}
}

// checkReader checks, once the server has caught up, that the mails say what the main comment says, and answer each command.
func (w *world) checkReader(p *pull) {
	r := &p.reader
	now := readComment(p.sticky())
	if now.working {
		return
	}
	p.noteResolved(p.sticky()) // a mail that a fault has delayed may ask for a step that was taken meanwhile
	for _, q := range w.requests {
		answers := func(m mail) bool {
			isLimited := strings.Contains(m.body, "Further ones are ignored") && q.written.Sub(w.times[m.at]) < time.Minute
			return m.at >= q.at || isLimited
		}
		isCommand := q.pull == p && !q.written.IsZero() && q.user != stranger
		if isCommand && p.state().open && !p.wasClosed(q.at, w.moment) && !slices.ContainsFunc(r.mails, answers) && !w.exempt(lostInRestore, w.resumed() >= q.at) {
			w.violate("notice: answer", "the %s of %s on #%d gets no answer", q.verb, q.user, p.number)
		}
	}
	if now.text == "" || !p.state().open {
		return
	}
	if unknown := r.findUnknown(now, w.OnMerge); unknown != "" {
		w.violate("notice: untold", "no mail of #%d tells of %s:\n%s\nThe last one is:\n%s", p.number, unknown, now.text, r.last.text)
	}
}

// findUnknown returns the first fact of the main comment that the mails do not give, or "".
func (r *reader) findUnknown(now impression, onMerge bool) string {
	last := r.last
	if missing := findMissing(now.destroys, r.destroys); missing != "" {
		return missing
	}
	if strings.Contains(now.text, "Assize: Cancelled in") { // the reply to the cancel has the verdict and the next step
		return ""
	}
	for _, key := range now.stacks {
		if !strings.Contains(last.text, "`"+key+"`") {
			return "the stack " + key
		}
	}
	for _, stackError := range now.errors {
		if _, line, _ := strings.Cut(stackError, " "); !strings.Contains(last.text, line) {
			return stackError
		}
	}

	// A lock that lasts only as long as another apply asks nothing of the reader.
	lasting := slices.DeleteFunc(slices.Clone(now.holders), func(holder string) bool { return onMerge || holder == "the " })
	// A comment lists the forge's rules for reviews only once Assize's own are met.
	blockers := slices.DeleteFunc(slices.Clone(now.blockers), func(blocker string) bool { return strings.Contains(blocker, "more approving") })
	switch {
	case findMissing(blockers, r.pending) != "":
		return "the blocker " + findMissing(blockers, r.pending)
	case findMissing(lasting, last.holders) != "":
		return "a lock"
	case len(last.holders) > 0 && len(now.holders) == 0 && !now.waits:
		return "the release of a lock"
	case last.paused && !now.paused && len(now.stacks) > 0:
		return "the end of the pause"
	case now.waits != last.waits:
		return "the start or the end of a wait"
	case last.isClosing():
	case now.faults < last.faults:
		return "the end of a blocker"
	case now.failed != last.failed, now.stopped != last.stopped:
		return "the verdict"
	case findMissing(last.destroys, now.destroys) != "":
		return "the end of " + findMissing(last.destroys, now.destroys)
	}

	for _, step := range []string{"`assize apply`", "`assize plan`", "`assize cancel`", "`assize run recover`"} {
		if strings.Contains(now.next, step) && !strings.Contains(last.text, step) && !strings.Contains(last.next, "Assize applies the plans") {
			return "the next step " + step
		}
	}
	return ""
}
