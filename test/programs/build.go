package programs

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// tags are the build tags of the Makefile. With other tags, most packages would be compiled again. The last one
// makes released versions smaller.
const tags = "grpcnotrace,netgo,osusergo,disable_grpc_modules"

// Build builds the command sluice from the module in a directory, as `make build` does, with more build tags.
func Build(module, to string, moreTags ...string) error {
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false",
		"-tags", strings.Join(append(moreTags, tags), ","), "-o", to, "./cmd/sluice")
	build.Dir = module
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("building %s: %w\n%s", to, err, out)
	}
	return nil
}
