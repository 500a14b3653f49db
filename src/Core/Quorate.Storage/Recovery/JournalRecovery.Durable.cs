namespace Quorate.Storage;

/// <summary>Step 4 of recovery: makes everything that was read durable (storage.md §2.2).</summary>
internal sealed partial class JournalRecovery
{
    /// <summary>
    /// Rewrites the highest batch that is kept, with both headers repaired, and then syncs every segment and the directory. After SIGKILL,
    /// the page cache can show data that was never synced, or pages that a failed sync marked clean. Rewriting marks them dirty again.
    /// </summary>
    public void MakeDurable()
    {
#if MUTANTS
        if (Mutants.On(Mutant.RecoveryTrustsCache))
            return;
#endif
        if (Highest > 0 && _scan.Found.TryGetValue(Named, out var named) && named.Header.Checksum == NamedChecksum)
            WriteAgain(named);
        Rules.Reached(Rule.HighestMadeDurable, Highest > 0);
        foreach (var segment in _segments)
            segment.File.Sync();
        disk.SyncDirectory(folder);
    }

    private void WriteAgain(FoundBatch batch)
    {
#if MUTANTS
        if (Mutants.On(Mutant.HighestNotWrittenAgain))
            return;
#endif
        if (!batch.IsVerified)
            _scan.Verify(batch);
        if (!batch.RegionIntact)
            return; // keep the damage as evidence
        var h = batch.Header;
        var bytes = new byte[h.Length];
        if (!JournalScan.TryRead(batch.Segment.File, h.Offset, bytes))
        {
            // A header block is unreadable, so assemble the batch from its readable parts.
            bytes.AsSpan().Clear();
            if (!JournalScan.TryRead(batch.Segment.File, h.Offset + h.RegionOffset, bytes.AsSpan(h.RegionOffset, h.RegionLength)))
                return;
        }
        int from = batch.FrontIntact ? 0 : h.BackOffset,
            to = batch.FrontIntact ? h.BackOffset : 0;
        if (!batch.FrontIntact || !batch.BackIntact)
        {
            var good = new byte[h.HeaderLength];
            if (!JournalScan.TryRead(batch.Segment.File, h.Offset + from, good))
                return;
            good.CopyTo(bytes.AsSpan(from));
            bytes.AsSpan(to, h.HeaderLength).Clear();
            good.CopyTo(bytes.AsSpan(to));
        }
        batch.Segment.File.Write(h.Offset, bytes);
    }
}
