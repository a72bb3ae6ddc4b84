package certs

import (
	"time"
)

// Held is what the files of a process would contain, for certificates that are never written.
type Held struct{ CA, Cert, Key string }

// Files returns the value from which Open reads h.
func (h Held) Files() TLSFiles {
	const name = "(in memory)"
	return TLSFiles{CA: name, Cert: name, Key: name, held: &texts{ca: h.CA, cert: h.Cert, key: h.Key}}
}

// CreateHeld makes a CA and the certificates for its coordinator and executors, in memory. It drops the key of the CA,
// so there will be no other certificate.
func CreateHeld(now time.Time) (coordinator, executor Held, err error) {
	key, _, err := newKey()
	if err != nil {
		return Held{}, Held{}, err
	}
	i := &issuer{key: key, now: now, days: CAYears * 365} // a command with --every can run for years
	if err := i.signCA(); err != nil {
		return Held{}, Held{}, err
	}
	if coordinator, err = i.hold(Coordinator); err != nil {
		return Held{}, Held{}, err
	}
	executor, err = i.hold(Executor)
	return coordinator, executor, err
}

func (i *issuer) hold(name string) (Held, error) {
	key, text, err := newKey()
	if err != nil {
		return Held{}, err
	}
	der, err := i.sign(i.template(name), key)
	return Held{CA: string(encode("CERTIFICATE", i.cert.Raw)), Cert: string(encode("CERTIFICATE", der)),
		Key: string(text)}, err
}
