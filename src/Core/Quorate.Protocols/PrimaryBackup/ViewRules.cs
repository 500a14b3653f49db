namespace Quorate.Protocols.PrimaryBackup;

/// <summary>The outcome of a request: the resulting view, and the reason if the request was refused.</summary>
internal readonly record struct ViewResult(View View, string? Refusal);

/// <summary>
/// Validates and applies changes to a partition's view. It is a pure function, called in the order of the root's log
/// (primary-backup.md §13). It relies on every in-sync or eligible replica durably holding all committed entries. The refusal texts
/// are replicated and must not change; the client rewords them.
/// </summary>
internal static class ViewRules
{
    public static ViewResult Decide(View now, ViewRequest r) =>
        r.Kind switch
        {
            ViewRequestKind.Register => Register(now, r),
            ViewRequestKind.Admit => Admit(now, r),
            ViewRequestKind.Report => new ViewResult(now, null),
            _ when !NamesCurrentView(now, r) => new ViewResult(now, "another row was decided since"),
            ViewRequestKind.Add => Add(now, r),
            ViewRequestKind.Remove => Remove(now, r),
            ViewRequestKind.Elect => Elect(now, r),
            ViewRequestKind.Resign => Resign(now, r),
            ViewRequestKind.AcceptLoss => AcceptLoss(now, r),
            ViewRequestKind.Dismiss => Dismiss(now, r),
            _ => new ViewResult(now, "unknown kind of request"),
        };

    private static bool NamesCurrentView(View now, ViewRequest r)
    {
        bool isCurrent = r.Term == now.Term && r.Version == now.Version;
        Mutants.Swap(Mutant.ChangeWithoutVersion, ref isCurrent, true, when: r.Kind is ViewRequestKind.Add or ViewRequestKind.Remove);
        Mutants.Swap(Mutant.ElectedByCachedView, ref isCurrent, true, when: r.Kind == ViewRequestKind.Elect);
        return isCurrent;
    }

    /// <summary>Refuses a request and increments the version, so that a delayed duplicate cannot be granted later (§12, race 26).</summary>
    private static ViewResult Refuse(View now, string reason)
    {
        long version = now.Version + 1;
        Mutants.Swap(Mutant.RefusalKeepsVersion, ref version, now.Version);
        return new ViewResult(now with { Version = version }, reason);
    }

    private static ViewResult NextView(View next) => new(next with { Version = next.Version + 1 }, null);

    // ---- Incarnations

    /// <summary>
    /// Registers an incarnation, which stays in sync only if it has everything that the previous one acknowledged (§6.3). A new directory
    /// must name the current version, so that a delayed request from the old directory cannot evict its replacement.
    /// </summary>
    private static ViewResult Register(View now, ViewRequest r)
    {
        var incarnation = r.By;
        var former = now.IncarnationOf(r.By.Id);
        if (former.IsNone)
            return new ViewResult(now, "it has no seat here");
        if (former == incarnation)
            return new ViewResult(now, null);
        bool sameLog = former.Directory == incarnation.Directory;
        if (sameLog && former.Run > incarnation.Run)
            return new ViewResult(now, "a later run of the member is registered");
        bool versioned = r.Version == now.Version;
        Mutants.Swap(Mutant.DirectoryTakenUnversioned, ref versioned, true);
        if (!sameLog && now.Term > 0 && !versioned)
            return new ViewResult(now, "a member with a new directory must name the current view");

        bool keeps = now.Term == 0 || (sameLog && r.Well); // there has never been a primary, so no entry can be missing
        Mutants.Swap(Mutant.UncleanStaysInSync, ref keeps, true);
        var next = now with
        {
            InSync = Replace(now.InSync, former, keeps ? incarnation : default),
            Eligible = Replace(now.Eligible, former, keeps ? incarnation : default),
            Learners = Replace(now.Learners, former, incarnation),
        };
        if (!keeps && Array.IndexOf(next.Learners, incarnation) < 0)
            next = next with { Learners = With(next.Learners, incarnation) };
        if (former == now.Primary)
            next = AfterPrimaryRestarted(next, keeps ? incarnation : default);
        // The root's state was rolled back (primary-backup.md §13), so continue above the reported term.
        if (r.Term > next.Term)
            next = next with { Term = r.Term, Primary = default };
        return NextView(next);
    }

    /// <summary>Gives a restarted primary a new term, because backups may hold entries that it never synced (§12, race 3).</summary>
    private static View AfterPrimaryRestarted(View next, ReplicaIncarnation incarnation)
    {
        if (incarnation.IsNone)
            return next with { Primary = default };
        ulong term = next.Term + 1;
        Mutants.Swap(Mutant.TermKeptOverRestart, ref term, next.Term);
        return next with { Primary = incarnation, Term = term, Released = false };
    }

    private static ViewResult Admit(View now, ViewRequest r)
    {
        if (!now.IncarnationOf(r.Of.Id).IsNone)
            return new ViewResult(now, "the member already has a replica");
        return NextView(now with { Learners = With(now.Learners, r.Of with { Run = 0 }) });
    }

    private static ViewResult Dismiss(View now, ViewRequest r)
    {
        if (r.Of == now.Primary)
            return Refuse(now, "the primary cannot be removed");
        if (now.Primary.IsNone && now.IsInSync(r.Of))
            return Refuse(now, "the replica may be needed as the next primary");
        if (now.IsInSync(r.Of) && now.InSync.Length <= now.MinInSync)
            return Refuse(now, "too few other replicas are in sync");
        if (now.IsEligible(r.Of))
            return Refuse(now, "the replica may be needed, because too few are in sync");
        return NextView(now with { InSync = Without(now.InSync, r.Of), Learners = Without(now.Learners, r.Of) });
    }

    // ---- The in-sync set (§3.3)

    private static ViewResult Add(View now, ViewRequest r)
    {
        if (r.By != now.Primary)
            return Refuse(now, "only the primary changes the in-sync set");
        var incarnation = r.Of;
        Mutants.Swap(Mutant.OldRunJoins, ref incarnation, now.IncarnationOf(r.Of.Id));
        if (now.IsInSync(incarnation))
            return Refuse(now, "the replica is already in sync");
        if (!now.Lists(incarnation))
            return Refuse(now, "this run of the member is not registered"); // race 9
        return NextView(
            Settle(
                now with
                {
                    InSync = With(now.InSync, incarnation),
                    Eligible = Without(now.Eligible, incarnation),
                    Learners = Without(now.Learners, incarnation),
                }
            )
        );
    }

    private static ViewResult Remove(View now, ViewRequest r)
    {
        if (r.By != now.Primary)
            return Refuse(now, "only the primary changes the in-sync set");
        if (r.Of == now.Primary || !now.IsInSync(r.Of))
            return Refuse(now, "the replica is the primary, or is not in sync");
        var left = Without(now.InSync, r.Of);
        // Nothing is committed below MinInSync, so the removed replica misses no writes for as long as that lasts.
        bool lacksNothing = left.Length < now.MinInSync;
        Mutants.Swap(Mutant.RemovedIsEligible, ref lacksNothing, true);
        return NextView(
            lacksNothing
                ? now with
                {
                    InSync = left,
                    Eligible = With(now.Eligible, r.Of),
                }
                : now with
                {
                    InSync = left,
                    Learners = With(now.Learners, r.Of),
                }
        );
    }

    /// <summary>Turns eligible replicas into learners once commits resume, because they may then miss writes (§6.4).</summary>
    private static View Settle(View next)
    {
        bool commits = next.MayCommit;
        Mutants.Swap(Mutant.EligibleKept, ref commits, false);
        if (!commits || next.Eligible.Length == 0)
            return next;
        return next with { Eligible = [], Learners = [.. next.Learners.Concat(next.Eligible).OrderBy(s => s.Id)] };
    }

    // ---- Choosing the primary (§3.4)

    /// <summary>
    /// Replaces a silent primary. If the successor is in sync, the in-sync set is unchanged: a deposed primary that returns soon stays in
    /// it, and otherwise the successor removes it while waiting for the lease to expire.
    /// </summary>
    private static ViewResult Elect(View now, ViewRequest r)
    {
        if (!now.Primary.IsNone && Array.IndexOf(r.Silent, now.Primary) < 0)
            return Refuse(now, "the primary responds");
        if (r.Of.IsNone)
            return Vacate(now, r);
        if (now.IsInSync(r.Of))
        {
            // In asynchronous mode, the previous primary may have acknowledged writes that no other replica has. The first term has none.
            bool mayLose = now.Mode == ReplicationMode.Async && now.Term > 0;
            Mutants.Swap(Mutant.AsyncLossUntold, ref mayLose, false);
            return NextView(
                now with
                {
                    Term = now.Term + 1,
                    Primary = r.Of,
                    Released = false,
                    LossTerm = mayLose ? now.Term + 1 : now.LossTerm,
                }
            );
        }
        if (!now.IsEligible(r.Of))
            return Refuse(now, "the replica may lack committed entries");
        if (!Array.TrueForAll(now.InSync, s => Array.IndexOf(r.Silent, s) >= 0))
            return Refuse(now, "an in-sync replica responds");
        var others = now.InSync.Concat(now.Eligible).Where(s => s != r.Of).OrderBy(s => s.Id);
        return NextView(now with { Term = now.Term + 1, Primary = r.Of, Released = false, InSync = [r.Of], Eligible = [.. others] });
    }

    /// <summary>
    /// Leaves the partition without a primary when every replica that could take over is silent. Only then may an operator choose another
    /// replica (§6.4), and only until one of them returns.
    /// </summary>
    private static ViewResult Vacate(View now, ViewRequest r)
    {
        if (now.Primary.IsNone)
            return Refuse(now, "there is no primary");
        return now.InSync.Concat(now.Eligible).All(s => r.Silent.Contains(s))
            ? NextView(now with { Primary = default })
            : Refuse(now, "a replica that could take over responds");
    }

    /// <summary>Hands over the primary role. The old primary has every entry and stays in sync, but stops answering (§8).</summary>
    private static ViewResult Resign(View now, ViewRequest r)
    {
        if (r.By != now.Primary || r.Of == r.By || !now.IsInSync(r.Of))
            return Refuse(now, "only the primary can transfer leadership, and only to an in-sync backup");
        return NextView(now with { Term = now.Term + 1, Primary = r.Of, Released = true });
    }

    /// <summary>Promotes the replica that an operator chose, losing entries that only others had. It is never automatic (§6.4).</summary>
    private static ViewResult AcceptLoss(View now, ViewRequest r)
    {
        bool isVacant = now.Primary.IsNone;
        Mutants.Swap(Mutant.LossAcceptedBesidePrimary, ref isVacant, true);
        if (!isVacant)
            return Refuse(now, "there is a primary, which has everything");
        if (now.IsInSync(r.Of) || now.IsEligible(r.Of))
            return Refuse(now, "it lacks nothing: it takes over without a loss");
        if (!now.Lists(r.Of) || r.Of.Run == 0)
            return Refuse(now, "this life of it is not registered");
        var others = now.InSync.Concat(now.Eligible).Concat(now.Learners).Where(s => s != r.Of).OrderBy(s => s.Id);
        return NextView(
            now with
            {
                Term = now.Term + 1,
                Primary = r.Of,
                Released = false,
                InSync = [r.Of],
                Eligible = [],
                Learners = [.. others],
                Losses = now.Losses + 1,
                LossTerm = now.Term + 1,
            }
        );
    }

    // ---- Lists

    private static ReplicaIncarnation[] With(ReplicaIncarnation[] list, ReplicaIncarnation incarnation) =>
        [.. list.Append(incarnation).OrderBy(s => s.Id)];

    private static ReplicaIncarnation[] Without(ReplicaIncarnation[] list, ReplicaIncarnation incarnation) =>
        [.. list.Where(s => s != incarnation)];

    /// <summary>Replaces an incarnation in a list, or removes it if the replacement is none.</summary>
    private static ReplicaIncarnation[] Replace(ReplicaIncarnation[] list, ReplicaIncarnation former, ReplicaIncarnation incarnation) =>
        [.. list.Select(s => s == former ? incarnation : s).Where(s => !s.IsNone)];
}
