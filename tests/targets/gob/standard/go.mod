module standard

go 1.27

require turncoat/adapter v0.0.0

replace turncoat/adapter => ../../../../reference/adapters/go
