package web

import (
	"strings"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
)

// auditPhrases says what each action does. {KEY} is a detail of the entry, its {object}, its {scope} or the
// stack that it is {in}. Other actions are described by their own words, as in "create team {name}".
var auditPhrases = map[string]string{
	"agent_token:create":            "create a token for agent pool {owner}",
	"agent_token:revoke":            "revoke a token of agent pool {owner}",
	"audit:read":                    "read the audit log",
	"configuration:archive":         "archive a configuration of stack {in}",
	"configuration:create":          "create a configuration version of stack {in}",
	"configuration:upload":          "upload a configuration to stack {in}",
	"credential_profile:verify":     "test credential profile {name}",
	"drift:ignore":                  "ignore drift of {type} {attribute} in stack {name}",
	"drift:unignore":                "stop ignoring drift of {type} {attribute} in stack {name}",
	"forge:sign_in":                 "change sign-in with forge {name}",
	"membership:create":             "add member {name}",
	"membership:invite":             "invite {email}",
	"membership:remove":             "remove member {user} {email}",
	"membership:take_over":          "take over the membership of {email}",
	"module_version:create":         "create version {name} of module {of}",
	"module_version:delete":         "delete version {name} of module {of}",
	"module_version:upload":         "upload version {name} of module {of}",
	"notification:create":           "create notification {name} for {of}",
	"notification:delete":           "delete notification {name} of {of}",
	"notification:update":           "change notification {name} of {of}",
	"policy_attachment:create":      "attach policy set {name} to {scope}",
	"policy_attachment:delete":      "detach policy set {name} from {scope}",
	"policy_version:build":          "build a version of policy set {name}",
	"policy_version:create":         "upload a version of policy set {name}",
	"project:tag":                   "change the tags of project {name}",
	"repository:add_stacks":         "add {stacks} from repository {repository}",
	"repository:link":               "link {name} to repository {repository}",
	"repository:lock_stacks":        "lock {stacks} in repository {repository}",
	"repository:release_stacks":     "release {stacks} in repository {repository}",
	"repository:rename_stack":       "rename a stack of repository {repository}",
	"repository:sources":            "change the module sources of repository {name}",
	"repository:unlink":             "unlink {name} from its repository",
	"repository:unlock_stacks":      "unlock {stacks} in repository {repository}",
	"role:grant":                    "grant {object} the {role} role in {scope}",
	"role:revoke":                   "revoke the {role} role of {object} in {scope}",
	"rollout:apply":                 "request the apply of a rollout of {repository}",
	"rollout:cancel":                "cancel the plans and applies of a rollout of {repository}",
	"rollout:check":                 "report check {name} for a rollout of {repository}",
	"rollout:drift":                 "start a drift check of {repository}",
	"rollout:forge_review":          "approve a pull request of {repository} for a rule",
	"rollout:forge_review_withdraw": "withdraw a rule's approval of a pull request of {repository}",
	"rollout:plan":                  "request a new plan of a rollout of {repository}",
	"rollout:unlock":                "request the release of a rollout's locks in {repository}",
	"run:apply_requested":           "request the apply of a run of stack {name}",
	"run:approve":                   "approve a run of stack {name}",
	"run:approved":                  "approve a run of stack {name}",
	"run:kept":                      "keep a plan of stack {name} for a later commit",
	"run:auto_overridden":           "override a policy automatically in a run of stack {name}",
	"run:cancel":                    "cancel a run of stack {name}",
	"run:cancel_requested":          "request the cancellation of a run of stack {name}",
	"run:comment":                   "comment on a run of stack {name}",
	"run:commented":                 "comment on a run of stack {name}",
	"run:create":                    "start a run of stack {name}",
	"run:created":                   "start a run of stack {name}",
	"run:discard":                   "discard a run of stack {name}",
	"run:discarded":                 "discard a run of stack {name}",
	"run:force_cancel":              "kill a run of stack {name}",
	"run:force_canceled":            "kill a run of stack {name}",
	"run:force_execute":             "move a run of stack {name} to the front of its queue",
	"run:list":                      "list the runs of stack {name}",
	"run:overridden":                "override a policy in a run of stack {name}",
	"run:override":                  "override a policy in a run of stack {name}",
	"run:read":                      "read a run of stack {name}",
	"run:recover":                   "recover a run of stack {name}",
	"run:recovered":                 "recover a run of stack {name}",
	"run:retried":                   "retry a run of stack {name}",
	"run:token_issued":              "issue a cloud token for a run of stack {in}",
	"run_trigger:create":            "make stack {source} trigger stack {in}",
	"run_trigger:delete":            "stop stack {source} from triggering stack {in}",
	"stack:allow_takeover":          "allow repository {repository} to take over stack {name}",
	"stack:deny_takeover":           "deny repository {repository} the use of stack {name}",
	"stack:approval_rule":           "change the approval rule of stack {name}",
	"stack:share":                   "save the state sharing of stack {name}",
	"stack:tag":                     "change the tags of stack {name}",
	"stack:unshare":                 "save the state sharing of stack {name}",
	"state:adopt_surviving":         "adopt the surviving state serial {serial} of stack {name}",
	"state:discard_surviving":       "discard the surviving state serial {serial} of stack {name}",
	"state:read_surviving":          "read the surviving state serial {serial} of stack {name}",
	"state:describe":                "describe a state version of stack {name}",
	"state:exhume":                  "download the last state of the deleted stack {name}",
	"state:finalize":                "complete a state version of stack {name}",
	"state:force_unlock":            "force the unlock of stack {name}",
	"state:force_write":             "overwrite the state of stack {name}",
	"state:import":                  "import a state into stack {name}",
	"state:inspect":                 "inspect the state of stack {name}",
	"state:lock":                    "lock stack {name}",
	"state:outputs":                 "read the outputs of stack {name}",
	"state:quarantine":              "send a state of stack {name} to quarantine",
	"state:quarantine_drop":         "delete a quarantined state of stack {name}",
	"state:read":                    "read the state of stack {name}",
	"state:delete":                  "delete a state version of stack {name}",
	"stack:expire":                  "delete expired data of stack {name}",
	"migration:read":                "read what migrations have copied",
	"migration:record":              "record what a migration has copied",
	"state:rollback":                "roll back the state of stack {name}",
	"state:unlock":                  "unlock stack {name}",
	"state:write":                   "write state serial {serial} of stack {name}",
	"team:add_member":               "add {user} {membership} to team {name}",
	"team:remove_member":            "remove {user} {membership} from team {name}",
	"token:create":                  "create token {description} for {owner}",
	"token:expire":                  "delete the expired token {description} of {owner}",
	"token:revoke":                  "revoke token {description} of {owner}",
	"user:sign_in":                  "sign in",
	"variable:change":               "change variable {key} in {scope}",
	"variable:create":               "create variable {key} in {scope}",
	"variable:delete":               "delete variable {key} in {scope}",
	"variable:read":                 "read the variables of {scope}",
	"variable_set:apply":            "apply variable set {name} to {to}",
	"variable_set:remove":           "remove variable set {name} from {from}",
}

// runEventPhrases holds the phrases that complete the sentence "A run of stack NAME", for the stages that a run reaches
// without a person's decision.
var runEventPhrases = map[string]string{
	"run:queued": "was queued", "run:plan_queued": "waited for a runner to plan", "run:planning": "began to plan",
	"run:checking": "began its policy checks", "run:needs_override": "waited for an override", "run:needs_approval": "waited for approval",
	"run:apply_queued": "waited for a runner to apply", "run:applying": "began to apply", "run:applied": "was applied",
	"run:finished": "finished without an apply", "run:denied": "was denied by policy", "run:failed": "failed",
	"run:canceled": "was canceled", "run:uncertain": "lost its apply, whose result is unknown",
}

var irregularVerbs = map[string]string{"build": "built", "make": "made", "map": "mapped", "override": "overrode", "overwrite": "overwrote", "read": "read",
	"send": "sent", "set": "set", "stop": "stopped", "take": "took", "write": "wrote"}

func pastTense(verb string) string {
	switch {
	case irregularVerbs[verb] != "":
		return irregularVerbs[verb]
	case strings.HasSuffix(verb, "e"):
		return verb + "d"
	case strings.HasSuffix(verb, "y"):
		return strings.TrimSuffix(verb, "y") + "ied"
	}
	return verb + "ed"
}

// An auditLine is an audit log entry with the sentence that describes it.
type auditLine struct {
	identity.Entry
	Sentence string
	Result   string // "" for an ordinary success
}

// describeEntry writes an audit log entry as a sentence. names maps the IDs in the entry to the names that replace
// them.
func describeEntry(e identity.Entry, names map[string]string) auditLine {
	line := auditLine{Entry: e, Result: auditResult(e)}
	if phrase := runEventPhrases[e.Action]; phrase != "" && e.Outcome == "done" {
		line.Sentence = fillPhrase("A run of stack {name} "+phrase+".", e, names)
		return line
	}
	clauses := clausesOf(e)
	for i, clause := range clauses {
		if e.Outcome == "done" {
			verb, rest, _ := strings.Cut(clause, " ")
			clauses[i] = pastTense(verb) + " " + rest
		}
	}
	phrase := strings.Join(clauses, " and ")
	if e.Outcome != "done" {
		phrase = "was not allowed to " + phrase
	}
	line.Sentence = actorOf(e.Principal) + " " + fillPhrase(phrase, e, names) + "."
	return line
}

// clausesOf returns a phrase for each change that an audit log entry records.
func clausesOf(e identity.Entry) (clauses []string) {
	add := func(applies bool, clause string) {
		if applies {
			clauses = append(clauses, clause)
		}
	}
	to, from := e.Detail["to"] != "", e.Detail["from"] != ""
	switch e.Action {
	case "stack:change":
		return stackChangeClauses(e.Detail)
	case "stack:share", "stack:unshare":
		add(to, "share the state of stack {name} with {to}")
		add(from, "stop sharing the state of stack {name} with {from}")
	case "variable_set:create", "variable_set:change", "variable_set:delete":
		add(true, phraseOf(e))
		add(e.Detail["global"] == "true", "apply it to all stacks")
		add(e.Detail["global"] == "false", "stop applying it to all stacks")
		add(e.Detail["priority"] == "true", "turn its priority on")
		add(e.Detail["priority"] == "false", "turn its priority off")
		add(to, "apply it to {to}")
		add(from, "remove it from {from}")
	case "team:change":
		// An entry without the team's new name ("now") records a change of the team's group mapping.
		add(renamed(e.Detail, "name"), "rename team {name} to {now}")
		add(e.Detail["now"] == "" && e.Detail["group"] != "", "map group {group} to team {name}")
		add(e.Detail["now"] == "" && e.Detail["group"] == "", "remove the group of team {name}")
	case "role:grant", "role:revoke":
		add(e.Detail["permissions"] != "", strings.Replace(phraseOf(e), "{role} role", "{role} role with {permissions}", 1))
	case "token:create":
		add(e.Detail["role"] != "", phraseOf(e)+" as {role} {permissions}")
	case "variable:change":
		add(true, phraseOf(e))
		add(renamed(e.Detail, "key"), "rename it to {now}")
	case "agent_pool:create", "agent_pool:change":
		add(true, phraseOf(e))
		add(to, "add {to} to its scope")
		add(from, "remove {from} from its scope")
	}
	add(len(clauses) == 0, phraseOf(e))
	return clauses
}

// renamed reports whether an audit entry's details have a new name that differs from the former name, which is under
// key.
func renamed(detail map[string]string, key string) bool {
	return detail["now"] != "" && detail["now"] != detail[key]
}

// stackChangeClauses returns a phrase for each part of an audit entry about a changed stack: its name, project and
// settings.
func stackChangeClauses(detail map[string]string) (clauses []string) {
	if detail["was"] != "" && detail["was"] != detail["name"] {
		clauses = append(clauses, "rename stack {was} to {name}")
	}
	if detail["project"] != "" {
		clauses = append(clauses, "move stack {name} to project {project}")
	}
	if detail["settings"] != "" {
		clauses = append(clauses, settingsClause(detail))
	}
	if len(clauses) == 0 {
		return []string{"save stack {name}"}
	}
	return clauses
}

// settingsClause returns a phrase that lists the stack settings which an audit entry changed, with the new values that
// the entry records.
func settingsClause(detail map[string]string) string {
	var parts []string
	hasValues := false
	for key := range strings.SplitSeq(detail["settings"], ", ") {
		switch detail["settings."+key] {
		case "":
			// A client can choose the key, so remove braces, which would be read as a placeholder.
			parts = append(parts, strings.NewReplacer("{", "", "}", "").Replace(key))
			continue
		case "true":
			parts = append(parts, key+" to on")
		case "false":
			parts = append(parts, key+" to off")
		default:
			parts = append(parts, key+" to {settings."+key+"}")
		}
		hasValues = true
	}
	if !hasValues {
		return "change {settings} of stack {name}"
	}
	return "change the settings of stack {name}: " + strings.Join(parts, ", ")
}

func phraseOf(e identity.Entry) string {
	noun, verb, _ := strings.Cut(e.Action, ":")
	noun = strings.NewReplacer("ssh_", "SSH ", "oauth_", "OAuth ", "_", " ").Replace(noun)
	switch {
	case e.Detail["was"] != "" && e.Detail["was"] != e.Detail["name"]:
		return "rename " + noun + " {was} to {name}"
	case noun == "variable" && e.Detail["set"] != "":
		return verb + " variable {key} in variable set {set}"
	case noun == "variable" && e.Detail["repository"] != "" && e.Detail["key"] != "":
		return verb + " variable {key} in repository {repository}"
	case auditPhrases[e.Action] != "":
		return auditPhrases[e.Action]
	case noun == "rollout":
		return "request " + strings.ReplaceAll(verb, "_", " ") + " in a rollout of {repository}"
	case e.Detail["name"] == "" && strings.IndexAny(noun, "aeioOS") == 0:
		return strings.ReplaceAll(verb, "_", " ") + " an " + noun
	case e.Detail["name"] == "":
		return strings.ReplaceAll(verb, "_", " ") + " a " + noun
	}
	return strings.ReplaceAll(verb, "_", " ") + " " + noun + " {name}"
}

// fillPhrase replaces the placeholders, and leaves out those that have no value.
func fillPhrase(phrase string, e identity.Entry, names map[string]string) string {
	name := func(id string) string {
		if names[id] != "" {
			return names[id]
		}
		return id
	}
	var words []string
	for word := range strings.FieldsSeq(phrase) {
		inner, punctuation, _ := strings.Cut(word, "}")
		key, isPlaceholder := strings.CutPrefix(inner, "{")
		switch {
		case !isPlaceholder:
		case key == "object":
			word = name(e.Object)
		case key == "in":
			word = name(e.Scope.Stack)
		case key == "scope" && e.Scope.Stack != "":
			word = "stack " + name(e.Scope.Stack)
		case key == "scope" && e.Scope.Project != "":
			word = "project " + name(e.Scope.Project)
		case key == "scope":
			word = "the organisation"
		case key == "to" || key == "from" || key == "stacks":
			items := strings.Fields(e.Detail[key])
			for i, id := range items {
				items[i] = name(id)
			}
			word = strings.Join(items, ", ")
		default:
			word = name(e.Detail[key])
		}
		if strings.HasPrefix(e.Action, "module") {
			word = strings.TrimPrefix(word, control.PrivateRegistry+"//") // hide the registry in a module's stored name
		}
		if word != "" {
			words = append(words, word+punctuation)
		}
	}
	return strings.Join(words, " ")
}

func actorOf(who identity.Principal) string {
	switch {
	case who.Kind == identity.Runner:
		return "A run"
	case who.Kind == identity.Bearer:
		return "The token " + who.Name
	case who.Kind == identity.Server && who.Name == "assize":
		return "The server"
	case who.Kind == identity.Job:
		return "The job " + who.Name
	}
	return who.Name
}

// auditResult describes an entry's failure. An entry's outcome says only whether the action was
// permitted.
func auditResult(e identity.Entry) string {
	switch {
	case e.Outcome != "done":
		return e.Outcome
	case e.Action == "run:failed" || e.Action == "run:denied" || e.Action == "run:uncertain":
		return strings.TrimPrefix(e.Action, "run:")
	case e.Action == "policy_version:build" && e.Detail["status"] == "failed", e.Action == "credential_profile:verify" && e.Detail["passed"] == "false":
		return "failed"
	}
	return ""
}
