// These tests start real processes, so ./test leaves them to ./test --all.
[assembly: AssemblyTrait("Tier", "Slow")]
