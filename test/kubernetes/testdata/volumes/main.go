// Volumes looks after the directories of local volumes below /host, as the administrator of a node would.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"syscall"
	"time"
)

const (
	lake    = "/host/lake"
	private = lake + "/private.csv"
	// The pods run as user, and are not in the group team.
	user, team = 65532, 4242
)

func main() {
	var err error
	switch os.Args[1] {
	case "wait":
		time.Sleep(24 * time.Hour)
	case "create": // as a new file system looks
		for _, name := range os.Args[2:] {
			err = errors.Join(err, os.MkdirAll("/host/"+name+"/lost+found", 0o755))
		}
	case "fill":
		err = errors.Join(os.WriteFile(private, []byte("id,shop\n1,a\n2,b\n"), 0o600),
			os.Chown(lake, user, team), os.Chmod(lake, 0o750), os.Chown(private, user, team), os.Chmod(private, 0o600))
	case "show":
		err = errors.Join(show(lake), show(private))
	case "remove":
		for _, name := range os.Args[2:] {
			err = errors.Join(err, os.RemoveAll("/host/"+name))
		}
	}
	if err != nil {
		log.Fatal(err)
	}
}

func show(path string) error {
	var st syscall.Stat_t
	err := syscall.Stat(path, &st)
	fmt.Printf("%o:%d ", st.Mode&0o7777, st.Gid)
	return err
}
