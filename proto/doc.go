// Package proto defines how the processes of a cluster talk to each other. This folder has no code itself.
//
// Clients, coordinators and executors run on different machines. Their connections break, and during an upgrade they
// have different versions. The code that makes decisions should have to know none of that.
//
// So the rest of Sluice uses only the plain types of package model. The messages in sluice/ mirror these types, and
// package wire converts between the two by the names of their fields. Package transport carries the messages over gRPC,
// or through a pipe within one process, and checks who is calling. Package certs manages the certificates, and
// `make generate` writes gen/.
//
// Begin with transport/session.go, the stream between an executor and its coordinator. Then read its messages in
// sluice/session/v1/session.proto.
package proto
