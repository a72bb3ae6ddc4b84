package web

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/asyaml"
	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/node/history"
	"github.com/sluice-engine/sluice/storage"
)

// command is a command line that the user can copy.
type command struct{ purpose, line, warning string }

// onCluster returns a command that calls the cluster of this page.
//
// The server does not know where a user stores the token and the certificates, and its own files are not for users. So
// the flags that this cluster requires have the variables of Sluice as their values. An empty --token-file leaves
// SLUICE_TOKEN in effect.
func (s *server) onCluster(purpose string, words ...string) command {
	c := command{purpose: purpose, line: shell.Join(slices.Concat(words, []string{"--coordinator", s.Addr})...)}
	const (
		token = ` --token-file "$SLUICE_TOKEN_FILE"`
		ca    = ` --tls-ca "$SLUICE_TLS_CA"`
		cert  = ` --tls-cert "$SLUICE_TLS_CERT" --tls-key "$SLUICE_TLS_KEY"`
	)
	switch tokens := s.Access.Tokens != nil && s.Access.Tokens.PrivateFile() == ""; { // a client finds that one itself
	case tokens && s.Access.TLS:
		c.line += token + ca
		c.warning = "Set the variables to the files with your token and with the cluster's CA. "
	case tokens:
		c.line += token
		c.warning = "Set SLUICE_TOKEN_FILE to the file with your token, or SLUICE_TOKEN to the token. "
	case s.Access.TLS:
		c.line += ca + cert
		c.warning = "Set the variables to the files with the cluster's CA, your certificate and its key. "
	}
	return c
}

// isComplete reports whether a record has all that it takes to run its job. It lacks the arguments of commands, the
// secrets of URLs, and the ends of very long lists.
func isComplete(r *history.Record) bool {
	spec, err := json.Marshal(r.Spec)
	return err == nil && !r.Shortened && !r.RunsCommand() && !bytes.Contains(spec, []byte(redact.Mark))
}

// again returns the command that runs a job once more with the given options, or nil if there is none.
func (s *server) again(r *history.Record, spec model.JobSpec, purpose string) *command {
	words := shell.Job(spec)
	if words == nil || !isComplete(r) {
		return nil
	}
	if r.Execution != "" {
		words = append(words, "--execution", string(r.Execution))
	}
	c := command{purpose: purpose, line: shell.Join(words...)}
	if r.Cluster && s.Cluster != nil {
		c = s.onCluster(purpose, words...)
	} else if r.Cluster {
		c.warning = "To run it on a cluster, add --coordinator HOST:PORT, and --token-file and --tls-ca if it needs them. "
	}
	c.line = variablesOf(spec.Encryption) + c.line
	if slices.Contains(spec.Input, "-") || spec.Matching == "-" {
		c.warning += "It reads the rows from standard input. "
	}
	addsOnce := spec.Mode == model.ModeAppend && len(spec.UniqueBy) > 0
	switch {
	case r.State != model.JobSucceeded || spec.New || addsOnce: // New reads no file twice
	case spec.AppendsOnce():
		c.warning += "The output has the rows of this --key, so a second run adds nothing."
	default:
		c.warning += map[model.Mode]string{
			model.ModeError:  "The output exists now: give another --out, or --mode overwrite.",
			model.ModeIgnore: "The output exists now: give another --out, or --mode overwrite.",
			model.ModeAppend: "This job has appended its rows: a second run on the same input can add them again.",
			model.ModeUpsert: "A second run can replace rows that were written since.",
			model.ModeDelete: "A second run also removes the matching rows that were added since.",
		}[spec.Mode]
	}
	return &c
}

// variablesOf returns the beginning of a command line that states some rules of encryption.
func variablesOf(rules []model.Encryption) (line string) {
	for _, e := range rules {
		if e.Scheme() == storage.S3 {
			line += storage.EncryptionEnv + "=" + shell.Join(e.Method) + " "
		}
		if e.Key != "" {
			line += storage.KeyEnv(e.Scheme()) + "=" + shell.Join(e.Key) + " "
		}
	}
	return line
}

// typed returns the command line of a job that ran in one process, or nil if it would not work a second time: a job
// resumes only once, and only the program that started it can confirm its rows.
func typed(r *history.Record) *command {
	line := shell.Join(r.Command...)
	if len(r.Command) < 2 || !isComplete(r) || strings.Contains(line, redact.Mark) || r.Command[1] == "resume" ||
		strings.Contains(line, "--confirm-fd") {
		return nil
	}
	return &command{purpose: "The command that ran it", line: line,
		warning: "Its paths are relative to the directory in which it ran."}
}

// jobFile returns the text of a job file that runs a job.
func jobFile(r *history.Record) (string, error) {
	// A default in a job file would count as given, and the plan could not change it.
	text, err := json.Marshal(model.WithClearAges(r.Spec.WithoutDefaults()))
	var keys map[string]json.RawMessage
	if err == nil {
		err = json.Unmarshal(text, &keys)
	}
	if err != nil {
		return "", err
	}
	maps.DeleteFunc(keys, func(key string, _ json.RawMessage) bool { return model.InternalKey(key) })
	if r.Execution != "" {
		keys["execution"] = json.RawMessage(strconv.Quote(string(r.Execution)))
	}
	text, err = asyaml.Marshal(keys)
	return string(text), err
}

// frequentValues returns the command for the query of a finding, or nil. A cluster prints no rows, so the command
// overrides SLUICE_COORDINATOR.
func frequentValues(r *history.Record, query []string) *command {
	if query == nil || !isComplete(r) {
		return nil
	}
	c := &command{purpose: "Find the frequent value", line: shell.Join(query...)}
	if r.Cluster {
		c.line += " --coordinator="
		c.warning = "It runs on your machine, which needs DuckDB and access to the data."
	}
	return c
}
