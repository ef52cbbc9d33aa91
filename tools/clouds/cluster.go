package clouds

import "strings"

// APIServerFlags returns the flags of a kube-apiserver at a URL on 127.0.0.1, which accepts the tokens in a file. It
// has the server's certificate, needs no controllers or nodes, and can share an etcd on the default port with others.
func (s *Server) APIServerFlags(url, tokenFile string) []string {
	port := url[strings.LastIndex(url, ":")+1:]
	return []string{
		"--etcd-servers=http://127.0.0.1:2379", "--etcd-prefix=/" + port, "--secure-port=" + port,
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=198.51.100.0/24",
		"--cert-dir=certs", "--tls-cert-file=" + s.Certificate, "--tls-private-key-file=" + s.Key, "--token-auth-file=" + tokenFile,
		"--service-account-issuer=" + url, "--service-account-key-file=" + s.Key, "--service-account-signing-key-file=" + s.Key,
	}
}
