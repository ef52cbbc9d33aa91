package clouds

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/url"
	"time"
)

// storageKey is that of Azurite's one account, which is named states.
const storageKey = "ZHVtbXlkdW1teWR1bW15ZHVtbXk="

// AzuriteArguments are those of azurite-blob, which also needs [Server.Env].
var AzuriteArguments = []string{"--blobHost", "127.0.0.1", "--inMemoryPersistence", "--disableTelemetry", "--skipApiVersionCheck", "--loose", "--silent"}

// ContainerURL returns the address at which a PUT request creates a container.
func ContainerURL(name string) string {
	return "http://" + azuriteAddress + "/states/" + name + "?restype=container&" + SignSAS(time.Now().Add(time.Hour)).Encode()
}

// SignSAS returns a SAS token for the whole account.
func SignSAS(expiry time.Time) url.Values {
	token := url.Values{"sv": {"2019-12-12"}, "ss": {"b"}, "srt": {"sco"}, "sp": {"rwdlac"}, "se": {expiry.UTC().Format(time.RFC3339)}}
	key, _ := base64.StdEncoding.DecodeString(storageKey)
	mac := hmac.New(sha256.New, key)
	fmt.Fprintln(mac, "states")
	for _, field := range []string{"sp", "ss", "srt", "st", "se", "sip", "spr", "sv"} {
		fmt.Fprintln(mac, token.Get(field))
	}
	token.Set("sig", base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	return token
}
