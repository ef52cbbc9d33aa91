package job

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
)

// systemBundles are the files in which operating systems keep their root certificates.
var systemBundles = []string{
	"/etc/ssl/certs/ca-certificates.crt", // Debian, Ubuntu, Alpine
	"/etc/pki/tls/certs/ca-bundle.crt",   // Fedora, RHEL
	"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
	"/etc/ssl/ca-bundle.pem", // SUSE
	"/etc/ssl/cert.pem",      // macOS
}

// systemCertificateDirs are the default certificate directories, which programs skip once SSL_CERT_DIR is set.
const systemCertificateDirs = "/etc/ssl/certs:/etc/pki/tls/certs"

// bundleVariables name the CA bundle for programs that ignore SSL_CERT_FILE: Git, curl, Python with the AWS and Azure
// CLIs, gcloud and Node.js. Each variable replaces the program's root certificates.
var bundleVariables = []string{"GIT_SSL_CAINFO", "CURL_CA_BUNDLE", "REQUESTS_CA_BUNDLE", "CLOUDSDK_CORE_CUSTOM_CA_CERTS_FILE", "NODE_EXTRA_CA_CERTS"}

// writeBundle writes one file with the system's root certificates and the operator's and the server's certificates, and
// returns its path. It returns "" if the system has no bundle, because the file would then hide the public roots.
func (j *job) writeBundle() (string, error) {
	var text []byte
	for _, file := range systemBundles {
		if text, _ = os.ReadFile(file); len(text) > 0 {
			break
		}
	}
	if len(text) == 0 {
		return "", nil
	}
	files := []string{os.Getenv("SSL_CERT_FILE")}
	for _, dir := range filepath.SplitList(os.Getenv("SSL_CERT_DIR")) {
		entries, _ := os.ReadDir(dir) // Skip a directory that is missing, as Go's crypto/x509 does.
		for _, entry := range entries {
			files = append(files, filepath.Join(dir, entry.Name()))
		}
	}
	sources := [][]byte{text, []byte(j.boot.CA)}
	for _, file := range files {
		own, _ := os.ReadFile(file)
		sources = append(sources, own)
	}
	path := j.bundlePath()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return "", err
	}
	return path, os.WriteFile(path, mergeCertificates(sources), 0o600)
}

// mergeCertificates joins PEM texts. The result has each certificate once, and omits other blocks such as private keys.
func mergeCertificates(sources [][]byte) (merged []byte) {
	seen := map[string]bool{}
	for _, text := range sources {
		for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
			if block.Type == "CERTIFICATE" && !seen[string(block.Bytes)] {
				seen[string(block.Bytes)] = true
				merged = append(merged, pem.EncodeToMemory(block)...)
			}
		}
	}
	return merged
}

// trustBundle makes the runner's own downloads trust the operator's CAs by setting SSL_CERT_FILE. It must be called before
// the first TLS connection, because Go reads that variable only once.
func (j *job) trustBundle() error {
	// No CA bundle is needed if the executor has installed OpenTofu or Terraform, because the runner then need not
	// download it.
	if j.boot.Tool != "" {
		return nil
	}
	bundle, err := j.writeBundle()
	if err != nil || bundle == "" {
		return err
	}
	return os.Setenv("SSL_CERT_FILE", bundle)
}

// setCertificateEnvironment makes the tool, its providers and Git trust both the public roots and the private CAs. It
// leaves alone any variable with which a user has chosen a CA bundle.
func (w *workspace) setCertificateEnvironment() error {
	dir := filepath.Join(w.work, "home", "certs")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "server.pem"), []byte(w.boot.CA), 0o600); err != nil {
		return err
	}
	bundle, err := w.writeBundle()
	if err != nil {
		return err
	}
	w.stack.Env.Export("SSL_CERT_DIR=" + strings.TrimSuffix(dir+":"+os.Getenv("SSL_CERT_DIR"), ":"))
	if bundle != "" && w.getenv("SSL_CERT_FILE") == os.Getenv("SSL_CERT_FILE") {
		w.stack.Env.Export("SSL_CERT_FILE=" + bundle)
	}
	for _, name := range bundleVariables {
		// Do not set these CA bundle variables in a CI job. The job has configured its own programs, possibly in files
		// that the variables would override.
		if bundle != "" && w.host == nil && w.getenv(name) == "" {
			w.stack.Env.Export(name + "=" + bundle)
		}
	}
	w.keepPublicRoots()
	return nil
}

// keepPublicRoots adds the system's certificate directories to SSL_CERT_DIR if a user's SSL_CERT_FILE has replaced the
// runner's CA bundle. While the runner's bundle is in use, the directories are left out, because each provider would
// parse every root certificate twice.
func (w *workspace) keepPublicRoots() {
	dirs := w.getenv("SSL_CERT_DIR")
	if dirs != "" && w.getenv("SSL_CERT_FILE") != w.bundlePath() && !strings.HasSuffix(dirs, systemCertificateDirs) {
		w.stack.Env.Export("SSL_CERT_DIR=" + dirs + ":" + systemCertificateDirs)
	}
}

func (j *job) bundlePath() string { return filepath.Join(j.work, "home", "ca-bundle.pem") }
