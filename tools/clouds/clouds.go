// Package clouds serves stand-ins for Azure Resource Manager, Google Cloud Storage and Pub/Sub, for
// tests and benchmarks under tools/loopback-only. They store what they are sent and check no permission.
package clouds

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// The fixed addresses, which the network namespace keeps free.
const (
	azuriteAddress = "127.0.0.1:10000" // the caller starts Azurite, if it needs the azurerm backend
	googleAddress  = "127.0.0.1:4443"
	tlsAddress     = "127.0.0.1:443"
)

type document = map[string]any

// A Server holds the resources of both clouds in memory.
type Server struct {
	Certificate, Key string // files, valid for 127.0.0.1 too

	account string // file with the key of a Google service account
	http    http.Server

	mu         sync.Mutex
	resources  map[string]document // by path
	objects    map[string]object   // by bucket/name
	generation int
	revoked    []string
}

// Start writes its files to dir. It refuses to run where a client could reach a real cloud.
func Start(dir string) (*Server, error) {
	interfaces, err := net.Interfaces()
	leadsOut := func(i net.Interface) bool { return i.Flags&net.FlagUp != 0 && i.Flags&net.FlagLoopback == 0 }
	if err != nil || slices.ContainsFunc(interfaces, leadsOut) {
		return nil, errors.New("the network has more than loopback; run this under tools/loopback-only")
	}

	s := &Server{Certificate: filepath.Join(dir, "tls.crt"), Key: filepath.Join(dir, "tls.key"), account: filepath.Join(dir, "account.json")}
	s.Reset()
	if err := s.writeKeys(); err != nil {
		return nil, err
	}
	plain, err := net.Listen("tcp", googleAddress)
	if err != nil {
		return nil, err
	}
	secure, err := net.Listen("tcp", tlsAddress)
	if err != nil {
		return nil, errors.Join(err, plain.Close())
	}
	s.http.Handler = s
	s.http.Protocols = new(http.Protocols)
	s.http.Protocols.SetHTTP1(true)
	go s.http.Serve(plain)
	go s.http.ServeTLS(secure, s.Certificate, s.Key)
	return s, nil
}

func (s *Server) writeKeys() error {
	out, err := exec.Command("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", s.Key, "-out", s.Certificate, "-subj", "/CN=test",
		"-addext", "subjectAltName=DNS:*.az.test,DNS:*.blob.az.test,DNS:*.gcp.test,IP:127.0.0.1").CombinedOutput()
	if err != nil {
		return fmt.Errorf("openssl: %w\n%s", err, out)
	}
	key, err := os.ReadFile(s.Key)
	if err != nil {
		return err
	}
	account, _ := json.Marshal(document{ // strings always encode
		"type": "service_account", "project_id": "demo", "private_key_id": "1", "private_key": string(key),
		"client_email": "ci@demo.iam.gcp.test", "token_uri": "http://" + googleAddress + "/token", "universe_domain": "gcp.test",
	})
	return os.WriteFile(s.account, account, 0o600)
}

// Close stops the server.
func (s *Server) Close() error { return s.http.Close() }

// Env returns the variables that direct the providers and backends to the server.
func (s *Server) Env() []string {
	return []string{
		"SSL_CERT_FILE=" + s.Certificate,
		"ARM_METADATA_HOST=arm.az.test", "ARM_METADATA_HOSTNAME=arm.az.test", "ARM_USE_MSI=false", "ARM_USE_CLI=false",
		"ARM_CLIENT_ID=" + azureID, "ARM_TENANT_ID=" + azureID, "ARM_SUBSCRIPTION_ID=" + azureID, "ARM_CLIENT_SECRET=dummy-secret",
		"ARM_PROVIDER_ENHANCED_VALIDATION=false", "ARM_RESOURCE_PROVIDER_REGISTRATIONS=none",
		"AZURITE_ACCOUNTS=states:" + storageKey,
		"GCE_METADATA_HOST=" + googleAddress,
		"GOOGLE_BACKEND_STORAGE_CUSTOM_ENDPOINT=http://" + googleAddress + "/storage/v1/",
		"AWS_ACCESS_KEY_ID=dummy", "AWS_SECRET_ACCESS_KEY=dummy", "AWS_EC2_METADATA_DISABLED=true",
		"AWS_ENDPOINT_URL=http://127.0.0.1:1", "AWS_ENDPOINT_URL_STS=http://127.0.0.1:1",
	}
}

// Reset removes all resources and objects.
func (s *Server) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.resources, s.objects = map[string]document{}, map[string]object{}
}

// Resources returns the sorted paths of the resources that exist.
func (s *Server) Resources() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.resources))
}

// Revoke refuses later requests with a bearer token, or with the signature of a SAS token.
func (s *Server) Revoke(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.revoked = append(s.revoked, token)
}

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	bearer := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	switch {
	case slices.Contains(s.revoked, bearer) || slices.Contains(s.revoked, r.URL.Query().Get("sig")):
		writeError(w, http.StatusUnauthorized)
	case strings.Contains(r.Host, ".blob."):
		httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: azuriteAddress}).ServeHTTP(w, r)
	case strings.Contains(r.Host, ".az.test"):
		s.serveAzure(w, r)
	default:
		s.serveGoogle(w, r)
	}
}

// serveResource stores, returns or deletes the document at a path. A new one gets the fields of computed.
func (s *Server) serveResource(w http.ResponseWriter, r *http.Request, computed document) {
	key := strings.ToLower(r.URL.Path)
	if r.Method == http.MethodPut {
		s.resources[key] = readDocument(r.Body)
		maps.Copy(s.resources[key], computed)
	}
	if s.resources[key] == nil {
		writeError(w, http.StatusNotFound)
		return
	}
	writeDocument(w, s.resources[key])
	if r.Method == http.MethodDelete {
		delete(s.resources, key)
	}
}

func readDocument(r io.Reader) document {
	d := document{}
	_ = json.NewDecoder(r).Decode(&d) // a request may have no body
	return d
}

func writeDocument(w http.ResponseWriter, d document) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(d) // the client reports a broken connection
}

func writeError(w http.ResponseWriter, status int) { http.Error(w, http.StatusText(status), status) }
