namespace Quorate.Primitives.Tree;

/// <summary>
/// Validates a request at the leader against the tree and the pending changes, and turns it into a transaction of results (sessions.md §2).
/// Errors are detected in ZooKeeper's order (zookeeper.md §1.6, "Precedence inside one op").
/// </summary>
internal sealed partial class DataTree
{
    private readonly PendingChanges _pending;
    private readonly ByteWriter _acl = new();
    private readonly ByteWriter _finalPath = new();
    private readonly ByteWriter _owner = new();
    private readonly HashedOffsets _aclEntries = new();
    private readonly IdentitySet _requester = new();
    private bool _isRequesterLoaded;

    public int PendingCount => _pending.Count;

    /// <summary>Gets or sets the leader's check for disk space, for large writes that are already numbered (sessions.md §4.4).</summary>
    public Func<bool>? HasDiskSpace { get; set; }

    public void Prepare(in PrepareContext context, ReadOnlySpan<byte> request, ByteWriter transaction)
    {
        int start = transaction.Length;
        var r = new ByteReader(request);
        var requester = new Requester
        {
            Identities = r.Sized(),
            Source = MemberIdentitySource,
            Session = context.Session,
            TimeMillis = context.TimeMillis,
            MaxBytes = context.MaxBytes,
            Sweep = new(HasLeader: context.ClockMillis != 0, context.SweptZxid),
        };
        if (!context.Key.IsNone)
        {
            requester.Identities = Identities.Of(context.Key);
            requester.Source = IdentitySource.ClientSignature;
        }
        _isRequesterLoaded = false;
        var op = (TreeOp)r.Byte();
        int error =
            r.Failed ? TreeError.Marshalling
            : IsRefusedForDisk(requester, op, request.Length) ? TreeError.SystemError
            : op == TreeOp.Multi ? PrepareMulti(requester, ref r, transaction)
            : PrepareAlone(op, requester, ref r, transaction);
        if (error == 0 && transaction.Length - start > context.MaxBytes)
            error = TreeError.Marshalling;
        if (error == 0)
        {
            _pending.Commit(context.Sequence);
            return;
        }
        _pending.Rollback();
        transaction.Length = start;
        TreeTransactions.Error(transaction, op, error);
    }

    public void PrepareSessionEnd(long sequence, long session) => TryPrepareSessionEnd(sequence, session, long.MaxValue);

    public bool TryPrepareSessionEnd(long sequence, long session, long maxWork)
    {
        long began = Meter.Total;
        for (int node = FirstEphemeral(session); node != 0 && Meter.Total - began <= maxWork; node = _owned.Next(node))
            EndOwned(ScratchPath(node), _rows[node].PathHash, session);
        for (
            int entry = _pending.FirstOwned(NodeOwner.OfSession(session));
            entry != 0 && Meter.Total - began <= maxWork;
            entry = _pending.NextOwned(entry)
        )
        {
            ref readonly var facts = ref _pending.Facts(entry);
            if (!facts.Exists || facts.Owner != NodeOwner.OfSession(session))
                continue;
            _owner.Clear();
            _owner.Bytes(_pending.Path(entry));
            EndOwned(_owner.Written, _pending.Hash(entry), session);
        }
        bool isComplete = Meter.Total - began <= maxWork;
        if (isComplete)
            _pending.Commit(sequence);
        else
            _pending.Rollback();
        return isComplete;
    }

    public void ReleasePending(long sequence) => _pending.Release(sequence);

    public void ResetPending() => _pending.Clear();

    /// <summary>Only a leader may refuse. Without one, every member prepares the request and must get the same result.</summary>
    private bool IsRefusedForDisk(in Requester requester, TreeOp op, int bytes) =>
        bytes > Kernel.Limits.MaxFullDiskWriteBytes
        && requester.Sweep.HasLeader
        && op is not (TreeOp.Delete or TreeOp.DeleteContainer)
        && HasDiskSpace?.Invoke() == false;

    private int PrepareAlone(TreeOp op, in Requester requester, ref ByteReader r, ByteWriter transaction)
    {
        if (op == TreeOp.SetAcl)
            return PrepareSetAcl(requester, ref r, transaction);
        var sub = SubRequest.Read(op, ref r);
        if (!r.Ok || !r.AtEnd)
            return TreeError.Marshalling;
        return op switch
        {
            TreeOp.Check => TreeError.Marshalling,
            TreeOp.DeleteContainer => PrepareDeleteContainer(requester, sub.Path, transaction),
            _ => PrepareSub(requester, sub, transaction),
        };
    }

    /// <summary>Decodes a multi before preparing it, because one malformed part fails it with -5 (zookeeper.md §1.5).</summary>
    private int PrepareMulti(in Requester requester, ref ByteReader r, ByteWriter transaction)
    {
        int count = r.Count(9);
        if (count > TreeRequests.MaxMultiOps)
            return TreeError.Marshalling;
        var scan = r;
        for (int i = 0; i < count; i++)
        {
            var sub = SubRequest.Read((TreeOp)scan.Byte(), ref scan);
            if (scan.Failed || sub.Op == TreeOp.DeleteContainer || (sub.IsCreate && sub.Flags is < 0 or > 6))
                return TreeError.Marshalling;
        }
        if (!scan.Ok || !scan.AtEnd)
            return TreeError.Marshalling;

        int start = transaction.Length;
        int failed = -1;
        int error = 0;
        var again = r;
        TreeTransactions.Multi(transaction, count);
        for (int i = 0; i < count && failed < 0; i++)
        {
            error = PrepareSub(requester, SubRequest.Read((TreeOp)again.Byte(), ref again), transaction);
            if (error != 0)
                failed = i;
            else if (transaction.Length - start > requester.MaxBytes)
                return TreeError.Marshalling;
        }
        if (failed < 0)
            return 0;

        _pending.Rollback();
        transaction.Length = start;
        TreeTransactions.FailedMulti(transaction, count);
        for (int i = 0; i < count; i++)
        {
            var sub = SubRequest.Read((TreeOp)r.Byte(), ref r);
            transaction.Byte((byte)sub.Op);
            transaction.Int32(
                i < failed ? 0
                : i == failed ? error
                : TreeError.RuntimeInconsistency
            );
        }
        return 0;
    }

    private int PrepareSub(in Requester requester, in SubRequest sub, ByteWriter transaction) =>
        sub.Op switch
        {
            TreeOp.Delete => PrepareDelete(requester, sub.Path, sub.Version, transaction),
            TreeOp.SetData => PrepareSetData(requester, sub, transaction),
            TreeOp.Check => PrepareCheck(requester, sub, transaction),
            _ => PrepareCreate(requester, sub, transaction),
        };

    private int PrepareCreate(in Requester requester, in SubRequest sub, ByteWriter transaction)
    {
        int error = ValidateMode(sub, requester.Session, out long owner);
        if (error != 0)
            return error;
        if (sub.Path.IndexOf((byte)'/') < 0 || sub.Path.IndexOf((byte)0) >= 0)
            return TreeError.BadArguments;
        if (!Normalize(sub.Acl, requester))
            return TreeError.InvalidAcl;
        var parentPath = TreePaths.Parent(sub.Path);
        if (!TryLookUp(parentPath, out ulong parentHash, out var parent))
            return TreeError.NoNode;
        if (!Allows(parent.Access, TreePerms.Create, requester))
            return TreeError.NoAuth;

        var path = sub.IsSequential ? WithSuffix(sub.Path, parent.Cversion) : sub.Path;
        if (!TreePaths.IsValid(path))
            return TreeError.BadArguments;
        if (TryLookUp(path, out ulong hash, out var node))
            return TreeError.NodeExists;
        if (NodeOwner.IsSession(parent.Owner))
            return TreeError.NoChildrenForEphemerals;
        error = _quotaChecker.Check(path, 1, sub.Data.Length, requester.TimeMillis);
        if (error != 0)
            return error;

        // The stored counter saturates (zookeeper.md §2.2).
        var changed = parent;
        if (changed.Cversion < int.MaxValue)
            changed.Cversion++;
        changed.Children++;
        _pending.Change(parentHash, TreePaths.IsRoot(parentPath) ? "/"u8 : parentPath, parent, changed);
        int access = _access.Intern(_acl.Written);
        var born = new PendingNodeState
        {
            Exists = true,
            Access = access,
            Owner = owner,
            Mtime = requester.TimeMillis,
            DataLength = sub.Data.Length,
        };
        _pending.Change(hash, path, node, born);
        _access.Release(access);
        TreeTransactions.Create(transaction, sub.Op, path, sub.Data, sub.DataIsNull, _acl.Written, owner, changed.Cversion);
        return 0;
    }

    private bool Normalize(ReadOnlySpan<byte> requested, in Requester requester)
    {
        _acl.Clear();
        bool isValid = AccessRules.Normalize(
            requested,
            requester.Identities,
            requester.Source,
            _options,
            requester.MaxBytes,
            _acl,
            _aclEntries
        );
        Meter.Spend(AccessWorkPerByte * (long)(requested.Length + _acl.Length));
        return isValid;
    }

    private bool Allows(int access, int perms, in Requester requester)
    {
        ref readonly var list = ref _access[access];
        if (AllowsEveryone(list, perms))
            return true;
        if (!_isRequesterLoaded)
            Load(_requester, requester.Identities, int.MaxValue, requester.Source);
        _isRequesterLoaded = true;
        return (_requester.PermsIn(list, requester.Identities, Meter) & perms) != 0;
    }

    /// <summary>
    /// Validates flags and TTL, before all else. createTTL without TTL flags would crash ZooKeeper when applied; here it fails with -8
    /// (zookeeper.md §1.4, Poison).
    /// </summary>
    private int ValidateMode(in SubRequest sub, long session, out long owner)
    {
        owner = NodeOwner.None;
        if (sub.Flags is < 0 or > 6)
            return TreeError.BadArguments;
        bool ttlMode = sub.Flags >= 5;
        bool asksForTtl = ttlMode || (_options.Rules == TreeOptions.FirstRules && sub.Op == TreeOp.CreateTtl);
        if (asksForTtl && !_options.ExtendedTypes)
            return TreeError.Unimplemented;
        if (ttlMode != (sub.Op == TreeOp.CreateTtl))
            return TreeError.BadArguments;
        if (ttlMode)
        {
            if (sub.Ttl is <= 0 or > NodeOwner.MaxTtl)
                return TreeError.BadArguments;
            owner = NodeOwner.OfTtl(sub.Ttl);
        }
        else if (sub.Op == TreeOp.CreateContainer)
            owner = NodeOwner.Container;
        else if (sub.Flags is 1 or 3)
        {
            // An ephemeral node without a session would never be deleted.
            owner = NodeOwner.OfSession(session);
            if (!NodeOwner.IsSession(owner))
                return TreeError.BadArguments;
        }
        return 0;
    }

    private int PrepareDelete(in Requester requester, ReadOnlySpan<byte> path, int version, ByteWriter transaction)
    {
        if (path.IndexOf((byte)'/') < 0 || path.IndexOf((byte)0) >= 0 || TreePaths.IsSpecial(path))
            return TreeError.BadArguments;
        if (!TryLookUp(TreePaths.Parent(path), out _, out var parent))
            return TreeError.NoNode;
        if (!Allows(parent.Access, TreePerms.Delete, requester))
            return TreeError.NoAuth;
        if (!TryLookUp(path, out ulong hash, out var node))
            return TreeError.NoNode;
        if (version != -1 && version != node.Version)
            return TreeError.BadVersion;
        if (node.Children > 0)
            return TreeError.NotEmpty;
        PrepareRemoval(path, hash, node);
        TreeTransactions.Delete(transaction, TreeOp.Delete, path);
        return 0;
    }

    /// <summary>Prepares a deletion by the sweep. The node must still be due, because it may have been recreated.</summary>
    private int PrepareDeleteContainer(in Requester requester, ReadOnlySpan<byte> path, ByteWriter transaction)
    {
        if (requester.Session != 0)
            return TreeError.BadArguments;
        if (!TryLookUp(path, out ulong hash, out var node))
            return TreeError.NoNode;
        if (node.Children > 0)
            return TreeError.NotEmpty;
        if (_options.TimeToLiveOf(node.Owner, node.Cversion) is not { } ttl)
            return TreeError.BadVersion;
        // A leader has measured the applied node's age in this step. Otherwise the request may be older than the last change.
        if (
            ttl > 0
            && (
                requester.Sweep.HasLeader ? _pending.TryGet(hash, path, out _)
                : requester.Sweep.SweptZxid is null ? requester.TimeMillis - node.Mtime <= ttl
                : requester.Sweep.IsOutdated(Stat(Find(hash, path)))
            )
        )
            return TreeError.BadVersion;
        PrepareRemoval(path, hash, node);
        TreeTransactions.Delete(transaction, TreeOp.DeleteContainer, path);
        return 0;
    }

    private int PrepareSetData(in Requester requester, in SubRequest sub, ByteWriter transaction)
    {
        int error = LookUpAuthorized(requester, sub.Path, TreePerms.Write, out ulong hash, out var node);
        if (error != 0)
            return error;
        error = _quotaChecker.Check(sub.Path, 0, sub.Data.Length - node.DataLength, requester.TimeMillis);
        if (error != 0)
            return error;
        if (sub.Version != -1 && sub.Version != node.Version)
            return TreeError.BadVersion;
        var changed = node;
        changed.DataLength = sub.Data.Length;
        changed.Version = NextVersion(node.Version);
        changed.Mtime = requester.TimeMillis;
        _pending.Change(hash, sub.Path, node, changed);
        TreeTransactions.SetData(transaction, sub.Path, sub.Data, sub.DataIsNull, changed.Version);
        return 0;
    }

    private int PrepareCheck(in Requester requester, in SubRequest sub, ByteWriter transaction)
    {
        int error = LookUpAuthorized(requester, sub.Path, TreePerms.Read, out _, out var node);
        if (error != 0)
            return error;
        if (sub.Version != -1 && sub.Version != node.Version)
            return TreeError.BadVersion;
        TreeTransactions.Check(transaction);
        return 0;
    }

    private int PrepareSetAcl(in Requester requester, ref ByteReader r, ByteWriter transaction)
    {
        var path = r.Sized();
        var acl = SubRequest.ReadAcl(ref r);
        int version = r.Int32();
        if (!r.Ok || !r.AtEnd)
            return TreeError.Marshalling;
        if (!TreePaths.IsValid(path))
            return TreeError.BadArguments;
        if (!Normalize(acl, requester))
            return TreeError.InvalidAcl;
        int error = LookUpAuthorized(requester, path, TreePerms.Admin, out ulong hash, out var node);
        if (error == TreeError.NoAuth && MayRepairAcl(requester, path, node))
            error = 0;
        if (error != 0)
            return error;
        if (version != -1 && version != node.Aversion)
            return TreeError.BadVersion;
        var changed = node;
        changed.Aversion = NextVersion(node.Aversion);
        changed.Access = _access.Intern(_acl.Written);
        _pending.Change(hash, path, node, changed);
        _access.Release(changed.Access);
        TreeTransactions.SetAcl(transaction, path, _acl.Written, changed.Aversion);
        return 0;
    }

    /// <summary>
    /// Checks whether the caller may replace a list that no client can satisfy, as the first release accepted. Normally <c>super</c> does
    /// that. Byzantine groups have no <c>super</c>, so the administrator of the nearest ancestor with a satisfiable list may.
    /// </summary>
    private bool MayRepairAcl(in Requester requester, ReadOnlySpan<byte> path, PendingNodeState node)
    {
        if (!_options.IsByzantine || _options.Rules == TreeOptions.FirstRules)
            return false;
        while (!TreePaths.IsRoot(path) && AccessRules.HasNoUsableAdmin(_access.BytesOf(node.Access), requester.Source, _options.Schemes))
        {
            path = TreePaths.Parent(path);
            if (!TryLookUp(path, out _, out node))
                return false;
            if (Allows(node.Access, TreePerms.Admin, requester))
                return true;
        }
        return false;
    }

    /// <summary>Checks the path, the node's existence and the permission, in that order.</summary>
    private int LookUpAuthorized(in Requester requester, ReadOnlySpan<byte> path, int perms, out ulong hash, out PendingNodeState node)
    {
        hash = 0;
        node = default;
        if (!TreePaths.IsValid(path))
            return TreeError.BadArguments;
        if (!TryLookUp(path, out hash, out node))
            return TreeError.NoNode;
        return Allows(node.Access, perms, requester) ? 0 : TreeError.NoAuth;
    }

    /// <summary>Finds a node's state after all pending changes.</summary>
    private bool TryLookUp(ReadOnlySpan<byte> path, out ulong hash, out PendingNodeState facts)
    {
        facts = default;
        if (!TreePaths.TryHash(path, out hash))
            return false;
        if (path.IsEmpty)
            path = "/"u8;
        Meter.Spend(Work.Lookup + path.Length);
        if (_pending.TryGet(hash, path, out facts))
            return facts.Exists;
        int node = Find(hash, path);
        if (node == 0)
            return false;
        facts = FactsOf(node);
        return true;
    }

    private PendingNodeState FactsOf(int node)
    {
        ref var row = ref _rows[node];
        var facts = new PendingNodeState
        {
            Exists = true,
            Access = row.Access,
            Mtime = row.Ctime,
            DataLength = row.StoredLength,
        };
        if (row.Side == 0)
            return facts;
        ref var side = ref _sides[row.Side];
        facts.Version = side.Version;
        facts.Cversion = side.Cversion;
        facts.Aversion = side.Aversion;
        facts.Children = side.Children;
        facts.Owner = side.Owner;
        facts.Mtime = side.Mtime;
        return facts;
    }

    private void EndOwned(ReadOnlySpan<byte> path, ulong hash, long session)
    {
        if (TryLookUp(path, out _, out var node) && node.Owner == NodeOwner.OfSession(session))
            PrepareRemoval(path, hash, node);
    }

    /// <summary>Records a pending deletion, and decrements the parent's child count.</summary>
    private void PrepareRemoval(ReadOnlySpan<byte> path, ulong hash, in PendingNodeState node)
    {
        Meter.Spend(Work.Change);
        _pending.Change(hash, path, node, default);
        var parentPath = TreePaths.Parent(path);
        if (parentPath.IsEmpty)
            parentPath = "/"u8;
        TryLookUp(parentPath, out ulong parentHash, out var parent);
        var changed = parent;
        changed.Children--;
        _pending.Change(parentHash, parentPath, parent, changed);
    }

    private ReadOnlySpan<byte> WithSuffix(ReadOnlySpan<byte> path, int number)
    {
        _finalPath.Clear();
        _finalPath.Bytes(path);
        var digits = _finalPath.Take(10);
        for (int i = 9; i >= 0; i--, number /= 10)
            digits[i] = (byte)('0' + number % 10);
        return _finalPath.Written;
    }

    // -1 in a request means any version, so none may be -1.
    private static int NextVersion(int version) => unchecked(version + 1) is var next && next == -1 ? 0 : next;

    /// <summary>The identities, session and limits of the request that is being prepared.</summary>
    private ref struct Requester
    {
        public ReadOnlySpan<byte> Identities;
        public IdentitySource Source;
        public long Session;
        public long TimeMillis;
        public int MaxBytes;
        public SweepCheck Sweep;
    }
}
