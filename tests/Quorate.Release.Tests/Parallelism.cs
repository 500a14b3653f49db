// Most of these tests wait for elections and disks, so more classes than processors run at once.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
