// Many of these tests wait for a process or a timer, so more classes than processors run at once.
[assembly: CollectionBehavior(MaxParallelThreads = 3)]
