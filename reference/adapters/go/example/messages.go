package main

// Stands for the messages of your program.

type Slot struct {
	From   int
	Seq    uint64
	Digest [32]byte
}

type (
	Request  struct{ Command []byte }
	Proposal struct {
		From    int
		Seq     uint64
		Command []byte
	}
	Prepare Slot
	Commit  Slot
	Status  Slot
	Decided Slot
)
