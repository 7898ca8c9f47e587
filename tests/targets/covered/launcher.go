// The same as launcher.c.
package main

import (
	"os"
	"os/exec"
)

func print_usage() {
	println("usage: launcher MARK COMMAND...")
	os.Exit(2)
}

func greet_last() {
	println("the last replica")
}

func launch(words []string) {
	command := exec.Command(words[0], words[1:]...)
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	command.Run()
}

func main() {
	if len(os.Args) < 3 {
		print_usage()
	}
	if _, err := os.OpenFile(os.Args[1], os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600); err != nil {
		panic(err)
	}
	if os.Args[1][0] == '3' {
		greet_last()
	}
	launch(os.Args[2:])
}
