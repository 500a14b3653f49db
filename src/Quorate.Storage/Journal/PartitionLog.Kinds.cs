namespace Quorate.Storage;

/// <summary>Staged entries, which are stored but join the log only when they are adopted (storage.md §1.4).</summary>
internal sealed partial class PartitionLog
{
    private void Stage(long index, ulong term, int payloadBytes, Position position)
    {
        DropStagedFrom(index);
        var run = _staged.Count > 0 ? _staged[^1] : null;
        if (run is null || run.Term != term || run.First + run.Positions.Count != index)
        {
            Invariant.That(run is null || run.First + run.Positions.Count == index, "StagedRunsAreContiguous");
            run = new StagedRun(index, term, [], []);
            _staged.Add(run);
        }
        run.Positions.Add(position);
        run.Lengths.Add(payloadBytes);
    }

    /// <summary>Discards the staged entries from an index on.</summary>
    private void DropStagedFrom(long index)
    {
        while (_staged.Count > 0 && _staged[^1] is var run && run.First + run.Positions.Count > index)
        {
            Release(run.Positions[^1]);
            run.Positions.RemoveAt(run.Positions.Count - 1);
            run.Lengths.RemoveAt(run.Lengths.Count - 1);
            run.Configurations.RemoveAll(c => c.Index >= run.First + run.Positions.Count);
            if (run.Positions.Count == 0)
                _staged.RemoveAt(_staged.Count - 1);
        }
    }

    private void MoveStaged(long index, Position position)
    {
        foreach (var s in _staged)
        {
            if (index < s.First || index >= s.First + s.Positions.Count)
                continue;
            int k = (int)(index - s.First);
            Release(s.Positions[k]);
            s.Positions[k] = position;
        }
    }

    /// <summary>
    /// Truncates the log and adopts the staged entries in one batch, so that a crash leaves both or neither (storage.md §1.4). The cut
    /// records its index, because recovery may find the staged run moved. Staged configurations are recorded at this point.
    /// </summary>
    private void GatherAdoption(in Promise promise)
    {
        if (_staged.Count == 0)
        {
            _journal.Gathering(0, 2);
            GatherPromise(promise);
            GatherFact(new BatchOp { Kind = OpKind.Switch }, urgent: true);
            return;
        }
        var configurations = new List<ConfigurationAt>();
        int variable = 0;
        foreach (var s in _staged)
        foreach (var c in s.Configurations)
        {
            if (c.Index <= Map.BeginIndex)
                continue;
            configurations.Add(c);
            variable += c.Configuration.Encode().Length;
        }
        _journal.Gathering(0, 3 + configurations.Count, variable);
        GatherPromise(promise);
#if MUTANTS
        if (!Mutants.On(Mutant.AdoptionUnsaid))
#endif
            GatherFact(new BatchOp { Kind = OpKind.Cut, First = _staged[0].First }, urgent: true);
        GatherFact(new BatchOp { Kind = OpKind.Switch }, urgent: true);
        foreach (var c in configurations)
            GatherFact(BatchOp.Of(Number, c), urgent: true);
        AdoptStaged();
    }

    /// <summary>Replaces the log, from the first staged index on, with the staged runs.</summary>
    private void AdoptStaged()
    {
        Truncate(_staged[0].First - 1);
        _unordered = true;
        foreach (var s in _staged)
            for (int k = 0; k < s.Positions.Count; k++)
            {
                if (s.First + k <= Map.BeginIndex)
                {
                    Release(s.Positions[k]); // a snapshot holds it by now
                    continue;
                }
                Invariant.That(s.First + k == Map.Last + 1, "AStagedRunJoinsTheLog");
                if (_positions.Count == 0)
                    _positions.Reset(s.First + k);
                Map.Append(s.Term, s.Lengths[k]);
                _positions.Append(s.Positions[k]);
            }
        _staged.Clear();
    }
}
