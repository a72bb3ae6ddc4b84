package main

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/proto/certs"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func (a *app) newTLS() *cobra.Command {
	c := &cobra.Command{
		Use: "tls create|renew DIR", Short: "Create or renew the TLS certificates of a cluster", GroupID: groupServe,
	}
	return a.group(c, "create or renew", a.newTLSCreate(), a.newTLSRenew())
}

func (a *app) newTLSCreate() *cobra.Command {
	return a.tlsCommand("create DIR [flags]", "Create a CA and the TLS certificates of a cluster",
		`Creates the TLS files for a cluster in DIR: a certificate authority (ca.pem, valid for 10 years), and a
certificate for each role: coordinator.pem, executor.pem, administer.pem, submit.pem and read.pem. Their private keys
end in -key.pem. Existing files are kept.

Give each process ca.pem, its own certificate and its own key. Store ca-key.pem outside the cluster, because anyone
who has it can issue certificates.`,
		`  sluice tls create tls
  sluice coordinator --listen 0.0.0.0:7400 --allow /lake --tls-ca tls/ca.pem \
      --tls-cert tls/coordinator.pem --tls-key tls/coordinator-key.pem \
      --token-file token`, certs.Create)
}

func (a *app) newTLSRenew() *cobra.Command {
	return a.tlsCommand("renew DIR [flags]", "Renew the certificates of a cluster before they expire",
		`Renews the certificates that `+"`sluice tls create`"+` wrote to DIR, with the same CA and keys. Copy the
new certificates to your machines. Running processes pick them up within seconds, and need no restart.`,
		"  sluice tls renew tls", certs.Renew)
}

type issue func(fsys vfs.FS, dir string, now time.Time, days int) ([]certs.Made, error)

func (a *app) tlsCommand(use, short, long, example string, do issue) *cobra.Command {
	var days int
	var dry bool
	c := &cobra.Command{
		Use: use, Short: short, Long: long, Example: example, Args: exactArgs("DIR"),
		RunE: func(_ *cobra.Command, args []string) error { return a.issue(args[0], days, dry, do) },
	}
	c.Flags().IntVar(&days, "days", 365, "make the certificates valid for `N` days (default 365)")
	c.Flags().BoolVar(&dry, "dry-run", false, dryRunHelp)
	section(c.Flags(), sectionHere, "days", "dry-run")
	return c
}

func (a *app) issue(dir string, days int, dry bool, do issue) error {
	if days < 1 || days > 365*certs.CAYears {
		return usagef("--days %d: want 1 to %d, the validity of a new CA", days, 365*certs.CAYears)
	}
	dir, err := localPath("DIR", dir)
	if err != nil {
		return err
	}
	fsys, label := a.fs, ""
	if dry {
		fsys, label = certs.DryRun{FS: a.fs}, "would write "
	}
	made, err := do(fsys, dir, time.Now(), days)
	for _, m := range made {
		line := label + fmt.Sprintf("%s  %s, valid until %s\n", m.File, m.Name, m.Ends.UTC().Format(time.DateOnly))
		if _, err := io.WriteString(a.stdout, line); err != nil {
			return err
		}
	}
	if err == nil && len(made) == 0 {
		_, err = io.WriteString(a.stdout, "nothing to do: "+dir+" has all certificates; `sluice tls renew` replaces them\n")
	}
	return err
}
