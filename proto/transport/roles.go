package transport

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/proto/certs"
)

// Role is what a caller may do. Each role includes those before it.
type Role int

// The roles. Anyone is for calls without a token and without a certificate.
const (
	Anyone     Role = iota
	Read            // sees jobs, executors and coordinators
	Submit          // submits jobs and cancels its own
	Administer      // cancels the jobs of others
	Member          // belongs to the cluster: Raft, sessions of executors, blocks
)

// roleNames are the names in token files, by role.
var roleNames = []string{Read: "read", Submit: "submit", Administer: "administer", Member: "member"}

func (r Role) String() string {
	if r == Anyone {
		return "none"
	}
	return roleNames[r]
}

// parseRole returns the role with a name. The error contains no name that is long enough to be a token.
func parseRole(name string) (Role, error) {
	if i := slices.Index(roleNames, name); i > 0 {
		return Role(i), nil
	}
	roles := strings.Join(roleNames[1:], ", ")
	if len(name) >= minTokenBytes {
		return Anyone, fmt.Errorf("the second word is no role: want TOKEN ROLE NAME, with one of the roles %s", roles)
	}
	return Anyone, fmt.Errorf("the role %q does not exist: want %s", name, roles)
}

// certificateRoles are the roles of the names in certificates.
var certificateRoles = map[string]Role{
	certs.Read: Read, certs.Submit: Submit, certs.Administer: Administer, certs.Coordinator: Member,
	certs.Executor: Member,
}

// routes has the role that each call requires. The name of an RPC is /SERVICE/METHOD, that of an HTTP route is its
// pattern for http.ServeMux, such as "GET /metrics". Calls that are not in the table are refused.
var routes = map[string]Role{
	"/grpc.health.v1.Health/Check": Read,
	"/grpc.health.v1.Health/List":  Read,
	"/grpc.health.v1.Health/Watch": Read,

	"/sluice.jobs.v1.JobService/SubmitExact":      Submit,
	"/sluice.jobs.v1.JobService/Get":              Read,
	"/sluice.jobs.v1.JobService/List":             Read,
	"/sluice.jobs.v1.JobService/Watch":            Read,
	"/sluice.jobs.v1.JobService/Cancel":           Submit, // the jobs of others: Administer
	"/sluice.jobs.v1.JobService/Logs":             Read,
	"/sluice.jobs.v1.JobService/ListExecutors":    Read,
	"/sluice.jobs.v1.JobService/ListCoordinators": Read,

	"/sluice.session.v1.SessionService/Discover": Member,
	"/sluice.session.v1.SessionService/Open":     Member,
	"/sluice.servers.v1.ServerService/Connect":   Member,
	"/sluice.outputs.v1.OutputService/Read":      Member,
	"/sluice.blocks.v1.BlockService/Fetch":       Member,

	"GET /livez":   Anyone,
	"GET /readyz":  Anyone,
	"GET /metrics": Read,

	"GET /login":     Anyone,
	"POST /login":    Anyone,
	"POST /logout":   Read,
	"GET /{$}":       Read,
	"GET /jobs/{id}": Read,
	"GET /cluster":   Read,
	"/":              Read, // paths that do not exist
}

// monitors reports whether a route is a health check or has the metrics. A private token leaves these open, because
// Prometheus and probes run as other users.
func monitors(route string) bool {
	return route == "GET /metrics" || strings.HasPrefix(route, "/grpc.health.v1.Health/")
}

// startsWork reports whether a route lets a user make the cluster read or write files. It names the exception, so that
// a new route counts.
func startsWork(route string) bool {
	return routes[route] == Submit && route != "/sluice.jobs.v1.JobService/Cancel"
}

// HTTPRoutes returns the role of each HTTP route.
func HTTPRoutes() map[string]Role {
	found := maps.Clone(routes)
	maps.DeleteFunc(found, func(route string, _ Role) bool { return route != "/" && strings.HasPrefix(route, "/") })
	return found
}
