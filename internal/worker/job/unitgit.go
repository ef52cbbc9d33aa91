package job

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// This file makes a run's files look like a Git clone to a Terragrunt unit, although they are not a Git checkout.

// gitScript stands in for git, because a run's files are not a Git checkout. It answers the commands that ask for the
// root, the commit, the branch or the origin, and records any other command that needs a checkout. Repositories that were
// downloaded into .terragrunt-cache or .terraform get the real git.
const gitScript = `
PATH=$search
here=$(pwd -P)/
case "$here" in
*/.terragrunt-cache/* | */.terraform/*) git rev-parse --git-dir >/dev/null 2>&1 && exec git "$@" ;;
esac
[ "$1" != --no-pager ] || shift
if [ "$1" = -C ]; then
  cd "$2" && shift 2 || exit 128
  exec "$self" "$@"
fi
root=$(cd "$root" && pwd -P)
case "$here" in
"$root"/*) ;;
*) exec git "$@" ;;
esac
answer() { [ -z "$1" ] || { printf '%s\n' "$1"; exit; }; }
case "$*" in
"rev-parse --show-toplevel") answer "$root" ;;
"rev-parse HEAD" | "rev-parse --verify HEAD") answer "$commit" ;;
"rev-parse --short HEAD") answer "${commit%"${commit#???????}"}" ;;
"rev-parse --abbrev-ref HEAD" | "branch --show-current" | "symbolic-ref --short HEAD") answer "$branch" ;;
"config --get remote.origin.url" | "config remote.origin.url" | "remote get-url origin") answer "$origin" ;;
esac
case "$1" in
config) case "$*" in *" remote."* | *" branch."*) ;; *) exec git "$@" ;; esac ;;
rev-parse | rev-list | describe | log | show | status | branch | symbolic-ref | ls-files | ls-tree | remote | diff | tag) ;;
*) exec git "$@" ;;
esac
git rev-parse --git-dir >/dev/null 2>&1 || [ -n "$TG_CTX_HOOK_NAME" ] || printf %s "$1" >"$self.unanswered"
exec git "$@"
`

// A checkout holds the values that [gitScript] prints. An empty value is unknown.
type checkout struct{ root, commit, branch, origin string }

// nameTree moves the configuration to a directory with the repository's name, because Terragrunt units derive state keys
// and tags from that name. A symbolic link keeps the former path valid.
func (w *stackWorkspace) nameTree() error {
	name := path.Base(w.Repository.Name)
	if name == "." || !filepath.IsLocal(name) {
		return errors.New("a Terragrunt unit runs in a directory with its repository's name, which is unknown; connect the repository, and start a new run")
	}
	former, dir := w.tree.Name(), filepath.Join(w.work, checkoutDir, name)
	if err := os.Mkdir(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	if err := os.Rename(former, dir); err != nil {
		return err
	}
	tree, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	w.tree, w.module = tree, tree
	w.stack.Work.MoveTo(dir)
	return os.Symlink(dir, former)
}

// offerGit puts [gitScript], a stand-in for git, on the PATH.
func (w *stackWorkspace) offerGit() error {
	dir, search := w.privatePath("git-bin"), w.getenv("PATH")
	// From 1.1.5, Terragrunt finds the repository's root by its .git entry instead of asking Git. An empty .git directory
	// satisfies Terragrunt, and Git ignores it.
	if err := errors.Join(os.MkdirAll(dir, 0o700), w.tree.MkdirAll(".git", 0o755)); err != nil {
		return err
	}
	w.stack.Env.Export("PATH=" + dir + string(filepath.ListSeparator) + search)
	c := checkout{root: w.tree.Name(), commit: w.Request.Commit, branch: w.Repository.Branch}
	if w.Repository.Forge != "" {
		c.origin = w.Repository.Forge + "/" + w.Repository.Name + ".git"
	}
	return c.writeGitScript(dir, search)
}

func (c checkout) writeGitScript(dir, search string) error {
	file, text := filepath.Join(dir, "git"), "#!/bin/sh\n"
	for _, v := range [][2]string{{"self", file}, {"search", search}, {"root", c.root}, {"commit", c.commit}, {"branch", c.branch}, {"origin", c.origin}} {
		text += v[0] + "='" + strings.ReplaceAll(v[1], "'", `'\''`) + "'\n"
	}
	return os.WriteFile(file, []byte(text+gitScript), 0o700)
}

// checkGitUse refuses a Terragrunt unit whose run_cmd has run a Git command that [gitScript] cannot answer. The command's
// own failure is not enough, because a pipe or a fallback can hide it.
func (ph *planPhase) checkGitUse() error {
	command, err := os.ReadFile(ph.privatePath("git-bin", "git.unanswered"))
	if err != nil {
		return nil
	}
	err = fmt.Errorf("a run_cmd calls git %.20s, which needs a checkout, "+
		"and the server answers only for the root, commit, branch and origin", command)
	return withAdvice(err, "use git rev-parse HEAD, write the result in the configuration, or read a variable with get_env")
}
