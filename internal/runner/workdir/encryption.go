package workdir

import (
	"github.com/assize-iac/assize/internal/rootmodule"
)

// EncryptsState reports whether the stack uses OpenTofu's encryption.
func (w *Dir) EncryptsState() bool {
	return w.Module().Encrypted || (w.Session.Tool.Name == "tofu" && w.Session.Tool.Getenv(rootmodule.EncryptionVariable) != "")
}

// EncryptsPlans reports whether the stack's encryption settings have a plan block.
func (w *Dir) EncryptsPlans() bool {
	return w.Module().PlanEncrypted || rootmodule.EncryptsPlans(w.Session.Tool.Getenv(rootmodule.EncryptionVariable))
}

// HasStateFallback reports whether the state may still be encrypted with a former method.
func (w *Dir) HasStateFallback() bool {
	tool := w.Session.Tool
	return tool.Name == "tofu" && (w.Module().StateFallback || rootmodule.HasStateFallback(tool.Getenv(rootmodule.EncryptionVariable)))
}
