package httpapi

// A reply is an HTTP response.
type reply struct {
	status int
	body   []byte
}
