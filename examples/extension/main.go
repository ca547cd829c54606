// Command extension is an example Radial extension that manages files. A File resource is a file in a
// directory, and an Archive is a folder packed into a file. README.md shows how to run it.
package main

import (
	"embed"
	"fmt"
	"os"

	sdk "github.com/radial-project/radial/extensionsdk"
)

// types describe File and Archive, for editors and compilers.
//
//go:embed types
var types embed.FS

func main() {
	if len(os.Args) > 1 && os.Args[1] == "mark" {
		if err := mark(os.Args[2:]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	base := os.Getenv("FILES_BASE")
	if base == "" {
		fmt.Fprintln(os.Stderr, `set FILES_BASE to the directory below which templates may write, then run
  files --http PORT           to serve HTTP
  files --socket PATH         to serve gRPC, as Radial starts it
  files mark DIRECTORY        to make a directory available to templates (no FILES_BASE needed)`)
		os.Exit(2)
	}
	os.Exit(sdk.Main(newFiles(base)))
}

// mark implements the mark subcommand, which makes a directory available to templates.
func mark(args []string) error {
	if len(args) != 1 && (len(args) != 3 || args[1] != "--passphrase-file") {
		return fmt.Errorf("usage: files mark DIRECTORY [--passphrase-file FILE]")
	}
	passphrase := ""
	if len(args) == 3 {
		raw, err := os.ReadFile(args[2])
		if err != nil {
			return err
		}
		passphrase = string(raw)
	}
	id, err := createMarker(args[0], passphrase)
	if err != nil {
		return err
	}
	fmt.Println(id)
	return nil
}
