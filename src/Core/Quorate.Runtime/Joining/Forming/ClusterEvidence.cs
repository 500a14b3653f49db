using Quorate.Runtime.Health;

namespace Quorate.Runtime.Joining;

/// <summary>Decides whether a candidate that sees no member has evidence of a cluster, and must not form another (joining.md §3.1).</summary>
internal sealed class ClusterEvidence(Instance instance)
{
    /// <summary>How long no member of a disposable cluster must have been running before a candidate with onLoss=empty forgets it.</summary>
    private const long ForgetMicros = 30_000_000;

    private long _memberSeenAt = Instant.Never;
    private string? _tlsFailure;

    private InstanceView View => instance.View;

    private JoinSettings Settings => instance.Settings;

    /// <summary>Notes whether a member with a log may be running. Only onLoss=empty depends on that (§3.2).</summary>
    public void Observe(long now)
    {
        static bool MayRun(Contact c) =>
            c
                is { Card.Member.HasLog: true }
                    and ({ State: ContactState.Answers } or { IsDiscovered: true, State: not ContactState.Vacant });
        if (View.Contacts.Any(MayRun))
            _memberSeenAt = now;
        else if (Settings.IsDisposable && now - _memberSeenAt >= ForgetMicros)
            _memberSeenAt = Instant.Never;
    }

    /// <summary>Returns the evidence and the ways forward, or <see langword="null"/> if there is none.</summary>
    public string? FindObjection(long now)
    {
        if (Settings.ReplacesLostCluster)
            return _memberSeenAt == Instant.Never ? null : DescribeReplacement();
        AdoptSighting();
        return (FindSighting() ?? FindUntrusted() ?? FindBackup() ?? FindSilence(now)) is { } evidence
            ? $"no cluster forms, because {evidence}. Otherwise, run `{Settings.RecoveryCommand}` to restore a backup or to begin empty"
            : null;
    }

    private string DescribeReplacement() =>
        "waiting for the members of the existing cluster, which no longer answer. "
        + (
            Settings is { IsDisposable: true, MayForm: true }
                ? "If none of them runs for 30 s, the waiting instances form a new, EMPTY cluster"
                : "If they are lost, restart this instance"
        );

    /// <summary>Takes over another candidate's sighting, but not while a member could still give a better one.</summary>
    private void AdoptSighting()
    {
        if (instance.Clusters.Sighting is { HasLog: true } || !View.HasAskedAll)
            return;
        var reported = View.Answers.Select(static card => card.Sighting).FirstOrDefault(static sighting => sighting is { HasLog: true });
        Mutants.Swap(Mutant.SightingNotPassedOn, ref reported, null);
        if (reported is not null)
            instance.Clusters.Remember(reported);
    }

    private string? FindSighting()
    {
        var sighting = instance.Clusters.Sighting;
        Mutants.Swap(Mutant.CandidateForgetsCluster, ref sighting, null);
        if (sighting is null)
            return null;
        string[] missing =
        [
            .. sighting.Voters.Where(voter => sighting.HasLog || !IsCandidate(voter)).Select(static voter => voter.Address),
        ];
        return sighting.HasLog || 2 * missing.Length > sighting.Voters.Length
            ? $"{ClusterText.NameOf(sighting.Cluster)} may still exist, although none of its members answers. Its voters were at "
                + $"{ListFormat.JoinTruncated(missing, ", ")}. Start them with their data directories, or repair the network"
            : null;
    }

    private bool IsCandidate(ConfiguredMember founder) =>
        founder.Address == Settings.Address
        || founder.Directory == instance.Directory.Directory
        || View.Answers.Any(card => card.Address == founder.Address || card.Directory == founder.Directory);

    /// <summary>
    /// Remembers instances with another secret if they could be a quorum. If all of them answer as candidates after a restart, an
    /// operator has corrected the secrets of a first start.
    /// </summary>
    private void ObserveUntrusted()
    {
        Contact[] found =
        [
            .. View.Contacts.Where(static c => c is { IsUntrusted: true, Source: AddressSource.Fixed or AddressSource.Listed }),
        ];
        if (found.Length > Math.Max(1, Settings.Voters / 2))
        {
            _tlsFailure = found[0].Failure;
            instance.Clusters.SetUntrusted(Array.ConvertAll(found, static c => c.Address));
        }
        else if (
            instance.Clusters.Untrusted is [_, ..] stored
            && Array.TrueForAll(stored, address => View.Find(address)?.Answer is not null)
        )
            instance.Clusters.SetUntrusted([]);
    }

    private string? FindUntrusted()
    {
        if (_tlsFailure is null)
            ObserveUntrusted();
        string[] untrusted = instance.Clusters.Untrusted;
        Mutants.Swap(Mutant.OtherSecretForgotten, ref untrusted, []);
        return untrusted.Length == 0
            ? null
            : $"the instances at {ListFormat.JoinTruncated(untrusted, ", ")} may have had one, but were not trusted "
                + $"({_tlsFailure ?? "they had another secret or certificate authority"}). To join them, keep their secret in the settings "
                + "until all have the new one. If this is a first start, correct the secrets, and then restart this instance";
    }

    private string? FindBackup()
    {
        string backup = View.Discovery?.Backup ?? "";
        if (backup.Length == 0 && View.Discovery?.Notices is [var notice, ..])
            backup =
                $"backupDirectory has the .cluster file of {ClusterText.NameOf(notice.Cluster)}. Start its members, or move that file away";
        Mutants.Swap(Mutant.FormedBesideBackup, ref backup, "");
        return backup.Length == 0 ? null : backup;
    }

    private string? FindSilence(long now)
    {
        Contact[] silent =
        [
            .. View.Contacts.Where(c =>
                c is { State: ContactState.Silent, Source: AddressSource.Fixed or AddressSource.Listed } && c.IsSettled(now)
            ),
        ];
        Mutants.Swap(Mutant.FormedBesideSilentAddress, ref silent, []);
        return silent.Length >= Settings.Voters || Array.Exists(silent, static c => c.Source == AddressSource.Listed)
            ? $"a cluster may be running at {ListFormat.JoinTruncated([.. silent.Select(static c => c.Address)], ", ")}, which cannot be "
                + "reached. Repair the network, or remove unused addresses from DNS and from 'join'"
            : null;
    }
}
