package workload

import (
	"cmp"
	"encoding/base64"
	"encoding/pem"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// This file reads the TFC_VAULT_ variables, and lays out Vault's tokens for its provider
// (docs/reference/cloud-credentials.md#vault).

const (
	vaultTimeoutDefault = time.Minute
	vaultTimeoutMax     = time.Hour
	vaultPathMax        = 256 // bytes
	vaultAddressMax     = 2048
)

// vaultPathPattern matches names that are separated by slashes. No name starts with a dot, so ".." cannot lead to another route.
var vaultPathPattern = lazy.Regexp(`^\w[\w.@:+=-]*(/\w[\w.@:+=-]*)*$`)

// SpeculativeRoleVariable returns the variable that gives speculative plans a Vault role. alias is "" for the default configuration.
func SpeculativeRoleVariable(alias string) string {
	return "TFC_VAULT_SPECULATIVE_ROLE" + aliasSuffix(alias)
}

// GiveSpeculativeVaultRole reports whether a speculative plan could read secrets from Vault.
func (vars Variables) GiveSpeculativeVaultRole() bool {
	sources, _ := vars.parseSources() // with invalid variables, a run fails before it gets any token
	return slices.ContainsFunc(sources, func(s Source) bool { return s.Cloud == Vault && s.Identities[Speculative] != "" })
}

// EnablesVault reports whether an environment variable turns on dynamic credentials for Vault.
func EnablesVault(name, value string) bool {
	match := enablingVariable().FindStringSubmatch(name)
	enabled, _ := strconv.ParseBool(strings.TrimSpace(value))
	return enabled && match != nil && match[1] == "VAULT"
}

// configureVault completes a source for Vault. Its errors quote no value, because a variable can be sensitive.
func (vars Variables) configureVault(s *Source) (err error) {
	server := &attempt.VaultServer{}
	if server.Address, err = vars.readVaultAddress(s); err != nil {
		return err
	}
	if server.Namespace, err = vars.readVaultPath(s, "NAMESPACE"); err != nil {
		return err
	}
	if server.AuthPath, err = vars.readVaultPath(s, "AUTH_PATH"); err != nil {
		return err
	}
	server.AuthPath = cmp.Or(server.AuthPath, "jwt")
	if server.CA, err = vars.readVaultCA(s); err != nil {
		return err
	}
	if server.Timeout, err = vars.readVaultTimeout(s); err != nil {
		return err
	}
	s.Vault = server

	for _, phase := range []Phase{Plan, Apply} {
		role, name := vars.lookupSetting(s, string(phase)+"_ROLE", "RUN_ROLE")
		if role == "" {
			return invalidError(name, "must name a role of Vault's JWT auth method")
		}
		s.Identities[phase] = role
	}
	// RUN_ROLE does not cover speculative plans, whose code nobody may have reviewed.
	if role, _ := vars.lookupSetting(s, "SPECULATIVE_ROLE"); role != "" {
		s.Identities[Speculative] = role
	}
	return nil
}

func (vars Variables) readVaultAddress(s *Source) (string, error) {
	address, name := vars.lookupSetting(s, "ADDR")
	invalid := invalidError(name, "must be a URL such as https://vault.example.com:8200, without a password or query")
	u, err := url.Parse(address)
	if err != nil {
		return "", invalid
	}
	isWeb := u.Scheme == "https" || u.Scheme == "http"
	if !isWeb || u.Hostname() == "" || u.User != nil || strings.ContainsAny(address, "?#") || len(address) > vaultAddressMax {
		return "", invalid
	}
	return address, nil
}

// readVaultPath returns an optional namespace or mount path, without the slashes around it.
func (vars Variables) readVaultPath(s *Source, setting string) (string, error) {
	value, name := vars.lookupSetting(s, setting)
	value = strings.Trim(value, "/")
	if value != "" && (len(value) > vaultPathMax || !vaultPathPattern().MatchString(value)) {
		return "", invalidError(name, "must be a path such as team/app, of at most 256 characters")
	}
	return value, nil
}

func (vars Variables) readVaultCA(s *Source) (string, error) {
	encoded, name := vars.lookupSetting(s, "ENCODED_CACERT")
	if encoded == "" {
		return "", nil
	}
	text, err := base64.StdEncoding.DecodeString(encoded)
	block, _ := pem.Decode(text)
	if err != nil || block == nil || block.Type != "CERTIFICATE" {
		return "", invalidError(name, "must be a PEM certificate in base64, as printed by: base64 <ca.pem")
	}
	return string(text), nil
}

func (vars Variables) readVaultTimeout(s *Source) (time.Duration, error) {
	text, name := vars.lookupSetting(s, "CLIENT_TIMEOUT")
	if text == "" {
		return vaultTimeoutDefault, nil
	}
	if _, err := strconv.Atoi(text); err == nil {
		text += "s"
	}
	timeout, err := time.ParseDuration(text)
	if err != nil || timeout < time.Second || timeout > vaultTimeoutMax {
		return 0, invalidError(name, "must be 1 to 3600 seconds")
	}
	return timeout, nil
}

// addVault lays out a credential whose Token is Vault's own token, and returns its entry of the input variable.
// name is the token's file in dir, and relative is dir as the tool reaches it.
func (l Layout) addVault(c attempt.Credential, all []attempt.Credential, dir, relative, name string) object {
	entry := object{"token_filename": path.Join(relative, name), "address": c.Vault.Address, "namespace": c.Vault.Namespace, "ca_cert_file": ""}
	if c.Token != "" {
		l.Files[filepath.Join(dir, name)] = c.Token
	}
	caFile := filepath.Join(dir, name+".pem")
	if c.Vault.CA != "" {
		l.Files[caFile] = c.Vault.CA
		entry["ca_cert_file"] = path.Join(relative, name+".pem")
	}

	// An alias without a namespace would inherit VAULT_NAMESPACE, and so work in the wrong one.
	lacksNamespace := func(o attempt.Credential) bool { return o.Vault != nil && o.Vault.Namespace == "" }
	if c.Alias != "" || c.Vault.Namespace != "" && slices.ContainsFunc(all, lacksNamespace) {
		return entry
	}
	l.Env["VAULT_ADDR"] = c.Vault.Address
	l.Env["VAULT_TOKEN"] = c.Token
	if c.Vault.Namespace != "" {
		l.Env["VAULT_NAMESPACE"] = c.Vault.Namespace
	}
	if c.Vault.CA != "" {
		l.Env["VAULT_CACERT"] = caFile
	}
	return entry
}
