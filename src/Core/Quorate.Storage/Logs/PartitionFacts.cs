namespace Quorate.Storage;

/// <summary>
/// The metadata of a partition: its promise, the start of its log and the snapshot there, its configurations and its mark (storage.md
/// §1.5). Every opening carries all of it. The same class tracks the gathered, the written and the recovered state.
/// </summary>
internal sealed class PartitionFacts(int partition)
{
    private readonly List<ConfigurationAt> _configurations = [];

    public int Partition { get; } = partition;
    public Promise Promise { get; private set; }
    public long BeginIndex { get; private set; }
    public ulong BeginTerm { get; private set; }

    /// <summary>Gets the snapshot that covers the start of the log.</summary>
    public SnapshotIdentity Base { get; private set; }

    /// <summary>Gets the last snapshot that a switch adopted, whose installed file is therefore valid (§4.5).</summary>
    public SnapshotIdentity Installed { get; private set; }

    /// <summary>Gets the configuration at the start of the log and all later ones, by index.</summary>
    public IReadOnlyList<ConfigurationAt> Configurations => _configurations;

    /// <summary>Gets the remaining damaged entries, by index.</summary>
    public List<DamagedEntry> Mark { get; } = [];

    public ClusterConfiguration? Latest => _configurations.Count == 0 ? null : _configurations[^1].Configuration;

    /// <summary>Gets the configuration in effect at an index.</summary>
    public ConfigurationAt? ConfigurationAtMost(long index)
    {
        for (int i = _configurations.Count - 1; i >= 0; i--)
            if (_configurations[i].Index <= index)
                return _configurations[i];
        return null;
    }

    public void Apply(in BatchOp op)
    {
        switch (op.Kind)
        {
            case OpKind.Promise:
                Promise = op.Promise;
                break;
            case OpKind.Append:
            case OpKind.Cut when !op.Flag:
                ForgetFrom(op.First);
                break;
            case OpKind.Put:
                Repaired(op.First, op.Last);
                for (int i = _configurations.Count - 1; i >= 0; i--)
                    if (_configurations[i].Index >= op.First && _configurations[i].Index <= op.Last)
                        _configurations.RemoveAt(i);
                break;
            case OpKind.Stamp:
                // A lost entry's mark follows its stamp, or an opening would give the entry its old one back.
                for (int i = 0; i < Mark.Count; i++)
                    if (Mark[i].Index >= op.First && Mark[i].Index <= op.Last)
                        Mark[i] = new DamagedEntry(op.Term, Mark[i].Index);
                break;
            case OpKind.Moved when !op.Flag:
                Repaired(op.First, op.Last);
                break;
            case OpKind.Switch:
                Switch(op.Snapshot, op.Flag);
                break;
            case OpKind.LogBegin:
                Begin(op.First, op.Term, op.Snapshot);
                break;
            case OpKind.Configuration:
                AddConfiguration(new ConfigurationAt(op.First, op.Configuration!));
                break;
            case OpKind.Facts:
                Promise = op.Promise;
                BeginIndex = op.First;
                BeginTerm = op.Term;
                Base = op.Snapshot;
                Installed = op.Installed;
                _configurations.Clear();
                Mark.Clear();
                break;
            case OpKind.Mark:
                Mark.Clear();
                Mark.AddRange(op.Mark!);
                break;
        }
    }

    public void CopyFrom(PartitionFacts other)
    {
        Promise = other.Promise;
        BeginIndex = other.BeginIndex;
        BeginTerm = other.BeginTerm;
        Base = other.Base;
        Installed = other.Installed;
        _configurations.Clear();
        _configurations.AddRange(other._configurations);
        Mark.Clear();
        Mark.AddRange(other.Mark);
    }

    /// <summary>Writes the records of an opening (facts, configurations, mark), and returns their number.</summary>
    public int WriteTo(ByteWriter w)
    {
        var facts = new BatchOp
        {
            Partition = Partition,
            Kind = OpKind.Facts,
            Promise = Promise,
            First = BeginIndex,
            Term = BeginTerm,
            Snapshot = Base,
            Installed = Installed,
        };
        Mutants.Swap(
            Mutant.OpeningForgetsBegin,
            ref facts,
            new BatchOp
            {
                Partition = Partition,
                Kind = OpKind.Facts,
                Promise = Promise,
            }
        );
        facts.Write(w);
#if MUTANTS
        if (Mutants.On(Mutant.OpeningForgetsConfigurations))
            return 1;
#endif
        foreach (var c in _configurations)
            BatchOp.Of(Partition, c).Write(w);
#if MUTANTS
        if (Mutants.On(Mutant.OpeningForgetsBegin) || Mutants.On(Mutant.OpeningForgetsMark))
            return 1 + _configurations.Count;
#endif
        if (Mark.Count == 0)
            return 1 + _configurations.Count;
        new BatchOp
        {
            Partition = Partition,
            Kind = OpKind.Mark,
            Mark = [.. Mark],
        }.Write(w);
        return 2 + _configurations.Count;
    }

    public void AddDamage(ulong term, long index)
    {
        int at = 0;
        while (at < Mark.Count && Mark[at].Index < index)
            at++;
        if (at < Mark.Count && Mark[at].Index == index)
            Mark[at] = new DamagedEntry(term, index);
        else
            Mark.Insert(at, new DamagedEntry(term, index));
    }

    private void Switch(in SnapshotIdentity snapshot, bool keepTail)
    {
        if (snapshot.IsNone)
            return; // adopts a staged run: the log changes, no snapshot does
        if (!keepTail)
        {
            ForgetFrom(snapshot.Index + 1);
            _configurations.Clear();
        }
        Installed = snapshot;
        Begin(snapshot.Index, snapshot.Term, snapshot);
    }

    private void Begin(long index, ulong term, in SnapshotIdentity snapshot)
    {
        BeginIndex = index;
        BeginTerm = term;
        Base = snapshot;
        while (_configurations.Count > 1 && _configurations[1].Index <= index)
            _configurations.RemoveAt(0);
        while (Mark.Count > 0 && Mark[0].Index <= index)
            Mark.RemoveAt(0);
    }

    private void AddConfiguration(ConfigurationAt at)
    {
        // A snapshot's configuration replaces all others up to the start of the log: any other there was voted for but not chosen.
        while (at.Index <= BeginIndex && _configurations.Count > 0 && _configurations[0].Index <= BeginIndex)
            _configurations.RemoveAt(0);
        int i = _configurations.Count;
        while (i > 0 && _configurations[i - 1].Index >= at.Index)
            i--;
        if (i < _configurations.Count && _configurations[i].Index == at.Index)
            _configurations[i] = at;
        else
            _configurations.Insert(i, at);
    }

    private void ForgetFrom(long first)
    {
        while (_configurations.Count > 0 && _configurations[^1].Index >= first)
            _configurations.RemoveAt(_configurations.Count - 1);
        while (Mark.Count > 0 && Mark[^1].Index >= first)
            Mark.RemoveAt(Mark.Count - 1);
    }

    private void Repaired(long first, long last)
    {
        for (int i = Mark.Count - 1; i >= 0; i--)
            if (Mark[i].Index >= first && Mark[i].Index <= last)
                Mark.RemoveAt(i);
    }
}
