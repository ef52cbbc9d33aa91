package credentials

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TofuPath returns the file in which `tofu login` and `terraform login` store tokens. OpenTofu uses
// $XDG_CONFIG_HOME/opentofu only if ~/.terraform.d does not exist.
func TofuPath() (string, error) {
	if runtime.GOOS == "windows" {
		appData, err := os.UserConfigDir()
		return filepath.Join(appData, "terraform.d", "credentials.tfrc.json"), err
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", problem.New(api.Invalid, "cannot locate the credentials directory: %w", err).WithHint("set HOME")
	}
	dir := filepath.Join(home, ".terraform.d")
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) && os.Getenv("XDG_CONFIG_HOME") != "" {
		dir = filepath.Join(os.Getenv("XDG_CONFIG_HOME"), "opentofu")
	}
	return filepath.Join(dir, "credentials.tfrc.json"), nil
}

// FindTofuToken returns the token that the tools take for a host from the environment or from [TofuPath], or "".
func FindTofuToken(host string, getenv func(string) string) string {
	underscored := strings.ReplaceAll(host, ".", "_")
	for _, name := range []string{strings.ReplaceAll(underscored, "-", "__"), underscored, host} {
		if token := getenv("TF_TOKEN_" + name); token != "" {
			return token
		}
	}
	path, err := TofuPath()
	if err != nil {
		return ""
	}
	var file struct {
		Credentials map[string]struct{ Token string }
	}
	if data, err := os.ReadFile(path); err != nil || json.Unmarshal(data, &file) != nil {
		return ""
	}
	return file.Credentials[host].Token
}

// Share stores a server's token for OpenTofu, or removes it if token is "". The rest of the file is
// unchanged.
func Share(path, address, token string) error {
	file := map[string]json.RawMessage{}
	hosts := map[string]json.RawMessage{}
	data, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && token == "":
		return nil
	case errors.Is(err, fs.ErrNotExist):
		err = nil
	case err == nil:
		err = json.Unmarshal(data, &file)
	}
	if held, ok := file["credentials"]; err == nil && ok {
		err = json.Unmarshal(held, &hosts)
	}
	if err == nil && (file == nil || hosts == nil) {
		err = errors.New("null") // report a null document or section instead of repairing the tool's file
	}
	if err != nil {
		return readError(path, err)
	}
	_, host, _ := strings.Cut(address, "://")
	delete(hosts, host)
	if token != "" {
		if hosts[host], err = json.Marshal(map[string]string{"token": token}); err != nil {
			return err
		}
	}
	if file["credentials"], err = json.Marshal(hosts); err != nil {
		return err
	}
	return writeJSON(path, file)
}
