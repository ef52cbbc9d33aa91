package job

import (
	"context"
	"fmt"
	"os"

	"github.com/assize-iac/assize/internal/support/egress"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/job/vault"
	"github.com/assize-iac/assize/internal/worker/workload"
)

// skipChildToken makes Vault's provider use the run's token itself. A child token would need another permission, and would
// expire after 20 minutes, because nothing renews it.
const skipChildToken = "TERRAFORM_VAULT_SKIP_CHILD_TOKEN"

// logInToVault returns Vault's token for a credential, or "" if the plan is speculative and has no role. The stack's code
// gets only that token. With the workload identity token, it could try Vault's other roles.
func (w *stackWorkspace) logInToVault(ctx context.Context, c attempt.Credential) (string, error) {
	if c.Token == "" {
		w.reportCodedWarning(diagnostic.NoVaultRole, "This speculative plan gets no Vault token",
			"To give such plans a role, set "+workload.SpeculativeRoleVariable(c.Alias)+"; see docs/guides/vault.md#plan-pull-requests")
		return "", nil
	}
	// The runner's own bundle is used, because a pull request can set the stack's SSL_CERT_FILE.
	roots, _ := os.ReadFile(w.bundlePath()) // without the file, the system's roots apply
	session, err := vault.Login(ctx, *c.Vault, roots, c.Identity, c.Token)
	if err != nil {
		return "", explainVaultLogin(c, err)
	}
	w.vaultSessions = append(w.vaultSessions, session)
	w.addSecrets([]string{session.Token()})
	if w.getenv(skipChildToken) == "" {
		w.stack.Env.Export(skipChildToken + "=true")
	}
	return session.Token(), nil
}

func explainVaultLogin(c attempt.Credential, cause error) error {
	err := fmt.Errorf("cannot log in to Vault with the role %.100q at auth/%s: %w", c.Identity, c.Vault.AuthPath, cause)
	if vault.IsRefusal(cause) {
		return withAdvice(err, "the role must accept %s; see docs/guides/vault.md#what-can-go-wrong", workload.DescribeToken(c.Token))
	}
	if advice := egress.AdviseOnConnection(cause.Error()); advice != "" {
		return withAdvice(err, "%s", advice)
	}
	return withAdvice(err, "check that Vault is unsealed, and the stack's TFC_VAULT_ADDR and TFC_VAULT_ENCODED_CACERT")
}

// logOutOfVault revokes the attempt's Vault tokens. A failure is only a warning, because the phase's work is done.
func (j *job) logOutOfVault() {
	for _, session := range j.vaultSessions {
		if err := session.Close(); err != nil {
			j.reportWarning("Problem with the run's Vault token", err.Error())
		}
	}
	j.vaultSessions = nil
}
