package workload

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A Layout is the files and environment variables through which providers find their credentials.
type Layout struct {
	Files map[string]string // by absolute path
	// Env holds the environment variables to set. An empty value marks a variable that must not be set, because it
	// would select other credentials.
	Env map[string]string
}

func competingVariables(cloud string) []string {
	return strings.Fields(map[string]string{
		AWS: "AWS_ACCESS_KEY_ID AWS_ACCESS_KEY AWS_SECRET_ACCESS_KEY AWS_SECRET_KEY AWS_SESSION_TOKEN AWS_PROFILE AWS_DEFAULT_PROFILE AWS_ROLE_ARN AWS_WEB_IDENTITY_TOKEN_FILE",
		Azure: "ARM_CLIENT_ID ARM_CLIENT_ID_FILE_PATH ARM_CLIENT_SECRET ARM_CLIENT_SECRET_FILE_PATH ARM_CLIENT_CERTIFICATE ARM_CLIENT_CERTIFICATE_PATH " +
			"ARM_OIDC_TOKEN ARM_OIDC_TOKEN_FILE_PATH",
		GCP: "GOOGLE_APPLICATION_CREDENTIALS GOOGLE_CREDENTIALS GOOGLE_CLOUD_KEYFILE_JSON GCLOUD_KEYFILE_JSON GOOGLE_OAUTH_ACCESS_TOKEN",
	}[cloud])
}

// Arrange returns the files and environment variables for a run's credentials, with the files in dir.
// Input variables name the files through relative, the path of dir from the tool's directory, because
// a plan stores its variables and may be applied elsewhere. For Vault, a credential's token must be Vault's own.
func Arrange(credentials []attempt.Credential, run, dir, relative string) Layout {
	l := Layout{Files: map[string]string{}, Env: map[string]string{}}
	inputs := map[string]object{}
	for i, c := range credentials {
		if c.Cloud == "" {
			l.Env["TFC_WORKLOAD_IDENTITY_TOKEN"+aliasSuffix(c.Alias)] = c.Token
			continue
		}
		if inputs[c.Cloud] == nil {
			inputs[c.Cloud] = object{"default": nil, "aliases": object{}}
			for _, name := range competingVariables(c.Cloud) {
				l.Env[name] = ""
			}
		}
		// Name the files by index, because two aliases may differ only in letter case.
		name := fmt.Sprint(c.Cloud, i)
		value := inputValue(c.Cloud, path.Join(relative, name))
		if c.Vault != nil {
			value = l.addVault(c, credentials, dir, relative, name)
		}
		if c.Alias == "" {
			inputs[c.Cloud]["default"] = value
		} else {
			inputs[c.Cloud]["aliases"].(object)[c.Alias] = value
		}
		if c.Token == "" || c.Vault != nil {
			continue
		}
		file := filepath.Join(dir, name)
		l.Files[file], l.Files[file+tokenExtension] = configFile(c, run, file+tokenExtension), c.Token
		if c.Alias == "" {
			l.setDefault(c, run, file, slices.ContainsFunc(credentials, func(o attempt.Credential) bool { return o.Cloud == c.Cloud && o.Alias != "" }))
		}
	}
	for cloud, value := range inputs {
		l.Env["TF_VAR_tfc_"+cloud+"_dynamic_credentials"] = encodeJSON(value)
	}
	return l
}

const tokenExtension = ".jwt"

func inputValue(cloud, file string) object {
	return map[string]object{
		AWS:   {"shared_config_file": file},
		Azure: {"client_id_file_path": file, "oidc_token_file_path": file + tokenExtension},
		GCP:   {"credentials": file},
	}[cloud]
}

func configFile(c attempt.Credential, run, tokenFile string) string {
	switch c.Cloud {
	case AWS:
		return fmt.Sprintf("[default]\nrole_arn = %s\nrole_session_name = %s\nweb_identity_token_file = %s\n", c.Identity, run, tokenFile)
	case Azure:
		return c.Identity
	}
	account := object{"type": "external_account", "audience": c.Provider, "token_url": c.TokenURL,
		"subject_token_type": "urn:ietf:params:oauth:token-type:jwt", "credential_source": object{"file": tokenFile}}
	if c.ImpersonationURL != "" {
		account["service_account_impersonation_url"] = c.ImpersonationURL
	}
	return encodeJSON(account)
}

// setDefault sets the environment variables for providers that have no credential settings of their
// own. If the cloud also has aliased credentials, it avoids the variables that would override an
// alias's file (AWS) or contradict that file (Azure).
func (l Layout) setDefault(c attempt.Credential, run, file string, aliases bool) {
	env, token := l.Env, file+tokenExtension
	switch {
	case c.Cloud == GCP:
		env["GOOGLE_APPLICATION_CREDENTIALS"] = file
	case c.Cloud == AWS && aliases:
		env["AWS_CONFIG_FILE"] = file
	case c.Cloud == AWS:
		env["AWS_ROLE_ARN"], env["AWS_ROLE_SESSION_NAME"], env["AWS_WEB_IDENTITY_TOKEN_FILE"] = c.Identity, run, token
	default:
		env["ARM_USE_OIDC"], env["AZURE_CLIENT_ID"], env["AZURE_FEDERATED_TOKEN_FILE"] = "true", c.Identity, token
		env["ARM_OIDC_TOKEN_FILE_PATH"] = token
		// If the run has credentials for Azure provider aliases, pass the default client ID in a file. The azurerm
		// backend reads ARM_CLIENT_ID_FILE_PATH too, and an alias's own file takes precedence over that variable.
		if aliases {
			env["ARM_CLIENT_ID_FILE_PATH"] = file
		} else {
			env["ARM_CLIENT_ID"] = c.Identity
		}
		if c.Tenant != "" {
			env["ARM_TENANT_ID"], env["AZURE_TENANT_ID"] = c.Tenant, c.Tenant
		}
	}
}
