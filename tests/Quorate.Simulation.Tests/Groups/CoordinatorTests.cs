using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Leads the client's coordinator through its rare paths, against simulated members (transactions.md §9).</summary>
[Trait("Tier", "Slow")]
public class CoordinatorTests
{
    private static readonly byte[] s_map = "map"u8.ToArray();
    private readonly GroupCluster _cluster = new(3, 1, null);
    private readonly CommitStats _stats = new();
    private readonly ScriptedCaller _caller;
    private readonly ScriptedTransaction _transaction;
    private readonly int[] _partitions;

    public CoordinatorTests()
    {
        _cluster.Form(2, "raft");
        foreach (var client in _cluster.Clients)
            client.Close();
        _partitions = [0, _cluster.Clients[0].Partition, _cluster.Clients[1].Partition];
        _caller = _cluster.NewCaller("coordinator");
        _transaction = new(_caller, _stats);
    }

    [Fact]
    public void A_slow_commit_is_aborted_once_and_then_renewed()
    {
        foreach (var expected in new[] { CommitResult.Busy, CommitResult.Committed })
        {
            var commit = Prepare();
            Run(commit.Wait(_caller.Pause(2_000_000)));
            Complete(commit, expected);
        }
        Assert.NotEqual(0, _stats.Renewals);
    }

    [Fact]
    public void A_commit_whose_answer_was_lost_is_found_and_finished()
    {
        var commit = Prepare();
        Run(ScriptedCaller.Together(commit.RunRound(), LoseAnswer()));
        Assert.Equal(CommitPhase.Asking, commit.Phase);
        Complete(commit, CommitResult.Committed);
        Assert.Equal(1, _stats.RecoveredOutcomes);
    }

    private IEnumerable<Step> LoseAnswer()
    {
        foreach (var member in _cluster.Members)
            _cluster.Fabric.Block(member.Network.Number, _caller.Network.Number);
        yield return _caller.Pause(200_000);
        _caller.CoreOf(0).LoseSession("a simulated fault");
        _caller.PausedUntil = _cluster.Schedule.NowMicros + 8_000_000; // the answer expires with the session
        _cluster.Fabric.Heal();
    }

    private ScriptedCommit Prepare()
    {
        var commit = _transaction.Attempt(_partitions, static (w, _) => MapChange.WriteParts(w, s_map, [new(DataAction.Set, [1], [1])]));
        Run(commit.RunUntil(CommitPhase.Deciding));
        return commit;
    }

    private void Complete(ScriptedCommit commit, CommitResult expected)
    {
        Run(commit.Complete().Concat(ReadAll(expected == CommitResult.Committed ? AnswerCode.Done : AnswerCode.No)));
        Assert.Equal(expected, commit.Result);
    }

    private IEnumerable<Step> ReadAll(AnswerCode expected)
    {
        foreach (int partition in _partitions)
        {
            var read = _caller.Read(partition, s_map, DataOperation.Get, static w => w.Sized([1]));
            yield return read.IsOver;
            Assert.Equal(expected, read.Code);
        }
    }

    private void Run(IEnumerable<Step> script)
    {
        _caller.Run(script);
        _cluster.Until(() => _caller.IsDone, "the script has ended");
    }
}
