using Quorate.Primitives;
using Quorate.Simulation.Typed.Queues;
using Quorate.Typed.Tests.Channels;
using Quorate.Typed.Tests.Fuzz;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Backup;

/// <summary>Tests the hold and the frozen replicas of a backup, on three members in simulated time (backup.md §2 to §4).</summary>
public class BackupHoldTests
{
    private const int HoldMillis = 200;

    private readonly FuzzCluster _cluster = SharingClient.Start(3, new FuzzSettings());
    private readonly SharingClient _user;
    private readonly NetworkEndpoint _endpoint;
    private long _decider,
        _sent,
        _decided;

    public BackupHoldTests()
    {
        (_user, _endpoint) = (new SharingClient(_cluster, 1, "m2:2181"), Network.Open("backup:1"));
        _user.UseAll();
        Submit(TransactionOperation.Begin, static _ => { }, (_, _, ref rest) => _decider = rest.Int64());
        Network.Until(() => _decider != 0);
    }

    private InMemoryNetwork Network => _cluster.Network;
    private int Partition => _user.Cores.Keys[1];

    [Fact]
    public void A_hold_delays_only_decisions_and_only_until_it_is_confirmed()
    {
        var backup = Call(Open(1), BackupFrame.FreezeRoot, HoldMillis);
        Decide();
        Increment[] writes = [_user.Increment(0), _user.Increment(Partition)];
        Network.Run(HoldMillis / 4);
        Assert.Equal((0L, 1L, 1L), (_decided, writes[0].Value, writes[1].Value));
        Assert.True(Confirm(backup));
        Network.Until(() => _decided == 1, HoldMillis / 4);
    }

    [Theory]
    [InlineData(HoldMillis)]
    [InlineData(int.MaxValue)]
    public void A_hold_expires_and_a_later_decision_voids_the_attempt(int millis)
    {
        var backup = Call(Open(1), BackupFrame.FreezeRoot, millis);
        Decide();
        Network.Run(Math.Min(millis, BackupWire.MaxHoldMillis) - 50);
        Assert.Equal(0, _decided);
        Network.Until(() => _decided == 1, 100);
        Assert.False(Confirm(backup));
    }

    [Fact]
    public void A_decision_in_flight_is_applied_before_the_root_is_frozen()
    {
        var backup = Open(1);
        for (int round = 0; round < 5; round++)
        {
            backup.Send(BackupFrame.FreezeRoot, HoldMillis);
            for (; backup.IsWaiting; Network.Run(1))
                Decide();
            Network.Run(20);
            Assert.True(Confirm(backup));
            Network.Until(() => _decided == _sent);
        }
    }

    [Fact]
    public void Each_backup_ends_only_its_own_hold_and_closing_ends_it_too()
    {
        var (first, second) = (Open(1), Open(3));
        Call(first, BackupFrame.FreezeRoot, BackupWire.MaxHoldMillis);
        Call(second, BackupFrame.FreezeRoot, BackupWire.MaxHoldMillis);
        Decide();
        Assert.True(Confirm(first));
        Network.Run(100);
        Assert.Equal(0, _decided);
        second.Connection.Close();
        Network.Until(() => _decided == 1, 100);
    }

    [Fact]
    public void A_replica_that_lags_is_frozen_only_after_it_has_caught_up()
    {
        var lagging = _cluster.Members.First(static m => m.Member.Options.Self.Value != 2 && !m.Member.Groups!.All[0].Sessions.Leading);
        var backup = Open(lagging.Member.Options.Self.Value);
        _cluster.Members.ForEach(other => Network.Hold(lagging.Peers, other.Peers));
        Write(Partition);
        ulong digest = _cluster.Members[1].Member.Groups!.All[0].Sessions.Machine.Digest;
        backup.Send(BackupFrame.Freeze, 1, Partition);
        Network.Run(10);
        _cluster.Members.ForEach(other => Network.Release(lagging.Peers, other.Peers));
        Network.Until(() => !backup.IsWaiting);
        Assert.Equal(digest, Read(backup, Partition).Digest);
    }

    [Fact]
    public void Two_backups_and_a_snapshot_each_keep_their_own_state()
    {
        var member = _cluster.Members[1].Member;
        var frozen = new List<(BackupClient Backup, ulong Digest)>();
        for (int i = 0; i < 2; i++)
        {
            frozen.Add((Call(Open(2), BackupFrame.FreezeRoot, 1), member.Sessions.Machine.Digest));
            Write(0);
        }
        string answer = "";
        member.Host!.AskSnapshot(text => answer = text);
        Network.Until(() => answer.EndsWith("stored", StringComparison.Ordinal));
        Assert.All(frozen, copy => Assert.Equal(copy.Digest, Read(copy.Backup, 0).Digest));
    }

    [Fact]
    public void A_backup_that_keeps_too_many_changed_rows_is_dropped()
    {
        Write(0);
        var backup = Call(Open(2), BackupFrame.FreezeRoot, 1);
        var port = _cluster.Members[1].Backups;
        port.MaxBytes = port.Bytes;
        Assert.True(Confirm(backup));
        Write(0);
        Assert.Equal(0, port.Bytes);
        Assert.Contains("changed before the backup had read it", Call(backup, BackupFrame.Read, 0).Fields.Text());
    }

    [Fact]
    public void A_silent_client_is_disconnected_and_its_state_is_released()
    {
        var backup = Call(Open(1), BackupFrame.FreezeRoot, HoldMillis);
        Network.Run(BackupWire.IdleMillis - 100);
        Assert.False(backup.IsClosed);
        Network.Until(() => backup.IsClosed, 200);
        Assert.Equal(0, _cluster.Members[0].Backups.Bytes);
    }

    [Fact]
    public void Keep_alives_before_after_and_without_requests_keep_the_state()
    {
        var backup = Open(1).Send(BackupFrame.KeepAlive).Send(BackupFrame.FreezeRoot, HoldMillis).Send(BackupFrame.KeepAlive);
        for (int i = 0; i < 2; i++)
        {
            Network.Run(BackupWire.IdleMillis * 2 / 3);
            backup.Send(BackupFrame.KeepAlive);
        }

        Assert.False(backup.IsClosed);
        Assert.True(_cluster.Members[0].Backups.Bytes > 0);
    }

    [Fact]
    public void Invalid_requests_are_refused()
    {
        Assert.Contains("does not serve partition 99", Call(Open(1), BackupFrame.Freeze, 1, 99).Fields.Text());
        Assert.Equal(AnswerCode.Busy, Call(Open(1), BackupFrame.Read, 0).Code);
        Assert.False(Confirm(Open(1)));
        Assert.True(Call(Open(1), BackupFrame.Freeze, 1, 0).IsClosed);
        Assert.True(Call(Open(1), BackupFrame.Freeze, int.MaxValue).IsClosed);
        Assert.True(Call(Open(1), BackupFrame.Complete).IsClosed);
        Assert.True(Call(Open(1), BackupFrame.Complete, -1, -1).IsClosed);
        Assert.True(Call(Open(1), (BackupFrame)99).IsClosed);
        Assert.True(Call(Open(1).Send(BackupFrame.Ping), BackupFrame.Ping).IsClosed);
        for (int i = 0; i < Typed.Backup.BackupFrontend.MaxConnections; i++)
            Assert.Equal(AnswerCode.Done, Open(3).Code);
        Assert.Equal(AnswerCode.Busy, Open(3).Code);
    }

    private BackupClient Open(int member) => Await(new BackupClient(_endpoint.Connect, $"m{member}:2181"));

    private BackupClient Call(BackupClient client, BackupFrame kind, params int[] fields) => Await(client.Send(kind, fields));

    private BackupClient Await(BackupClient client)
    {
        Network.Until(() => !client.IsWaiting);
        return client;
    }

    private bool Confirm(BackupClient client)
    {
        Assert.Equal(AnswerCode.Done, Call(client, BackupFrame.Confirm).Code);
        return client.Fields.Bool();
    }

    private PartitionStateMachine Read(BackupClient client, int partition)
    {
        var machine = new PartitionStateMachine();
        machine.BeginRestore();
        Assert.True(Call(client, BackupFrame.Read, partition).RestoreInto(machine));
        return machine;
    }

    private void Write(int partition)
    {
        var write = _user.Increment(partition);
        Network.Until(() => write.Value > 0);
    }

    private void Decide()
    {
        var id = new TransactionId(_decider, ++_sent);
        Submit(
            TransactionOperation.Decide,
            w =>
            {
                id.Write(w);
                w.Bool(false);
                w.Int32(1);
                w.Int32(Partition);
                w.Int32(0);
            },
            (outcome, code, ref _) => _decided += (outcome, code) == (Outcome.Answered, AnswerCode.Done) ? 1 : 0
        );
    }

    private void Submit(TransactionOperation operation, Action<ByteWriter> arguments, CommandCallback callback) =>
        _user
            .Cores[0]
            .Commands.Submit(new CallbackCommand(PrimitiveKind.Transaction, [.. TransactionLog.Key], (byte)operation, arguments, callback));
}
