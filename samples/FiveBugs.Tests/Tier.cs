// These tests start hundreds of clusters, so ./test leaves them to ./test --all.
[assembly: AssemblyTrait("Tier", "Slow")]
