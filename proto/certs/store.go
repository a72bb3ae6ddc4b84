package certs

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/storage/vfs"
)

// TLSFiles are PEM files, the values of --tls-ca, --tls-cert and --tls-key.
type TLSFiles struct {
	// CA contains the certificates of the CAs that this process accepts. A process without a CA file does not use TLS.
	// A client may give "system" for the CAs that its machine trusts.
	CA string
	// Cert is the certificate of this process, followed by those of intermediate CAs. Clients may have none.
	Cert string
	// Key is the private key of Cert.
	Key string

	held *texts // stands for the files; see Held
}

// SystemCAs is the value of TLSFiles.CA for the CAs that the machine trusts.
const SystemCAs = "system"

// ErrSystemCAs refuses SystemCAs for a server, which would admit every caller with a certificate of a public CA.
var ErrSystemCAs = errors.New("--tls-ca system is only for clients, because anybody can get a certificate from a " +
	"public CA: give the file with the certificate of your own CA")

const (
	maxFileBytes = 1 << 20
	readEvery    = 5 * time.Second // how often the files are read again
	warnEvery    = 24 * time.Hour  // how often a certificate that expires soon is logged
)

// Store has the certificates of one process. It reads the files again when they change, so that all of them can be
// replaced while the process runs. Its methods may be called concurrently.
type Store struct {
	fs    vfs.FS
	files TLSFiles
	name  string // the name that the certificate of this process must have; "" for clients
	log   *slog.Logger

	mu       sync.Mutex // guards the fields below, and is held while the files are read
	last     time.Time  // when the files were read last
	warned   time.Time  // when a certificate that expires soon was logged last
	problem  string     // the error of the last time, "" for none
	reported bool       // the problem was logged
	content  atomic.Pointer[content]
}

// Files returns the paths of the files; none for nil.
func (s *Store) Files() []string {
	if s == nil || s.files.held != nil {
		return nil
	}
	return []string{s.files.CA, s.files.Cert, s.files.Key}
}

// Open reads the files. It returns nil if none is given: the process then does not use TLS. name is the name that the
// certificate must have; "" for clients, which may have none.
func Open(fsys vfs.FS, files TLSFiles, name string, log *slog.Logger) (*Store, error) {
	switch {
	case files == TLSFiles{}:
		return nil, nil
	case files.CA == "":
		return nil, errors.New("--tls-cert and --tls-key need --tls-ca: give the file with the CA's certificate")
	case files.CA == SystemCAs && name != "":
		return nil, ErrSystemCAs
	case (files.Cert == "") != (files.Key == ""):
		return nil, errors.New("--tls-cert and --tls-key belong together: give both")
	case name != "" && files.Cert == "":
		return nil, fmt.Errorf("--tls-ca needs --tls-cert and --tls-key here: give a certificate with the name %s", name)
	}
	s := &Store{fs: fsys, files: files, name: name, log: log, last: time.Now()}
	t, err := s.read()
	if err != nil {
		return nil, err
	}
	c, err := s.load(t)
	if err != nil {
		return nil, err
	}
	if files.Key != "" && files.held == nil {
		st, err := fsys.Stat(files.Key)
		if err == nil && IsExposed(fsys, files.Key, st) {
			log.Warn("every user of this machine can read the private key", "file", files.Key,
				"mode", st.Mode().Perm().String())
		}
	}
	s.content.Store(c)
	s.warnOfExpiry(c)
	return s, nil
}

// current returns the certificates. It reads the files again if that was not done within readEvery, for processes that
// do not call Follow.
func (s *Store) current() *content {
	if s.mu.TryLock() { // otherwise another goroutine reads the files
		if time.Since(s.last) > readEvery {
			s.refresh()
		}
		s.mu.Unlock()
	}
	return s.content.Load()
}

// Follow reads the files every few seconds until ctx is cancelled. If they cannot be used, the old certificates remain
// valid.
func (s *Store) Follow(ctx context.Context) {
	if s == nil {
		return
	}
	again := time.NewTicker(readEvery)
	defer again.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-again.C:
			s.Refresh()
		}
	}
}

// Refresh reads the files now.
func (s *Store) Refresh() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refresh()
}

// refresh reads the files. It must be called with mu held. An error is logged when it occurs for the second time: the
// certificate and its key are replaced one after the other.
func (s *Store) refresh() {
	s.last = time.Now()
	old := s.content.Load()
	t, err := s.read()
	if err == nil && t == old.texts {
		s.problem = ""
		s.warnOfExpiry(old)
		return
	}
	var c *content
	if err == nil {
		c, err = s.load(t)
	}
	if err != nil {
		again := err.Error() == s.problem
		if again && !s.reported {
			s.log.Warn("cannot use the changed certificates: the old ones remain valid", "error", err)
		}
		s.problem = err.Error()
		s.reported = again
		return
	}
	s.problem = ""
	s.content.Store(c)
	s.log.Info("the certificate files have changed", "certificate", c.describe(), "cas", len(c.cas))
	s.warned = time.Time{}
	s.warnOfExpiry(c)
}

// warnOfExpiry logs the certificates of this process that have less than a tenth of their time left. It must be called
// with mu held, or before the store is shared.
func (s *Store) warnOfExpiry(c *content) {
	now := time.Now()
	if now.Sub(s.warned) < warnEvery {
		return
	}
	s.warned = now
	for i, cert := range c.chain {
		if left := cert.NotAfter.Sub(now); left >= cert.NotAfter.Sub(cert.NotBefore)/10 {
			continue
		}
		file := s.files.Cert
		if i == len(c.chain)-1 && s.files.CA != SystemCAs {
			file = s.files.CA
		}
		text := "a certificate expires soon: replace it"
		if now.After(cert.NotAfter) {
			text = "a certificate has expired, and other processes refuse it: replace it"
		}
		s.log.Warn(text, "file", file, "certificate", describe(cert), "expires", cert.NotAfter.UTC().Format(time.RFC3339))
	}
}
