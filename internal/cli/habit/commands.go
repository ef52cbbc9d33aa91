package habit

// A pointer gives the hint for a command line. In words, spaces separate the words, and | separates the alternatives
// for one word. A word also matches its plural. In a table of pointers, the first match counts.
type pointer struct{ words, hint string }

// SearchChanges is the hint for a user who tries to list the changes of several stacks, or of a period of time.
const SearchChanges = "`assize search changes --project PROJECT --since 7d` lists what changed on a server, and can also select stacks by --tag or --pattern"

const (
	listStacks   = "`assize stacks` lists the stacks of this repository, and `assize stack list` lists those on a server"
	selectStacks = "`assize plan --all` plans every stack, and `assize plan DIR` plans the stacks below a directory; `assize apply` then applies the plans"
	initStacks   = "`assize plan` initialises each stack itself; for the tool's own init, run `assize exec STACK -- init`"
	validateCode = "run `assize exec --all -- validate`, or `assize exec STACK -- validate` for one stack"
	formatCode   = "run `assize exec --all -- fmt`; to include modules, run the tool's own fmt -recursive"
	breakLock    = "for a lock of the state's backend, run `assize exec STACK -- force-unlock LOCK_ID`; for a lock on an Assize server, run `assize stack unlock STACK --force`; " +
		"for a pull request's lock, run `assize unlock KEY`"
	listResources  = "`assize state list STACK` lists the resources of a stack, and `assize search TERM` finds a resource in all stacks on a server"
	showSettings   = "`assize config STACK` shows a stack's effective settings"
	showPlans      = "`assize status` lists the plans of the last rollout, and `assize show STACK` prints a plan"
	showHistory    = SearchChanges + "; for one stack, `assize log STACK` lists the applies from this checkout"
	showLocks      = "`assize stack show STACK` shows a stack's lock on a server, and `assize rollout list` lists the pull requests that may hold one"
	overridePolicy = "run `assize override STACK --justification TEXT`, or `assize run override RUN --justification TEXT` on a server"
	showGraph      = "`assize graph` shows the stacks and their dependencies"
	pauseApplies   = "`assize run pause --applies --project PROJECT --reason TEXT` freezes a project's applies on a server, and `assize run resume` ends the freeze"
	undoChange     = "revert the commit, then plan and apply again; `assize state rollback STACK VERSION` restores only a state on a server"
)

// commandPointers has the commands that do not map to one command of Assize word for word.
var commandPointers = []pointer{
	// Commands that users know from terraform and tofu.
	{"validate|hclvalidate|validate-inputs|validate-all", validateCode},
	{"fmt|format|hclfmt", formatCode},
	{"console", "run `assize exec STACK -- console`"},
	{"provider lock", "run `assize exec STACK -- providers lock`"},
	{"provider", "run `assize exec STACK -- providers`; on a server, `assize search versions` lists the providers of all stacks"},
	{"get", "`assize plan` downloads modules itself; to list objects, use `assize stacks`, `assize state list STACK` or `assize output STACK`"},
	{"test", "`assize exec STACK -- test` runs the tool's tests, and `assize policy test` runs the tests of policies"},
	{"refresh", "run `assize plan STACK --refresh-only`, then `assize apply STACK`; `assize drift` only reports outside changes"},
	{"taint|replace|recreate", "run `assize plan STACK --replace ADDRESS`, then `assize apply STACK`"},
	{"untaint", "run `assize exec STACK -- untaint ADDRESS`"},
	{"metadata", "run `assize exec STACK -- metadata functions -json`"},
	{"force-unlock", breakLock},
	{"state|stack force-unlock", breakLock},
	{"state unlock", breakLock},
	{"state lock", "`assize stack lock STACK` locks a stack on a server"},
	{"state replace-provider", "run `assize exec STACK -- state replace-provider FROM TO`"},
	{"workspace|env new|create|add", "add the name under instances in the stack's .assize.yaml (`assize manual guides/instances`); on a server, run `assize stack create NAME`"},
	{"workspace|env select|use|switch", "name the instance in each command, as in `assize plan PATH:INSTANCE`; for a stack without instances, set TF_WORKSPACE"},
	{"workspace|env|environment|instance|unit|stacks list|ls|get|show", listStacks},
	{"workspace|env|environment|instance|unit", listStacks + "; a workspace is an instance of a stack, which you select as PATH:INSTANCE"},
	{"upgrade|update", "`assize plan --upgrade` upgrades modules and providers; for Assize itself, see `assize manual operations/upgrade`"},
	{"terraform|tofu|tf|terragrunt|atlantis", "omit the tool's name, as in `assize plan`; `assize exec STACK -- COMMAND` runs any other command of the tool"},

	// Commands that users know from Terragrunt.
	{"run-all|run|stack apply", "run `assize plan --all` or `assize plan STACK`, then `assize apply`; on a server, `assize run start STACK` starts a run"},
	{"run-all|run|stack destroy", "`assize destroy --all` destroys every stack, and `assize destroy DIR` destroys the stacks below a directory"},
	{"run-all|run|stack output", "run `assize output --all`, or `assize output STACK` for one stack"},
	{"run-all|run|stack init", initStacks},
	{"run-all|run|stack|hcl validate", validateCode},
	{"run-all|run|stack|hcl fmt|format", formatCode},
	{"run-all|run|stack plan", selectStacks},
	{"stack run", selectStacks + "; on a server, `assize run start STACK` starts a run"},
	{"run-all|plan-all|apply-all", selectStacks + "; `assize exec --all -- COMMAND` runs any other command"},
	{"destroy-all", "run `assize destroy --all`"},
	{"output-all", "run `assize output --all`"},
	{"list|ls", listStacks + "; `assize state list STACK` lists resources"},
	{"find|discover", "`assize stacks` lists the stacks of this repository, and `assize search TERM` finds a resource on a server"},
	{"graph-dependencies|output-module-groups", showGraph},
	{"stack graph|dependency|deps", showGraph},
	{"render|render-json|info|terragrunt-info", showSettings},

	// Commands that users know from Atlantis.
	{"approve_policies|approve-policies", overridePolicy},
	{"policy approve|override", overridePolicy},
	{"lock list|ls", showLocks},
	{"locks", showLocks},
	{"server|agent start|run|up|serve", "the command starts without a further word, as in `assize server` or `assize agent`"},

	// Commands that users know from gh, GitHub's CLI.
	{"auth login", "run `assize login URL`"},
	{"auth logout", "run `assize logout`"},
	{"auth token", "run `assize token create DESCRIPTION`"},
	{"auth", "`assize login URL` logs in to a server, and `assize whoami` shows your identity and roles"},
	{"secret set|add|create", "run `assize variable set STACK NAME --sensitive`"},
	{"run watch|follow|tail", "run `assize run logs RUN --follow`"},
	{"run rerun|retry|restart", "`assize run start STACK` starts a new run, and `assize rollout rerun ROLLOUT` plans a pull request again"},
	{"pr checks", "run `assize rollout show ROLLOUT`"},
	{"workflow run", "run `assize run start STACK`"},
	{"workflow|pipeline", "`assize init --ci github` writes a pipeline, which runs `assize ci plan` and `assize ci apply`"},
	{"ci init|setup|generate", "run `assize init --ci github`, or name gitlab or gitea"},
	{"api", "a server has a REST API; see `assize manual reference/api`"},
	{"browse|ui|web|dashboard|open", "`assize server` serves the web UI; see `assize manual guides/web`"},

	// Commands that users know from kubectl.
	{"logs", "`assize run logs RUN` prints the logs of a run on a server; a local stack keeps its logs in .assize/logs, and `assize log STACK` lists its applies"},
	{"describe|inspect|view", "`assize show STACK` prints a plan, `assize config STACK` the settings, and `assize state show ADDRESS STACK` a resource"},
	{"resource show|get|describe|view", "run `assize state show ADDRESS STACK`"},
	{"resource", listResources},
	{"resource list|ls", listResources},
	{"output list|ls|get|show", "run `assize output STACK`"},
	{"plan list|ls|get|view|describe", showPlans},
	{"delete|remove|rm", "`assize destroy STACK` destroys resources, `assize state rm ADDRESS STACK` only forgets a resource, and `assize stack delete STACK` deletes a stack from a server"},
	{"rollout undo|rollback", undoChange},
	{"rollout pause|resume", pauseApplies},
	{"org|organisation|organization switch|use|select", "set ASSIZE_ORGANISATION, or add --organisation NAME to a command"},
	{"context", "`assize whoami` shows the server and your identity, and `assize login URL` changes the server"},

	// Other words that users try for everyday tasks.
	{"user add|create|new|invite", "`assize member create NAME` creates a user with a token, and `assize member invite EMAIL` invites a user by email"},
	{"user remove|delete|rm", "`assize member remove MEMBER` removes a user from an organisation, and `assize user disable USER` blocks the user on the whole server"},
	{"user|member|team grant|role", "run `assize grant give ROLE GRANTEE`"},
	{"team member|add-member|invite", "`assize team show TEAM` lists the members, and `assize team add TEAM USER` adds a member"},
	{"grant reader|state-reader|planner|applier|maintainer|owner", "run `assize grant give ROLE GRANTEE`"},
	{"pool|agent-pool", "`assize agent pool` manages agent pools"},
	{"freeze|unfreeze", pauseApplies},
	{"stack|project|run freeze|unfreeze", pauseApplies},
	{"stack|project pause|resume", pauseApplies},
	{"history|event", showHistory},
	{"stack history|log|run", showHistory},
	{"stack resource|state", listResources},
	{"stack drift", "run `assize drift STACK`"},
	{"stack variable|var", "run `assize variable list STACK`"},
	{"retry|rerun", "`assize apply` resumes the last rollout of this checkout, and `assize run start STACK` starts a new run on a server"},
	{"rollback|revert|undo", undoChange},
	{"lint|scan", "`assize plan` runs the policies and scanners of assize.yaml; see `assize manual guides/checks`"},
	{"cost|estimate", "`assize plan` shows costs if a check estimates them; see `assize manual reference/cost`"},
	{"clean|cleanup|reset", "`assize discard` removes saved plans, and `assize cache prune` removes downloaded providers and tools"},
}

// alternatives has hints for commands whose names suggest a task that another command does.
var alternatives = []pointer{
	{"stack list", "`assize stacks` lists the stacks of this repository"},
	{"stack show", showSettings + " in this repository"},
	{"stack create", "in a repository, a directory with a backend block is a stack, and `assize stacks` lists it"},
	{"stack delete", "`assize destroy STACK` destroys the resources of a stack in this repository"},
	{"stack unlock", "for a lock of another backend, run `assize exec STACK -- force-unlock LOCK_ID`"},
	{"unlock", breakLock},
	{"state pull", "for another backend, run `assize exec STACK -- state pull`"},
	{"state push", "for another backend, run `assize exec STACK -- state push FILE`"},
	{"state import", "`assize import ADDRESS ID STACK` imports an existing resource"},
	{"run start", "in this checkout, run `assize plan STACK`, then `assize apply STACK`"},
	{"run|rollout list|show", "in this checkout, " + showPlans},
	{"run logs", "a local stack keeps its logs in .assize/logs"},
	{"rollout apply", "in this checkout, `assize apply` applies the last rollout"},
	{"audit list", "`assize log STACK` lists the applies from this checkout"},
	{"policy|variable list", showSettings + " in this repository"},
	{"module list", "`assize graph` shows the modules of this repository"},
	{"search", "`assize state list STACK` lists the resources of a stack in this repository"},
}

// mistakenArguments has the words that a command takes for a stack or a file, although they were meant as part of the command.
var mistakenArguments = []pointer{
	{"plan|apply|destroy|drift|discard|output all", "use --all to select every stack"},
	{"plan list|ls|show|view|get", showPlans},
	{"stacks list|ls|get", "run `assize stacks` without a further word"},
	{"stacks show|describe|view|info", showSettings},
	{"stacks create|delete|lock|unlock|set", "for the stacks on a server, see `assize stack`"},
	{"show stacks|workspace", listStacks},
	{"show state|resource", listResources},
	{"show plan|status", showPlans},
	{"show output", "run `assize output STACK`"},
	{"show config|setting", showSettings},
	{"show graph|dependency|deps", showGraph},
	{"show run", "run `assize run show RUN`, or `assize run list`"},
	{"output list|ls|get|show", "run `assize output STACK`, or `assize output --all`"},
	{"drift detect|check|run|scan|list|show|status", "run `assize drift` without a further word"},
	{"affected list|ls|stack", "run `assize affected` without a further word"},
	{"affected|plan main|master|origin/main|origin/master", "name the branch to compare with as --base REF"},
	{"config view|show|list|ls|get|validate|check", showSettings + ", and fails if they are invalid"},
	{"config set|edit", "edit assize.yaml, whose keys are in `assize manual reference/settings`; on a server, use `assize stack set STACK`"},
	{"config current-context|get-context|use-context", "`assize whoami` shows the server and your identity, and `assize login URL` changes the server"},
}

// synonyms maps typed words, with bars between them, to the names of commands, in order of preference.
var synonyms = []struct{ typed, meant string }{
	// Synonyms of the verbs in command names.
	{"get|view|describe|info|inspect|status|detail|cat", "show list"},
	{"show|all|history", "versions list"},
	{"add|new|create|make|register|assign|grant", "create add give appoint connect publish start set"},
	{"delete|remove|rm|del|destroy|revoke|unset|forget", "delete remove rm revoke take dismiss disconnect"},
	{"set|update|edit|change|modify|configure|rename|tag", "set update edit mv"},
	{"move", "mv set"},
	{"push|upload", "publish push"},
	{"download|fetch|dump", "pull download export"},
	{"restore|undo|revert", "rollback"},
	{"confirm|accept|apply", "approve"},
	{"reject|deny|decline", "discard"},
	{"stop|abort|kill", "cancel"},
	{"trigger|queue", "start"},
	{"log", "logs"},
	{"retry|restart|replan|plan", "rerun"},
	{"unpause|continue", "resume"},
	{"validate|lint|eval|evaluate|run|verify", "check verify"},
	{"clean|clear|purge|delete|rm", "prune"},

	// The following synonyms stand for top-level commands.
	{"deploy|up|sync", "apply"},
	{"preview|dry-run|autoplan", "plan"},
	{"detect-drift|check-drift|drifted", "drift"},
	{"down|teardown", "destroy"},
	{"changed|change|impacted", "affected"},
	{"dag|dep|dependency|tree", "graph"},
	{"setting|configuration", "config"},
	{"setup|bootstrap", "init"},
	{"doc|man|explain|guide", "manual"},
	{"diagnose|debug|health", "doctor"},
	{"signin|sign-in", "login"},
	{"signout|sign-out", "logout"},
	{"me", "whoami"},
	{"serve", "server"},

	// Synonyms of the nouns in command names.
	{"workspace|ws", "stack"},
	{"org|organization", "organisation"},
	{"var|secret", "variable"},
	{"repository", "repo"},
	{"role|permission|access|rbac", "grant"},
	{"admin", "administrator"},
	{"group", "team"},
	{"runner|worker", "agent"},
	{"job", "run"},
	{"pr|mr|pull-request|merge-request", "rollout"},
	{"webhook|notify", "notification"},
	{"trigger", "run-trigger"},
	{"vcs", "forge"},
	{"policy-set|policyset", "policy"},
	{"registry", "module"},
	{"api-key|apikey", "token"},
}
