-- Nothing is known of the messages: attacks delay, hold and cut what passes, and stop processes.
return protocol "tcp" {
  summary = "any protocol on TCP or UDP, undecoded: attacks delay and cut links, pause and kill replicas",
}
