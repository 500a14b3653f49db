// These tests wait for restarts and session timeouts, so more classes than processors run at once.
[assembly: CollectionBehavior(MaxParallelThreads = 3)]
