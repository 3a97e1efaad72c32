module gossipcheck/tests/relay

go 1.27.0
