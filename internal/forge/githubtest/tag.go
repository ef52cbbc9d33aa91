package githubtest

// Tag pushes an annotated tag.
func (r *Repository) Tag(name, commit string) {
	defer r.server.lock()()
	r.git("tag", "--annotate", "--message", name, name, commit)
	r.emit("push", object{"ref": "refs/tags/" + name, "after": r.git("rev-parse", name)})
}
