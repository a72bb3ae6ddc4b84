// Package weburl keeps the queries and passwords of http(s) inputs out of jobs.
//
// The paths of a job reach journals, receipts, messages and even columns, and any parameter can be a signature. So a
// job has only a name for each URL, and the URL stays in the memory of the process that the user has given it to.
package weburl

import (
	"cmp"
	"fmt"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/internal/redact"
)

var (
	mu    sync.Mutex             // guards the maps
	urls  = map[string]string{}  // by name
	names = map[string]string{}  // by URL
	hosts = map[[2]string]bool{} // of the names, with their schemes
)

// Is reports whether a path is a URL of the web.
func Is(path string) bool {
	scheme, _, found := strings.Cut(path, "://")
	return found && (strings.EqualFold(scheme, "http") || strings.EqualFold(scheme, "https"))
}

// Name returns the name of an input, such as https://REDACTED-1@host/a.csv for https://host/a.csv?sig=x. A URL without
// a query or a user is its own name, and so is any other path. A URL that ends like a directory gets a fragment, as
// in https://host/export/#export, which makes it the name of a file and is not sent to the server.
func Name(path string) string {
	if !Is(path) {
		return path
	}
	mu.Lock()
	defer mu.Unlock()
	if urls[path] != "" {
		return path
	}
	if names[path] == "" {
		address, _, _ := strings.Cut(path, "#")
		address, _, hasQuery := strings.Cut(address, "?")
		scheme, rest, _ := strings.Cut(address, "://")
		host, key, _ := strings.Cut(rest, "/")
		if at := strings.LastIndexByte(host, '@'); at >= 0 || hasQuery {
			host = fmt.Sprintf("%s-%d@%s", redact.Mark, len(urls)+1, host[at+1:])
		}
		if key == "" || strings.HasSuffix(key, "/") {
			dir := strings.TrimRight(key, "/")
			key += "#" + cmp.Or(dir[strings.LastIndexByte(dir, '/')+1:], "index")
		}
		scheme = strings.ToLower(scheme)
		hosts[[2]string{scheme, host}] = true
		names[path] = scheme + "://" + host + "/" + key
		urls[names[path]] = path
	}
	return names[path]
}

// Of returns the URL for a result of Name, and "" for any other text.
func Of(name string) string {
	mu.Lock()
	defer mu.Unlock()
	return urls[name]
}

// HasHost reports whether a result of Name has a scheme and a host.
func HasHost(scheme, host string) bool {
	mu.Lock()
	defer mu.Unlock()
	return hosts[[2]string{scheme, host}]
}
