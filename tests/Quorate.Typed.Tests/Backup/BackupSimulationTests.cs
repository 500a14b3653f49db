using Quorate.Primitives;
using Quorate.Primitives.Transactions;
using Quorate.Simulation;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Backup;

/// <summary>Adds two backup clients to the simulation of groups, whose bank runs under crashes, partitions and replica moves.</summary>
[Trait("Tier", "Slow")]
public class BackupSimulationTests(Xunit.Abstractions.ITestOutputHelper output)
{
    [Fact]
    public void No_confirmed_backup_contains_part_of_a_transfer()
    {
        int verified = 0,
            voided = 0;
        string[] protocols = ["raft", "zab", "multi-paxos"];
        foreach (ulong seed in (ulong[])[19, 35, 24]) // in many other seeds, faults leave too little time to complete a backup
        {
            var options = new SimOptions
            {
                World = WorldKind.Groups,
                Protocol = protocols[seed % 3],
                FaultMicros = 12_000_000,
            };
            var world = new ServedWorld(seed, options);
            BackupUser[] users = [new(world, seed), new(world, ~seed)];
            world.Run();
            (verified, voided) = (verified + users.Sum(static user => user.Verified), voided + users.Sum(static user => user.Voided));
            output.WriteLine($"up to seed {seed}, {verified} backups with transfers were verified, and {voided} were void");
            if (IsEnough() && !Amounts.Full)
                break;
        }
        Assert.True(IsEnough());

        bool IsEnough() => verified > 5 && voided > 0;
    }

    /// <summary>Copies the bank's partitions from random members, with random pauses and with holds that are often too short.</summary>
    private sealed class BackupUser : ClientTurns
    {
        private readonly ServedWorld _world;
        private readonly List<BackupClient> _links = [];
        private IEnumerator<BackupClient>? _attempt;
        private Prng _random;
        private long _giveUpAt;

        public BackupUser(ServedWorld world, ulong seed)
            : base(world.Fabric, new SimClock(0, 0, world.WallMillis))
        {
            (_world, _random) = (world, new Prng(seed));
            WakeSoon();
        }

        public int Verified { get; private set; }
        public int Voided { get; private set; }

        protected override long Poll(Instant now)
        {
            if (_attempt is null)
            {
                if (!_world.Loaded)
                    return _giveUpAt == 0 ? now.Micros + 50_000 : Instant.Never;
                (_attempt, _giveUpAt) = (Attempt().GetEnumerator(), now.Micros + 400_000);
                _attempt.MoveNext();
            }
            if (_attempt.Current.IsWaiting && now.Micros < _giveUpAt)
                return _giveUpAt;
            if (_random.Chance(0.15))
                PausedUntil = Micros + _random.Between(1_000, 100_000);
            if (_attempt.Current.Code == AnswerCode.Done && _attempt.MoveNext())
                return _giveUpAt;
            foreach (var link in _links.Where(static link => !link.IsClosed))
                link.Connection.Abort();
            _links.Clear();
            _attempt = null;
            return now.Micros + _random.Between(5_000, 50_000);
        }

        private IEnumerable<BackupClient> Attempt()
        {
            for (int i = 0; i < 3; i++)
            {
                _links.Add(new BackupClient(Network.Connect, _world.ClientAddresses[(int)_random.Below(_world.ClientAddresses.Count)]));
                yield return _links[i];
            }
            yield return _links[0].Send(BackupFrame.FreezeRoot, _random.Chance(0.5) ? 1 : 200);
            int[] partitions = [0, .. BankPartitions(_links[0].Fields)];
            for (int i = 1; i < partitions.Length; i++)
                yield return _links[i].Send(BackupFrame.Freeze, 1, partitions[i]);
            yield return _links[0].Send(BackupFrame.Confirm);
            if (!_links[0].Fields.Bool())
            {
                Voided++;
                yield break;
            }
            var states = Array.ConvertAll(partitions, static _ => new PartitionStateMachine());
            for (int i = 0; i < states.Length; i++)
            {
                states[i].BeginRestore();
                do yield return _links[i].Send(BackupFrame.Read, partitions[i]);
                while (!_links[i].RestoreInto(states[i]));
                Check(states[0], states[i], partitions[i]);
            }
            if (Transfers(states[0]) > 0)
                Verified++;
        }

        private static IEnumerable<int> BankPartitions(ByteReader r)
        {
            r.Bytes(4 * sizeof(long) + 1);
            var all = new List<(int Number, string Group)>();
            for (int left = r.Int32(); left > 0; left--)
                all.Add((r.Int32(), r.Text()));
            return all.Where(static p => p.Group == "beside").Take(2).Select(static p => p.Number);
        }

        /// <summary>Every transfer changes all accounts, so an account may lag only by one that is prepared and decided.</summary>
        private static void Check(PartitionStateMachine root, PartitionStateMachine state, int partition)
        {
            var decided = new List<Decided>();
            new UnfinishedDecisions(root.Store).Collect(long.MaxValue, decided);
            Assert.InRange(Transfers(root) - Transfers(state), 0, decided.Count(d => d.Partition == partition && state.IsPrepared(d.Id)));
        }

        private static long Transfers(PartitionStateMachine state) =>
            state.Store.TryGetRow(PrimitiveKind.Map, Bank.Name, [], out var row) ? BitConverter.ToInt64(row.Value[sizeof(long)..]) : 0;
    }
}
