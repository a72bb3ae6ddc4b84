package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"path/filepath"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// CAYears is how long the certificate of a CA is valid.
const CAYears = 10

// ca is the name of the files of the CA in a directory of certificates.
const ca = "ca"

// names are the certificates that Create makes.
var names = []string{Coordinator, Executor, Administer, Submit, Read}

// Made is a file that Create or Renew wrote.
type Made struct {
	File string
	Name string // in the certificate
	Ends time.Time
}

func certFile(dir, name string) string {
	return filepath.Join(dir, strings.TrimSuffix(name, ".sluice")+".pem")
}

func keyFile(dir, name string) string {
	return filepath.Join(dir, strings.TrimSuffix(name, ".sluice")+"-key.pem")
}

// issuer is a CA with its private key.
type issuer struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	now  time.Time
	days int
}

// DryRun is a file system in which Create and Renew only read: they return the certificates that they would write.
type DryRun struct{ vfs.FS }

// MkdirAll does nothing.
func (DryRun) MkdirAll(string) error { return nil }

// save writes a file with a function of package vfs, except in a dry run.
func save(write func(vfs.FS, string, []byte) error, fsys vfs.FS, name string, content []byte) error {
	if _, dry := fsys.(DryRun); dry {
		return nil
	}
	return write(fsys, name, content)
}

// Create writes a CA and a certificate for each name to a directory. It keeps the files that are there, so a second
// call makes only those that are missing. Keys can be read only by their owner.
func Create(fsys vfs.FS, dir string, now time.Time, days int) (made []Made, err error) {
	if err := vfs.MkdirAll(fsys, dir); err != nil {
		return nil, err
	}
	i, err := openCA(fsys, dir, now, days)
	if errors.Is(err, fs.ErrNotExist) {
		var m Made
		if i, m, err = newCA(fsys, dir, now, days); err == nil {
			made = append(made, m)
		}
	}
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		switch _, err := fsys.Stat(certFile(dir, name)); {
		case err == nil:
			continue
		case !errors.Is(err, fs.ErrNotExist):
			return made, err
		}
		key, err := keyOf(fsys, keyFile(dir, name))
		if err != nil {
			return made, err
		}
		m, err := i.issue(fsys, dir, name, key)
		if err != nil {
			return made, err
		}
		made = append(made, m)
	}
	return made, nil
}

// Renew replaces the certificates in a directory that Create wrote. The keys stay, so that a process which reads the
// files meanwhile finds a certificate that belongs to its key.
func Renew(fsys vfs.FS, dir string, now time.Time, days int) (made []Made, err error) {
	i, err := openCA(fsys, dir, now, days)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s has no CA: `sluice tls create %s` makes one", dir, quote.Word(dir))
	}
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		key, err := readKey(fsys, keyFile(dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue // moved to the machine that uses it, or removed because no client has this role
		}
		if err != nil {
			return made, err
		}
		m, err := i.issue(fsys, dir, name, key)
		if err != nil {
			return made, err
		}
		made = append(made, m)
	}
	if len(made) == 0 {
		return nil, fmt.Errorf("%s has no keys whose certificates could be renewed", dir)
	}
	return made, nil
}

// openCA reads the CA of a directory. The error is fs.ErrNotExist if there is none.
func openCA(fsys vfs.FS, dir string, now time.Time, days int) (*issuer, error) {
	data, err := vfs.ReadFile(fsys, certFile(dir, ca), maxFileBytes)
	if err != nil {
		return nil, err
	}
	certs, err := parse(data)
	if err != nil {
		return nil, fmt.Errorf("%s %w", certFile(dir, ca), err)
	}
	key, err := readKey(fsys, keyFile(dir, ca))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s is missing: copy the key of the CA to this directory, or choose another one for a new CA",
			keyFile(dir, ca))
	}
	if err != nil {
		return nil, err
	}
	if !key.PublicKey.Equal(certs[0].PublicKey) {
		return nil, fmt.Errorf("%s is not the key of the first certificate in %s", keyFile(dir, ca), certFile(dir, ca))
	}
	if now.After(certs[0].NotAfter) {
		return nil, fmt.Errorf("the CA in %s expired on %s: make a new one in another directory", certFile(dir, ca),
			date(certs[0].NotAfter))
	}
	return &issuer{cert: certs[0], key: key, now: now, days: days}, nil
}

func newCA(fsys vfs.FS, dir string, now time.Time, days int) (*issuer, Made, error) {
	key, err := keyOf(fsys, keyFile(dir, ca))
	if err != nil {
		return nil, Made{}, err
	}
	i := &issuer{key: key, now: now, days: days}
	if err := i.signCA(); err != nil {
		return nil, Made{}, err
	}
	m := Made{File: certFile(dir, ca), Name: i.cert.Subject.CommonName, Ends: i.cert.NotAfter}
	return i, m, save(vfs.WriteFile, fsys, m.File, encode("CERTIFICATE", i.cert.Raw))
}

// signCA makes the certificate of the CA for its key.
func (i *issuer) signCA() error {
	i.cert = &x509.Certificate{
		// The date distinguishes a CA from the one that replaces it.
		Subject:   pkix.Name{CommonName: "Sluice CA " + i.now.UTC().Format("2006-01-02 15:04:05")},
		NotBefore: i.now.Add(-clockDifference), NotAfter: i.now.AddDate(CAYears, 0, 0),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	der, err := i.sign(i.cert, i.key)
	if err == nil {
		i.cert, err = x509.ParseCertificate(der)
	}
	return err
}

// clockDifference is how much the clock of another machine may be behind the clock of the one that issues certificates.
const clockDifference = time.Hour

// template returns a certificate to sign. It ends with the CA at the latest.
func (i *issuer) template(name string) *x509.Certificate {
	cert := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		NotBefore: i.now.Add(-clockDifference), NotAfter: i.now.AddDate(0, 0, i.days),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if name == Coordinator || name == Executor {
		cert.ExtKeyUsage = append(cert.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	if cert.NotAfter.After(i.cert.NotAfter) {
		cert.NotAfter = i.cert.NotAfter
	}
	return cert
}

// issue writes a certificate for a key.
func (i *issuer) issue(fsys vfs.FS, dir, name string, key *ecdsa.PrivateKey) (Made, error) {
	cert := i.template(name)
	der, err := i.sign(cert, key)
	if err != nil {
		return Made{}, err
	}
	m := Made{File: certFile(dir, name), Name: name, Ends: cert.NotAfter}
	return m, save(vfs.ReplaceFile, fsys, m.File, encode("CERTIFICATE", der))
}

func (i *issuer) sign(cert *x509.Certificate, key *ecdsa.PrivateKey) ([]byte, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, err
	}
	cert.SerialNumber = serial
	return x509.CreateCertificate(rand.Reader, cert, i.cert, &key.PublicKey, i.key)
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

// keyOf returns the private key in a file, and writes a new one if there is no file.
func keyOf(fsys vfs.FS, name string) (*ecdsa.PrivateKey, error) {
	key, err := readKey(fsys, name)
	if !errors.Is(err, fs.ErrNotExist) {
		return key, err
	}
	key, text, err := newKey()
	if err != nil {
		return nil, err
	}
	return key, save(vfs.WritePrivate, fsys, name, text)
}

// newKey returns a private key, and the text of its file.
func newKey() (*ecdsa.PrivateKey, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return key, encode("PRIVATE KEY", der), err
}

func readKey(fsys vfs.FS, name string) (*ecdsa.PrivateKey, error) {
	data, err := vfs.ReadFile(fsys, name, maxFileBytes)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(data)
	if block == nil {
		return nil, fmt.Errorf("%s contains no private key", name)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	ec, ok := key.(*ecdsa.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("%s has a key that `sluice tls create` did not make: renew it with the program that did", name)
	}
	return ec, nil
}
