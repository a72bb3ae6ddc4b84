# `make generate` runs this. The plugins are local and pinned in .make/tools.mk,
# so that generating needs no remote registry and everyone gets the same code.
version: v2
# A .proto file that is gone takes its Go code with it.
clean: true
plugins:
  - local: bin/protoc-gen-go
    out: proto/gen
    opt: paths=source_relative
  - local: bin/protoc-gen-go-grpc
    out: proto/gen
    opt: paths=source_relative
