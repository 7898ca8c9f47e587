// A file that no run enters.
package main

func neverEntered() { println("a library") }
