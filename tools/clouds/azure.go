package clouds

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"path"
	"strings"
	"time"
)

// azureID is that of the tenant, the subscription and the client.
const azureID = "00000000-0000-0000-0000-000000000001"

// AzureProvider configures the provider, together with [Server.Env].
const AzureProvider = `provider "azurerm" {
  features {}
}
`

func (s *Server) serveAzure(w http.ResponseWriter, r *http.Request) {
	const endpoint = "https://arm.az.test"
	switch name := path.Base(r.URL.Path); name {
	case "endpoints":
		writeDocument(w, document{
			"name": "Test", "resourceManager": endpoint + "/", "microsoftGraphResourceId": endpoint + "/",
			"authentication": document{"loginEndpoint": endpoint, "audiences": []string{endpoint + "/"}, "tenant": "common", "identityProvider": "AAD"},
			"suffixes":       document{"storage": "az.test", "keyVaultDns": "vault.az.test"},
		})
	case "token":
		encode := base64.RawURLEncoding.EncodeToString
		claims := fmt.Appendf(nil, `{"oid":%[1]q,"tid":%[1]q,"appid":%[1]q,"iat":%d,"exp":4000000000}`, azureID, time.Now().Unix())
		token := strings.Join([]string{encode([]byte(`{"alg":"none"}`)), encode(claims), "x"}, ".")
		writeDocument(w, document{"token_type": "Bearer", "expires_in": 3600, "access_token": token})
	case "providers":
		writeDocument(w, document{"value": []any{}})
	default:
		s.serveResource(w, r, document{"id": r.URL.Path, "name": name, "properties": document{"provisioningState": "Succeeded"}})
	}
}
