package job

import (
	"slices"

	"github.com/assize-iac/assize/internal/redact"
	"github.com/assize-iac/assize/internal/rootmodule"
)

// secretSet returns the secrets to keep out of the log. Once the configuration is
// installed, the text that it has in clear is spared (docs/reference/plans.md#sensitive-values).
func (j *job) secretSet() *redact.Set {
	declared := j.declaredSecrets.Index()
	variables := append(j.Inputs.Secrets(), declared.DistinctiveTexts()...)
	others := slices.Concat(j.redacted, []string{j.boot.Token, j.server.token, j.server.toolToken})
	if j.module == nil || len(variables)+len(j.redacted) == 0 {
		return redact.New(append(variables, others...))
	}
	configuration := rootmodule.ReadClearText(j.session.Dir, j.Tool.Name)
	if search := j.Inputs.CollectSecrets().With(j.declaredSecrets).ClearText(); search != nil {
		for _, text := range configuration.Literals {
			search.Literal(text)
		}
		variables = redact.Except(variables, func(text string) bool { return search.Found[text] })
	}
	return redact.New(append(variables, others...), configuration.Names...)
}
