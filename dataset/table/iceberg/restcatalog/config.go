package restcatalog

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/yamlfile"
	"github.com/sluice-engine/sluice/model"
)

const (
	configFile     = ".pyiceberg.yaml"
	variablePrefix = "pyiceberg_catalog__"
)

// Config specifies a catalog. It can contain secrets, so it is never stored or printed.
type Config struct {
	// URI is the address of the catalog. For a database on a server it is Name, because the address can have a password.
	URI string
	// Name is that of the catalog in the user's configuration; "" if it was given by its URI.
	Name string
	// Allow, if set, is called with the URL of each request, and refuses it by an error. A catalog can send its client
	// to other addresses.
	Allow func(url string) error
	// OwnCredentials states that the process has its own credentials for storage, and asks the catalog for none.
	OwnCredentials bool
	// Pool, if set, has the connection that the client shares with those of other tables.
	Pool *Pool

	properties map[string]string
}

// isNamed reports whether the user's configuration has the catalog, so that it is trusted.
func (c Config) isNamed() bool { return c.Name != "" }

// String returns the URI.
func (c Config) String() string { return c.URI }

// Property returns a property by its name in pyiceberg, or "".
func (c Config) Property(name string) string { return c.properties[catalogKey(name)] }

// IsSQL reports whether the catalog is a database. Its address is the property uri.
func (c Config) IsSQL() bool {
	return strings.EqualFold(c.properties["type"], "sql") || DatabaseOf(c.properties["uri"]) != ""
}

// The databases that can be a catalog.
const (
	SQLite     = "sqlite"
	PostgreSQL = "postgresql"
)

// DatabaseOf returns the kind of the database at a URI; "" for any other. The driver that SQLAlchemy's URIs can name,
// as in postgresql+psycopg2:, does not matter.
func DatabaseOf(uri string) string {
	scheme, _, _ := strings.Cut(strings.ToLower(uri), ":")
	kind, _, _ := strings.Cut(scheme, "+")
	return map[string]string{SQLite: SQLite, PostgreSQL: PostgreSQL, "postgres": PostgreSQL}[kind]
}

// IsURI reports whether the value of --catalog is an address, and not a name.
func IsURI(catalog string) bool { return strings.Contains(catalog, ":") }

// Resolve returns the configuration for the value of --catalog. A name is looked up as pyiceberg does it. A URI gets no
// secrets.
func Resolve(catalog string) (Config, error) {
	switch {
	case !IsURI(catalog):
	case DatabaseOf(catalog) == SQLite:
		return Config{URI: catalog, properties: map[string]string{"uri": catalog}}, nil
	case DatabaseOf(catalog) == PostgreSQL:
		return Config{}, model.Failf(model.ReasonUser, "--catalog: the URI of PostgreSQL can have a password, and jobs are "+
			"visible to others. Put uri and warehouse under a name in ~/%s, and give the name", configFile)
	default:
		return Config{URI: catalog}, checkURI(catalog)
	}
	catalogs, err := readCatalogs(ConfigFiles(), os.Environ())
	if err != nil {
		return Config{}, err
	}
	properties := catalogs[catalogKey(catalog)]
	if properties == nil {
		known := "no catalog is configured"
		if len(catalogs) > 0 {
			known = "configured: " + strings.Join(slices.Sorted(maps.Keys(catalogs)), ", ")
		}
		return Config{}, model.Failf(model.ReasonUser, "--catalog: %q is unknown (%s). Give the URI of a catalog, "+
			"add the name to ~/%s, or set %s", catalog, known, configFile, variable(catalog, "URI"))
	}
	if kind := strings.ToLower(properties["type"]); kind != "" && kind != "rest" && kind != "sql" {
		return Config{}, model.Failf(model.ReasonUser, "--catalog: %q has the type %s, and only Glue, REST and SQL "+
			"catalogs are supported. %s", catalog, kind, restWay(kind))
	}
	if properties["uri"] == "" {
		return Config{}, model.Failf(model.ReasonUser, "--catalog: %q has no uri. Add it to %s, or set %s", catalog,
			configFile, variable(catalog, "URI"))
	}
	c := Config{URI: properties["uri"], Name: catalog, properties: properties}
	switch {
	case !c.IsSQL():
		return c, checkURI(c.URI)
	case DatabaseOf(c.URI) == "":
		return Config{}, model.Failf(model.ReasonUser, "--catalog: %q is in a database other than SQLite and PostgreSQL, "+
			"and only those are supported. %s", catalog, restWay("sql"))
	case DatabaseOf(c.URI) == PostgreSQL:
		c.URI = catalog
	}
	return c, nil
}

// glue is the type of AWS Glue, and the name of that in the environment.
const glue = "glue"

// ResolveGlue returns the configuration for the value of --catalog if that is AWS Glue. Its Name is "" unless the user
// has configured it.
func ResolveGlue(catalog string) (_ Config, isGlue bool, _ error) {
	if catalog == "" || IsURI(catalog) {
		return Config{}, false, nil
	}
	catalogs, err := readCatalogs(ConfigFiles(), os.Environ())
	properties := catalogs[catalogKey(catalog)]
	isNamedGlue := err == nil && catalogKey(catalog) == glue
	if properties == nil {
		return Config{}, isNamedGlue, err
	}
	hasOnlySettings := isNamedGlue && properties["type"]+properties["uri"] == ""
	return Config{Name: catalog, properties: properties}, hasOnlySettings || strings.EqualFold(properties["type"], glue), nil
}

// AsREST returns the configuration of a REST catalog with a name, and with some properties in place of its own.
func (c Config) AsREST(name string, properties map[string]string) Config {
	all := map[string]string{}
	maps.Copy(all, c.properties)
	maps.Copy(all, properties)
	delete(all, "type")
	return Config{URI: all["uri"], Name: name, properties: all}
}

// ConfigFiles returns the files in which names are looked up. The first one that exists counts.
func ConfigFiles() []string {
	var files []string
	if home := os.Getenv("PYICEBERG_HOME"); home != "" {
		files = append(files, filepath.Join(home, configFile))
	}
	for _, find := range []func() (string, error){os.UserHomeDir, os.Getwd} {
		if dir, err := find(); err == nil {
			files = append(files, filepath.Join(dir, configFile))
		}
	}
	return files
}

// SecretFiles returns the files with credentials that the configured catalogs name.
func SecretFiles() (files []string) {
	catalogs, _ := readCatalogs(ConfigFiles(), os.Environ()) // the first job that uses a catalog reports the error
	for _, p := range catalogs {
		files = append(files, p[googleFile], cmp.Or(p["ssl.client.key"], p["ssl.client.cert"]))
	}
	return slices.DeleteFunc(files, func(name string) bool { return name == "" })
}

func checkURI(uri string) error {
	scheme, _, _ := strings.Cut(strings.ToLower(uri), ":")
	if scheme != "http" && scheme != "https" {
		// The rest is not shown: the URI of a database can contain a password.
		return model.Failf(model.ReasonUser, "--catalog: a URI that begins with %s: is not that of a REST catalog or "+
			"of SQLite, and only those are supported. %s", scheme, restWay(scheme))
	}
	u, err := url.Parse(uri)
	if err != nil || u.Host == "" {
		return model.Failf(model.ReasonUser, "--catalog: the URI is invalid. Write it as https://HOST[:PORT][/PATH]")
	}
	if u.User != nil || u.RawQuery != "" {
		return model.Failf(model.ReasonUser, "--catalog: the URI of %s has a user or parameters, and jobs are visible "+
			"to others. Put uri, warehouse, and token or credential under a name in ~/%s, and give the name", u.Host,
			configFile)
	}
	return nil
}

// restWay describes how a catalog of another kind is reached by REST.
func restWay(kind string) string {
	switch kind {
	case "glue":
		return "For AWS Glue, write --catalog glue"
	case "hive", "thrift":
		return "Use the Iceberg REST API of the Hive Metastore (4.1 and later), or Apache Gravitino's REST server"
	case "bigquery":
		return "Use the Iceberg REST catalog of BigLake"
	}
	return "Serve the catalog with an Iceberg REST server, such as Apache Gravitino's, and give its URI"
}

// catalogKey returns the name of a catalog in the form in which a variable can contain it.
func catalogKey(name string) string { return strings.ReplaceAll(strings.ToLower(name), "_", "-") }

func variable(catalog, key string) string {
	return strings.ToUpper(variablePrefix+strings.ReplaceAll(catalog, "-", "_")) + "__" + key
}

// readCatalogs returns the properties of all catalogs, by catalogKey. Variables take precedence over the file.
func readCatalogs(files, environment []string) (map[string]map[string]string, error) {
	catalogs := map[string]map[string]string{}
	set := func(name, key, value string) {
		name = catalogKey(name)
		if catalogs[name] == nil {
			catalogs[name] = map[string]string{}
		}
		catalogs[name][catalogKey(key)] = value
	}
	for _, name := range files {
		text, err := os.ReadFile(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, model.Failf(model.ReasonUser, "--catalog: %w", err)
		}
		if text, err = yamlfile.Prepare(text); err != nil {
			return nil, model.Failf(model.ReasonUser, "--catalog: %s: %w", name, err)
		}
		var file struct{ Catalog map[string]yaml.Node }
		if yaml.Unmarshal(text, &file) != nil { // the parser's message can quote a secret
			return nil, model.Failf(model.ReasonUser, "--catalog: %s is invalid. It must be YAML with the key catalog, "+
				"and below it the properties of each name", name)
		}
		for catalog, node := range file.Catalog {
			flatten(&node, "", func(key, value string) { set(catalog, key, value) })
		}
		break
	}
	for _, assignment := range environment {
		name, value, _ := strings.Cut(assignment, "=")
		rest, ours := strings.CutPrefix(strings.ToLower(name), variablePrefix)
		if catalog, key, ok := strings.Cut(rest, "__"); ours && ok {
			set(catalog, strings.ReplaceAll(key, "__", "."), value)
		}
	}
	return catalogs, nil
}

// flatten calls set for each scalar below a node, with the keys that lead to it joined by dots. The elements of a list
// are joined by spaces, as scopes are.
func flatten(node *yaml.Node, path string, set func(key, value string)) {
	if node.Kind == yaml.AliasNode && node.Alias.Kind == yaml.ScalarNode {
		node = node.Alias
	}
	if node.Kind == yaml.ScalarNode {
		set(strings.TrimPrefix(path, "."), node.Value)
	}
	if node.Kind == yaml.SequenceNode {
		values := lists.Of(node.Content, func(n *yaml.Node) string { return n.Value })
		set(strings.TrimPrefix(path, "."), strings.Join(values, " "))
	}
	for i := 0; node.Kind == yaml.MappingNode && i+1 < len(node.Content); i += 2 {
		flatten(node.Content[i+1], path+"."+node.Content[i].Value, set)
	}
}
