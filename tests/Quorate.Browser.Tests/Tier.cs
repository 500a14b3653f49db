// These tests start members and a browser, so only ./test --all runs them. Two classes run at a time and share the browser.
[assembly: AssemblyTrait("Tier", "Slow")]
[assembly: CollectionBehavior(MaxParallelThreads = 2)]
