package storage

import (
	"cmp"
	"net/url"
	"os"
	"slices"
	"strings"
)

// azureDomains are the domains of the blob service in Azure's clouds. The first is the default.
var azureDomains = []string{"blob.core.windows.net", "blob.core.chinacloudapi.cn", "blob.core.usgovcloudapi.net"}

// Account is the Azure storage account that the variables AZURE_STORAGE_* configure. A URL without an account refers to
// it.
type Account struct {
	Name   string // "" if none is configured
	Domain string // of the blob service
	// ConnectionString is set if it provides the address and the credentials of the account.
	ConnectionString string
	Protocol         string // "" for the default
}

// AzureAccount reads the account from the environment.
func AzureAccount() Account {
	env := func(name string) string { return os.Getenv("AZURE_STORAGE_" + name) }
	connection := cmp.Or(env("CONNECTION_STRING"), os.Getenv("AZURE_STORAGEBLOB_CONNECTIONSTRING"))
	fields := map[string]string{}
	for field := range strings.SplitSeq(connection, ";") {
		name, value, _ := strings.Cut(field, "=")
		fields[name] = value
	}
	a := Account{
		Name:     cmp.Or(env("ACCOUNT"), fields["AccountName"]),
		Domain:   cmp.Or(env("DOMAIN"), azureDomains[0]),
		Protocol: cmp.Or(env("PROTOCOL"), fields["DefaultEndpointsProtocol"]),
	}
	if a.Name == "" && connection == "" {
		a.Name = env("ACCOUNT_NAME")
	}
	hasKey := env("ACCOUNT") != "" && env("KEY") != ""
	if connection == "" || hasKey || strings.TrimSpace(env("SAS_TOKEN")) != "" {
		return a
	}
	a.ConnectionString = connection
	a.Name = fields["AccountName"]
	if suffix := fields["EndpointSuffix"]; suffix != "" {
		a.Domain = "blob." + suffix
	}
	if endpoint, err := url.Parse(fields["BlobEndpoint"]); err == nil {
		if name, domain, _ := strings.Cut(endpoint.Host, "."); slices.Contains(azureDomains, domain) {
			a.Name, a.Domain = name, domain
		}
	}
	return a
}

// Key returns the key that the environment has for the account, or "". The variables ACCOUNT_NAME and ACCOUNT_KEY are
// those of delta-rs and Polars. They come last, and a key is never applied to another account than its own.
func (a Account) Key() string {
	env := func(name string) string { return os.Getenv("AZURE_STORAGE_" + name) }
	key, named := env("KEY"), cmp.Or(env("ACCOUNT"), env("ACCOUNT_NAME"))
	hasToken := strings.TrimSpace(env("SAS_TOKEN")) != ""
	if key == "" && !hasToken && a.ConnectionString == "" {
		key, named = env("ACCOUNT_KEY"), cmp.Or(env("ACCOUNT_NAME"), named)
	}
	if named == "" || named != a.Name {
		return ""
	}
	return key
}

// Host returns the host by which URLs name the account. An emulator or a proxy stands for an account of the default
// cloud.
func (a Account) Host() string {
	if slices.Contains(azureDomains, a.Domain) {
		return a.Name + "." + a.Domain
	}
	return a.Name + "." + azureDomains[0]
}

// hasHost reports whether the host in a URL names the account.
func (a Account) hasHost(host string) bool {
	return a.Name != "" && (strings.EqualFold(host, a.Host()) || strings.EqualFold(host, a.Name+"."+a.Domain))
}
