// Package clouds tests outputs in Azure and in Google Cloud Storage on emulators: Azurite, which `make` installs into
// test/azurite, and fake-gcs-server. Each process reaches its emulator through a relay, which can stop it at a request.
// The tests of tables also run on an S3 server, whose relay grants only the rights that some catalogs hand out.
//
// The tests need the program in SLUICE_BIN, and DuckDB next to it. They kill a job at a few of its requests, which
// -seed selects; with -kills 0 (`make sweep-clouds`) at each.
package clouds
