// These tests mostly wait for a session to expire, so more classes than processors run at once.
[assembly: CollectionBehavior(MaxParallelThreads = 3)]
