package gcsstore

import (
	"cmp"
	"os"
	"strings"

	"github.com/sluice-engine/sluice/storage/grant"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

// OpenGranted is Open with the keys of a grant, which must have some.
func OpenGranted(bucket string, connections int, g *grant.Grant) *Store {
	return &Store{
		client: request.NewClient(connections), bucket: bucket, granted: g,
		endpoint: endpointOf(cmp.Or(g.Endpoint, os.Getenv(emulatorEnv), publicEndpoint)),
	}
}

// endpointOf returns the Store.endpoint for the address of a server.
func endpointOf(address string) func() string {
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	return func() string { return strings.TrimSuffix(strings.TrimSuffix(address, "/"), "/storage/v1") }
}
