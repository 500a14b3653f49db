// These tests start real processes, so ./test runs only the smoke test and leaves the others to ./test --all.
[assembly: AssemblyTrait("Tier", "Slow")]
