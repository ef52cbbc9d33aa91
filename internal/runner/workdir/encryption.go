package workdir

import (
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/tofu"
)

// EncryptsState reports whether the stack uses OpenTofu's encryption.
func (w *Dir) EncryptsState() bool {
	return w.Module().Encrypted || (w.Tool().Name == "tofu" && w.Tool().Getenv(rootmodule.EncryptionVariable) != "")
}

// EncryptsPlans reports whether the stack's encryption settings have a plan block.
func (w *Dir) EncryptsPlans() bool {
	return w.Module().PlanEncrypted || rootmodule.EncryptsPlans(w.Tool().Getenv(rootmodule.EncryptionVariable))
}

// HasStateFallback reports whether the state's encryption has a fallback method, so that the
// state may still be encrypted with that former method.
func (w *Dir) HasStateFallback() bool {
	tool := w.Tool()
	return tool.Name == "tofu" && (w.Module().StateFallback || rootmodule.HasStateFallback(tool.Getenv(rootmodule.EncryptionVariable)))
}

// GuardDecrypted protects a directory that is about to get a plan's JSON in clear text. If the stack uses
// encryption, the directory is removed even if this process is killed. Call stop when the JSON is no longer needed.
func (w *Dir) GuardDecrypted(dir string) (stop func()) {
	if !w.EncryptsState() {
		return func() {}
	}
	return tofu.RemoveAfterKill(dir)
}
