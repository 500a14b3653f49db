// These tests start many hosts, so ./test leaves them to ./test --all.
[assembly: AssemblyTrait("Tier", "Slow")]
