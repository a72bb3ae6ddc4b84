module github.com/sluice-engine/sluice

go 1.26.0

require (
	github.com/Azure/azure-sdk-for-go/sdk/azcore v1.24.1 // errors and options of the Azure client
	github.com/Azure/azure-sdk-for-go/sdk/storage/azblob v1.8.4 // signs single requests; its retries are off
	github.com/KimMachineGun/automemlimit v1.0.2 // the memory limit of a container, also that of a parent group
	github.com/RoaringBitmap/roaring/v2 v2.37.0 // deletion vectors of Delta and Iceberg
	github.com/a-h/templ v0.3.1118 // the web page; html/template would make the linker keep all methods
	github.com/andybalholm/brotli v1.3.0 // input pages in Brotli
	github.com/apache/arrow-go/v18 v18.9.0 // Parquet metadata and Arrow; read wrong sizes before 18.8
	github.com/apache/iceberg-go v0.7.0 // manifests; its packages table and catalog would slow down every start
	github.com/aws/aws-sdk-go-v2 v1.51.2 // signing and endpoints of S3; its retries and transfer manager are off
	github.com/aws/aws-sdk-go-v2/config v1.34.3 // credentials and regions of S3
	github.com/aws/aws-sdk-go-v2/credentials v1.22.3 // roles, and detecting that there are no credentials
	github.com/aws/aws-sdk-go-v2/service/glue v1.177.0 // the tables and partitions of --catalog glue
	github.com/aws/aws-sdk-go-v2/service/s3 v1.119.3 // single requests to S3
	github.com/aws/aws-sdk-go-v2/service/sts v1.57.3 // the role of a catalog's s3.role-arn
	github.com/aws/smithy-go v1.33.0 // errors and middleware of the S3 client
	github.com/cespare/xxhash/v2 v2.3.0 // tests: the reference for our seeded xxHash64
	github.com/cockroachdb/datadriven v1.0.3 // tests: golden scripts
	github.com/dustin/go-humanize v1.1.0 // sizes with SI and IEC units
	github.com/google/uuid v1.6.0 // names of files, and UUID values as text
	github.com/hashicorp/go-hclog v1.6.3 // passes Raft's log lines to log/slog
	github.com/hashicorp/memberlist v0.7.0 // gossip between the processes of a cluster
	github.com/hashicorp/raft v1.8.0 // the replicated journal
	github.com/hashicorp/raft-boltdb/v2 v2.3.0 // Raft's log; 2.3.1 needs a package that go-metrics 0.7 lacks
	github.com/jackc/pgx/v5 v5.14.1 // Iceberg catalogs in PostgreSQL, by pgconn alone; lib/pq lacks channel binding
	github.com/jedib0t/go-pretty/v6 v6.10.0 // tables in the terminal
	github.com/klauspost/compress v1.21.0 // Snappy, zstd and gzip, twice as fast as arrow-go's codecs
	github.com/ncruces/go-sqlite3 v0.39.1 // Iceberg catalogs in SQLite; does next to nothing when a process starts
	github.com/pierrec/lz4/v4 v4.2.0 // LZ4 in Parquet and Arrow IPC
	github.com/prometheus/client_golang v1.25.0 // metrics
	github.com/prometheus/client_model v0.6.3 // the types of metrics
	github.com/prometheus/common v0.75.0 // the text format of --metrics-file
	github.com/spf13/cobra v1.10.2 // the command line
	github.com/spf13/pflag v1.1.0 // its flags
	github.com/twmb/avro v1.11.0 // parses Avro schemas
	github.com/twmb/murmur3 v1.2.2 // Iceberg's transform bucket
	github.com/ulikunitz/xz v0.5.18 // Avro blocks in xz; can limit its dictionary
	github.com/vbauerster/mpb/v8 v8.17.1 // progress bars
	github.com/zeebo/xxh3 v1.2.1 // hashes partition values and long values, in assembly
	go.etcd.io/bbolt v1.5.1 // the journal of a job in one process
	go.opentelemetry.io/otel v1.48.0 // attributes of spans, and the header traceparent
	go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc v1.48.0 // sends traces over gRPC, with retries
	go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp v1.48.0 // sends traces over HTTP, with retries
	go.opentelemetry.io/otel/sdk v1.48.0 // samples and queues traces, and reads the variables OTEL_*
	go.opentelemetry.io/otel/trace v1.48.0 // spans, also that of a caller of package client
	go.uber.org/goleak v1.3.0 // tests: finds goroutines that are left behind
	go.yaml.in/yaml/v3 v3.0.6 // job files, schema files and .pyiceberg.yaml; keeps texts such as no and 0123
	golang.org/x/crypto/x509roots/fallback v0.0.0-20261202032733-168022f7de66 // CAs for an image without any
	golang.org/x/sync v0.25.0 // error groups
	golang.org/x/sys v0.51.0 // renameat2, flock, statfs, and features of the processor
	golang.org/x/term v0.49.0 // tells whether a file is a terminal
	golang.org/x/text v0.45.0 // encodings other than UTF-8, and Unicode normalization
	google.golang.org/grpc v1.86.0 // streams with flow control; passes bytes on without a copy
	google.golang.org/protobuf v1.36.12 // the messages of the protocol
	pgregory.net/rapid v1.3.0 // tests: properties
)

require (
	cloud.google.com/go v0.123.0 // indirect
	github.com/antlr4-go/antlr/v4 v4.13.1 // indirect
	github.com/bits-and-blooms/bitset v1.24.4 // indirect
	github.com/cenkalti/backoff/v7 v7.0.3 // indirect
	github.com/cockroachdb/apd/v3 v3.2.1 // indirect
	github.com/creasty/defaults v1.8.0 // indirect
	github.com/geoarrow/geoarrow-go v0.0.0-20260403143023-f54751c3e3a1 // indirect
	github.com/go-logr/logr v1.4.4 // indirect
	github.com/go-logr/stdr v1.2.2 // indirect
	github.com/goccy/go-yaml v1.17.1 // indirect
	github.com/grpc-ecosystem/grpc-gateway/v2 v2.34.0 // indirect
	github.com/hashicorp/golang-lru/v2 v2.0.7 // indirect
	github.com/jackc/pgpassfile v1.0.0 // indirect
	github.com/jackc/pgservicefile v0.0.0-20240606120523-5a60cdf6a761 // indirect
	github.com/mschoch/smat v0.2.0 // indirect
	github.com/ncruces/go-sqlite3-wasm/v6 v6.9.35500 // indirect
	github.com/ncruces/julianday v1.0.0 // indirect
	github.com/pandatix/go-abnf v0.5.5 // indirect
	github.com/pbnjay/memory v0.0.0-20210728143218-7b4eea64cf58 // indirect
	github.com/rivo/uniseg v0.4.7 // indirect
	github.com/stretchr/objx v0.5.3 // indirect
	github.com/stretchr/testify v1.12.1 // indirect
	github.com/substrait-io/substrait v0.87.0 // indirect
	github.com/substrait-io/substrait-go/v8 v8.1.1 // indirect
	github.com/substrait-io/substrait-protobuf/go v0.85.0 // indirect
	github.com/twpayne/go-geom v1.6.1 // indirect
	github.com/vbauerster/cupwriter v0.0.6 // indirect
	go.opentelemetry.io/auto/sdk v1.2.2 // indirect
	go.opentelemetry.io/otel/exporters/otlp/otlptrace v1.48.0 // indirect
	go.opentelemetry.io/otel/log v1.48.0 // indirect
	go.opentelemetry.io/otel/metric v1.48.0 // indirect
	google.golang.org/genproto/googleapis/api v0.0.0-20261208174415-ec42e8b014cb // indirect
	gopkg.in/yaml.v3 v3.0.1 // indirect
)

require (
	github.com/beorn7/perks v1.0.1 // indirect
	github.com/munnerz/goautoneg v0.0.0-20191010083416-a7dc8b61c822 // indirect
	github.com/prometheus/procfs v0.22.0 // indirect
	go.opentelemetry.io/proto/otlp v1.12.0 // tests: decodes the traces that a receiver gets
)

require (
	cloud.google.com/go/compute/metadata v0.10.0 // indirect
	github.com/Azure/azure-sdk-for-go/sdk/azidentity v1.15.0 // identities of Azure
	github.com/Azure/azure-sdk-for-go/sdk/internal v1.13.1 // indirect
	github.com/Azure/azure-sdk-for-go/sdk/storage/internal v0.1.0 // indirect
	github.com/AzureAD/microsoft-authentication-library-for-go v1.10.1 // indirect
	github.com/VividCortex/ewma v1.2.0 // indirect
	github.com/acarl005/stripansi v0.0.0-20180116102854-5a71ef0e047d // indirect
	github.com/apache/thrift v0.25.0 // indirect
	github.com/armon/go-metrics v0.4.1 // indirect
	github.com/aws/aws-sdk-go-v2/aws/protocol/eventstream v1.8.2 // indirect
	github.com/aws/aws-sdk-go-v2/feature/ec2/imds v1.20.17 // indirect
	github.com/aws/aws-sdk-go-v2/internal/configsources v1.5.20 // indirect
	github.com/aws/aws-sdk-go-v2/internal/endpoints/v2 v2.8.20 // indirect
	github.com/aws/aws-sdk-go-v2/internal/v4a v1.5.20 // indirect
	github.com/aws/aws-sdk-go-v2/service/internal/accept-encoding v1.13.32 // indirect
	github.com/aws/aws-sdk-go-v2/service/internal/checksum v1.11.21 // indirect
	github.com/aws/aws-sdk-go-v2/service/internal/presigned-url v1.14.20 // indirect
	github.com/aws/aws-sdk-go-v2/service/internal/s3shared v1.21.2 // indirect
	github.com/aws/aws-sdk-go-v2/service/signin v1.16.3 // indirect
	github.com/aws/aws-sdk-go-v2/service/sso v1.41.3 // indirect
	github.com/aws/aws-sdk-go-v2/service/ssooidc v1.46.3 // indirect
	github.com/boltdb/bolt v1.3.1 // indirect
	github.com/clipperhouse/uax29/v2 v2.7.0 // indirect
	github.com/fatih/color v1.19.0 // indirect
	github.com/goccy/go-json v0.12.0 // indirect
	github.com/golang-jwt/jwt/v5 v5.4.0 // indirect
	github.com/google/btree v1.1.3 // indirect
	github.com/google/flatbuffers v25.12.19+incompatible // indirect
	github.com/hashicorp/errwrap v1.1.0 // indirect
	github.com/hashicorp/go-immutable-radix v1.3.1 // indirect
	github.com/hashicorp/go-metrics v0.7.0 // indirect
	github.com/hashicorp/go-msgpack/v2 v2.1.5 // indirect
	github.com/hashicorp/go-multierror v1.1.1 // indirect
	github.com/hashicorp/go-sockaddr v1.0.7 // indirect
	github.com/hashicorp/golang-lru v1.0.2 // indirect
	github.com/inconshreveable/mousetrap v1.1.0 // indirect
	github.com/klauspost/cpuid/v2 v2.4.2 // indirect
	github.com/kylelemons/godebug v1.1.0 // indirect
	github.com/mattn/go-colorable v0.1.16 // indirect
	github.com/mattn/go-isatty v0.0.24 // indirect
	github.com/mattn/go-runewidth v0.0.34 // the width of text in the terminal
	github.com/miekg/dns v1.1.73 // indirect
	github.com/pkg/browser v0.0.0-20240102092130-5ac0b6a4141c // indirect
	github.com/pmezard/go-difflib v1.0.1-0.20181226105442-5d4384ee4fb2 // indirect
	github.com/sean-/seed v0.0.0-20170313163322-e2103e2c3529 // indirect
	golang.org/x/crypto v0.62.0 // indirect
	golang.org/x/exp v0.0.0-20261113113407-e3970619a1a4 // indirect
	golang.org/x/net v0.65.0 // indirect
	golang.org/x/oauth2 v0.38.0 // tokens for gs:// and catalogs; far smaller than Google's SDK
	google.golang.org/genproto/googleapis/rpc v0.0.0-20261214173527-5f09e1c32006 // indirect
)
