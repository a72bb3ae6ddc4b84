// Package launch gives a command a cluster of its own. The command is the coordinator, and launchers, such as srun or
// ssh, start the executors.
//
// An executor joins in these steps:
//
//	command                                      executor
//	invitation, on standard input          →
//	                                       ←     "starts", on standard output
//	                                       ←     hello, to the reception: a TLS port of the command
//	the paths that it has to see           →
//	                                       ←     those that it does not see
//	admission, when arrivals have paused   →     registers with the coordinator, as on any cluster
//
// The connection to the reception stays open. Its end tells each side that the other one is gone.
package launch

import (
	"encoding/json"
	"log/slog"
	"net"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/proto/certs"
)

// Verb is the hidden command that calls Serve.
const Verb = "launched-executor"

// toShell precedes the invitation. A launcher such as `bash -c` keeps only the first word of the executor's command, sh,
// which would run its input, and then wait for more.
const toShell = "echo " + quotedMark + " '" + eventRefuses + ` - the launcher drops the arguments of the executor: remove -c, ` +
	`or use a script that ends with exec "$@"'; exit 1 #`

// invitation is the JSON in the line that a launcher gets on its standard input.
type invitation struct {
	// Version is compared before anything else is used. Its name must not change.
	Version  string
	Launcher int      // its index
	Hosts    []string // the IP addresses of the command, the best first
	// Reception and Port are the ports of the reception and the coordinator.
	Reception, Port int
	Keys            certs.Held
	Needs           Needs
	LogLevel        slog.Level
}

// Needs is what a job asks of its executors.
type Needs struct {
	// Resources has the flags that the user has given for each executor.
	Resources json.RawMessage
	// DuckDB is the path of the command's program if the job has queries; else "".
	DuckDB string
	// Commands states that the job runs commands.
	Commands bool
}

// hello is the first message of an executor to the reception.
type hello struct {
	ID       model.ExecutorID
	Host     string
	Launcher int
	Pools    []string // the keys
}

// admission lets an executor start.
type admission struct {
	// Sharers has the number of executors in each of its pools.
	Sharers map[string]int
	// Listen replaces the address that has worked for the executor, unless it is "".
	Listen string
}

// An executor writes lines "MARK EVENT ID TEXT" to its standard output, which works without a way to the command.
// A launcher may put its own words before them. This format must not change, because other versions refuse in it.
const (
	mark         = "sluice-launch:"
	eventStarts  = "starts"
	eventRefuses = "refuses"
	eventLogs    = "logs"
	// quotedMark is for scripts, which launchers repeat in their errors. Only a shell makes an event of it.
	quotedMark = mark + `""`
)

// dialTimeout limits an executor's search for the command.
const dialTimeout = 10 * time.Second

// keepAlive ends a connection to the reception 30 s after its link was cut. The kernel answers the probes, so a command
// that is merely stopped or busy keeps its executors.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 5 * time.Second, Count: 5}
