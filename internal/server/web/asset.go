package web

import (
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"net/http"
	"sync"
)

//go:embed static templates
var files embed.FS

// assetVersion changes with any asset, so that browsers can cache all of them indefinitely.
var assetVersion = sync.OnceValue(func() string {
	sum := sha256.New()
	entries, _ := files.ReadDir("static") // embedded reads cannot fail
	for _, e := range entries {
		data, _ := files.ReadFile("static/" + e.Name())
		sum.Write(data)
	}
	return hex.EncodeToString(sum.Sum(nil)[:6])
})

func assetPath(name string) string { return "/static/" + assetVersion() + "/" + name }

// serveAsset also serves requests for other versions, uncached, as happens during a rolling upgrade.
func serveAsset(w http.ResponseWriter, r *http.Request) {
	if r.PathValue("version") == assetVersion() {
		w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	http.ServeFileFS(w, r, files, "static/"+r.PathValue("name"))
}
