// Reads a list of messages in JSON, and prints each as encoding/json writes it.
package main

import (
	"encoding/json"
	"log"
	"os"
)

func main() {
	var messages []any
	decoder := json.NewDecoder(os.Stdin)
	decoder.UseNumber()
	if err := decoder.Decode(&messages); err != nil {
		log.Fatal(err)
	}
	for _, message := range messages {
		if err := json.NewEncoder(os.Stdout).Encode(message); err != nil {
			log.Fatal(err)
		}
	}
}
