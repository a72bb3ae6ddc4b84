package certs

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// texts are the files as they were read.
type texts struct{ ca, cert, key string }

// content is what the files contain.
type content struct {
	texts texts
	file  string // the name of the CA file, for messages
	cas   []*x509.Certificate
	roots *x509.CertPool
	own   *tls.Certificate    // nil if this process has no certificate
	chain []*x509.Certificate // from the own certificate to its CA
}

// read reads the files.
func (s *Store) read() (t texts, err error) {
	if s.files.held != nil {
		return *s.files.held, nil
	}
	for _, f := range []struct {
		flag, name string
		to         *string
	}{{"--tls-ca", s.files.CA, &t.ca}, {"--tls-cert", s.files.Cert, &t.cert}, {"--tls-key", s.files.Key, &t.key}} {
		if f.name == "" || (f.to == &t.ca && f.name == SystemCAs) {
			continue
		}
		if redact.IsContent(f.name) { // the error of the file system would print it
			return t, fmt.Errorf("%s names no file, and looks like its content: give the path of a file", f.flag)
		}
		b, err := vfs.ReadFile(s.fs, f.name, maxFileBytes)
		if err != nil {
			return t, fmt.Errorf("%s: %w", f.flag, err)
		}
		*f.to = string(b)
	}
	return t, nil
}

// load parses the files, and verifies the certificate of this process as another process would.
func (s *Store) load(t texts) (c *content, err error) {
	c = &content{texts: t, file: s.files.CA, roots: x509.NewCertPool()}
	if c.file != SystemCAs {
		if c.cas, err = parse([]byte(t.ca)); err != nil {
			return nil, fmt.Errorf("--tls-ca %s %w", s.files.CA, err)
		}
	}
	for _, cert := range c.cas {
		if !cert.IsCA {
			return nil, fmt.Errorf("--tls-ca %s: %s is not the certificate of a CA: give the one that issued it",
				s.files.CA, describe(cert))
		}
		c.roots.AddCert(cert)
	}
	if s.files.Cert == "" {
		return c, nil
	}
	return c, s.loadOwn(c)
}

// loadOwn sets the certificate of this process and its key.
func (s *Store) loadOwn(c *content) error {
	chain, err := parse([]byte(c.texts.cert))
	if err != nil {
		return fmt.Errorf("--tls-cert %s %w", s.files.Cert, err)
	}
	pair, err := tls.X509KeyPair([]byte(c.texts.cert), []byte(c.texts.key))
	if err != nil {
		return fmt.Errorf("--tls-key %s is not the key of --tls-cert %s: %w", s.files.Key, s.files.Cert, err)
	}
	c.own = &pair
	if c.file == SystemCAs { // only the server knows the CA of its clients
		c.chain = chain
		return nil
	}
	uses := []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	if s.name != "" {
		uses = append(uses, x509.ExtKeyUsageServerAuth)
	}
	for _, use := range uses {
		if c.chain, err = c.verify(chain, use); err != nil {
			return fmt.Errorf("--tls-cert %s %w", s.files.Cert, err)
		}
	}
	if s.name != "" && !slices.Contains(chain[0].DNSNames, s.name) {
		return fmt.Errorf("--tls-cert %s is for %s, and this process needs a certificate for %s", s.files.Cert,
			describe(chain[0]), s.name)
	}
	return nil
}

// parse returns the certificates in a PEM file. Its errors continue a sentence that begins with the file.
func parse(data []byte) (certs []*x509.Certificate, err error) {
	for {
		var block *pem.Block
		block, data = pem.Decode(data)
		if block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("contains a damaged certificate: %w", err)
		}
		certs = append(certs, cert)
	}
	if len(certs) == 0 {
		return nil, errors.New("contains no certificate: want a PEM file with -----BEGIN CERTIFICATE-----")
	}
	return certs, nil
}

// verify returns the chain from a certificate to one of the CAs. chain begins with the certificate. Errors continue a
// sentence that begins with it.
func (c *content) verify(chain []*x509.Certificate, use x509.ExtKeyUsage) ([]*x509.Certificate, error) {
	between := x509.NewCertPool()
	for _, cert := range chain[1:] {
		between.AddCert(cert)
	}
	options := x509.VerifyOptions{Intermediates: between, KeyUsages: []x509.ExtKeyUsage{use}}
	if c.file != SystemCAs {
		options.Roots = c.roots
	}
	chains, err := chain[0].Verify(options)
	if err != nil {
		return nil, c.reason(chain[0], err)
	}
	return chains[0], nil
}

// reason returns why a certificate is not valid, as the end of a sentence that begins with the certificate.
func (c *content) reason(cert *x509.Certificate, err error) error {
	var invalid x509.CertificateInvalidError
	var unknown x509.UnknownAuthorityError
	switch {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired && time.Now().Before(cert.NotBefore):
		return fmt.Errorf("is not valid before %s: compare the clocks of the machines", date(cert.NotBefore))
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return fmt.Errorf("expired on %s: replace it (`sluice tls renew` does it for those of `sluice tls create`)",
			date(cert.NotAfter))
	case errors.As(err, &invalid) && invalid.Reason == x509.IncompatibleUsage:
		return errors.New("has an extended key usage that does not permit this: processes of a cluster need " +
			"serverAuth and clientAuth, clients clientAuth")
	case errors.As(err, &unknown):
		for _, ca := range c.cas {
			if cert.CheckSignatureFrom(ca) == nil {
				return fmt.Errorf("was issued by the CA %s, which expired on %s: replace both", describe(ca), date(ca.NotAfter))
			}
		}
		return fmt.Errorf("was issued by another CA (%s) than those in --tls-ca %s", cert.Issuer.CommonName, c.file)
	}
	return fmt.Errorf("is not valid: %w", err)
}

func date(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }

// describe returns the names in a certificate.
func describe(cert *x509.Certificate) string {
	if len(cert.DNSNames) > 0 {
		return strings.Join(cert.DNSNames, ", ")
	}
	return cert.Subject.CommonName
}

// describe returns the names of this process's certificate, for logs.
func (c *content) describe() string {
	if c.own == nil {
		return "none"
	}
	return describe(c.chain[0])
}
