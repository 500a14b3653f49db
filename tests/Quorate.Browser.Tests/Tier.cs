// These tests start members and a browser, so they run one at a time, and only with ./test --all.
[assembly: AssemblyTrait("Tier", "Slow")]
[assembly: CollectionBehavior(DisableTestParallelization = true)]
