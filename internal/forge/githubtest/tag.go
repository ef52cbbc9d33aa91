package githubtest

// Tag pushes an annotated tag.
func (r *Repository) Tag(name, commit string) {
	defer r.server.lock()()
	r.RunGit("tag", "--annotate", "--message", name, name, commit)
	r.emitEvent("push", object{"ref": "refs/tags/" + name, "after": r.RunGit("rev-parse", name)})
}
