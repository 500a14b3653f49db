using Quorate.Primitives;
using Quorate.Primitives.Locks;
using Quorate.Simulation.Typed;
using Quorate.Simulation.Typed.ReadWrite;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>Each promise of a read-write lock is seen to break.</summary>
public class SharedLockCheckerTests
{
    private static readonly SimWaiterId s_x = new(0x11, 1),
        s_y = new(0x22, 1),
        s_z = new(0x33, 7);
    private readonly LockStats _sights = new();
    private readonly SharedLockChecker _lock;

    public SharedLockCheckerTests() => _lock = new SharedLockChecker(_sights);

    [Fact]
    public void No_writer_is_let_in_while_somebody_reads_by_its_own_clock()
    {
        bool reads = true;
        _lock.Granted(new Holding(1, s_x, 5, () => reads) { IsShared = true });
        _lock.Granted(new Holding(2, s_y, 5, () => true) { IsShared = true });
        Breaks("LockExclusion", () => _lock.Granted(new Holding(3, s_z, 6, () => true)));
        Breaks("LockExclusion", () => Put(6, s_z, token: 6));
        reads = false;
        Breaks("LockExclusion", () => _lock.Granted(new Holding(3, s_z, 6, () => true)));
    }

    [Fact]
    public void Whoever_became_a_reader_keeps_writers_out_and_lets_readers_in()
    {
        var writer = new Holding(1, s_x, 5, () => true);
        var reader = writer with { IsShared = true };
        Join(5, s_x, token: 5);
        _lock.Granted(writer);
        Breaks("LockExclusion", () => _lock.Granted(new Holding(2, s_y, 6, () => true) { IsShared = true }));
        _lock.Became(writer, reader);
        Breaks("AnswersFit", () => _lock.OnShared(reader)); // its entry still writes
        Put(7, s_x, token: 5, isShared: true);
        _lock.OnShared(reader);
        _lock.Granted(new Holding(2, s_y, 7, () => true) { IsShared = true });
        Breaks("LockExclusion", () => _lock.Granted(new Holding(3, s_z, 8, () => true)));
        Assert.Equal((1, 1, 1), (_sights.Writes, _sights.Downgrades, _sights.Reads));
    }

    [Fact]
    public void One_writes_or_many_read()
    {
        Join(5, s_x, token: 5, isShared: true);
        Join(6, s_y, token: 6, isShared: true);
        Join(7, s_z, token: 7);
        Breaks("OneHolder", _lock.CheckEmpty);
    }

    [Fact]
    public void Nobody_waits_who_is_next_and_fits()
    {
        Join(5, s_x, token: 5);
        Join(6, s_y, token: 0, isShared: true);
        Put(7, s_x, token: 5, isShared: true); // and nobody else is let in
        Breaks("InTurn", _lock.CheckEmpty);
    }

    [Fact]
    public void Nobody_passes_whoever_waits()
    {
        Join(5, s_x, token: 5, isShared: true);
        Join(6, s_y, token: 0);
        Join(7, s_z, token: 7, isShared: true);
        Breaks("InTurn", _lock.CheckEmpty);
    }

    [Fact]
    public void An_entry_keeps_its_token_and_never_writes_again()
    {
        Join(5, s_x, token: 5);
        Breaks("FencingGrows", () => Put(6, s_x, token: 6, isShared: true));
        Put(7, s_x, token: 5, isShared: true);
        Breaks("OneHolder", () => Put(8, s_x, token: 5));
        Breaks("FencingGrows", () => Join(9, s_y, token: 3, isShared: true));
    }

    private void Join(long version, SimWaiterId name, long token, bool isShared = false)
    {
        byte[] place = new byte[WaitQueueKeys.PositionBytes];
        WaitQueueKeys.WritePosition(place, version);
        _lock.Applied(
            new RowChange
            {
                Kind = PrimitiveKind.ReaderWriterLock,
                Key = place,
                Version = version,
                Exists = true,
                Value = KeyOf(name),
            }
        );
        Put(version, name, token, isShared);
    }

    private void Put(long version, SimWaiterId name, long token, bool isShared = false)
    {
        var value = new ByteWriter();
        new WaiterEntry
        {
            Token = token,
            Permits = 1,
            Shared = isShared,
            Session = name.Session,
            Number = name.Number,
        }.Write(value);
        _lock.Applied(
            new RowChange
            {
                Kind = PrimitiveKind.ReaderWriterLock,
                Key = KeyOf(name),
                Version = version,
                Exists = true,
                Value = value.Written,
            }
        );
    }

    private static byte[] KeyOf(SimWaiterId name)
    {
        byte[] key = new byte[WaitQueueKeys.EntryBytes];
        WaitQueueKeys.WriteEntry(key, name.Session, name.Number);
        return key;
    }

    private static void Breaks(string promise, Action act) => Assert.Equal(promise, Assert.Throws<BreachException>(act).Promise);
}
