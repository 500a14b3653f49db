using Quorate.Primitives;
using Quorate.Primitives.Locks;
using Quorate.Simulation.Typed;
using Quorate.Simulation.Typed.ReadWrite;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>Verifies that the checker detects each violation for a reader-writer lock.</summary>
public class SharedLockCheckerTests
{
    private static readonly SimWaiterId s_x = new(0x11, 1),
        s_y = new(0x22, 1),
        s_z = new(0x33, 7);
    private readonly LockStats _stats = new();
    private readonly SharedLockChecker _lock;

    public SharedLockCheckerTests() => _lock = new SharedLockChecker(_stats);

    [Fact]
    public void No_writer_is_granted_while_a_reader_holds_the_lock_by_its_own_clock()
    {
        bool reads = true;
        _lock.Granted(new Holding(1, s_x, 5, () => reads) { IsShared = true });
        _lock.Granted(new Holding(2, s_y, 5, () => true) { IsShared = true });
        AssertViolates("LockExclusion", () => _lock.Granted(new Holding(3, s_z, 6, () => true)));
        AssertViolates("LockExclusion", () => Put(6, s_z, token: 6));
        reads = false;
        AssertViolates("LockExclusion", () => _lock.Granted(new Holding(3, s_z, 6, () => true)));
    }

    [Fact]
    public void A_downgraded_writer_excludes_writers_and_admits_readers()
    {
        var writer = new Holding(1, s_x, 5, () => true);
        var reader = writer with { IsShared = true };
        Join(5, s_x, token: 5);
        _lock.Granted(writer);
        AssertViolates("LockExclusion", () => _lock.Granted(new Holding(2, s_y, 6, () => true) { IsShared = true }));
        _lock.Became(writer, reader);
        AssertViolates("AnswersFit", () => _lock.OnShared(reader)); // its entry is still exclusive
        Put(7, s_x, token: 5, isShared: true);
        _lock.OnShared(reader);
        _lock.Granted(new Holding(2, s_y, 7, () => true) { IsShared = true });
        AssertViolates("LockExclusion", () => _lock.Granted(new Holding(3, s_z, 8, () => true)));
        Assert.Equal((1, 1, 1), (_stats.Writes, _stats.Downgrades, _stats.Reads));
    }

    [Fact]
    public void The_lock_has_one_writer_or_only_readers()
    {
        Join(5, s_x, token: 5, isShared: true);
        Join(6, s_y, token: 6, isShared: true);
        Join(7, s_z, token: 7);
        AssertViolates("OneHolder", _lock.CheckEmpty);
    }

    [Fact]
    public void The_next_waiter_is_granted_as_soon_as_it_is_compatible()
    {
        Join(5, s_x, token: 5);
        Join(6, s_y, token: 0, isShared: true);
        Put(7, s_x, token: 5, isShared: true); // the waiting reader is not granted
        AssertViolates("InTurn", _lock.CheckEmpty);
    }

    [Fact]
    public void A_reader_does_not_overtake_a_waiting_writer()
    {
        Join(5, s_x, token: 5, isShared: true);
        Join(6, s_y, token: 0);
        Join(7, s_z, token: 7, isShared: true);
        AssertViolates("InTurn", _lock.CheckEmpty);
    }

    [Fact]
    public void An_entry_keeps_its_token_and_is_never_upgraded()
    {
        Join(5, s_x, token: 5);
        AssertViolates("FencingGrows", () => Put(6, s_x, token: 6, isShared: true));
        Put(7, s_x, token: 5, isShared: true);
        AssertViolates("OneHolder", () => Put(8, s_x, token: 5));
        AssertViolates("FencingGrows", () => Join(9, s_y, token: 3, isShared: true));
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

    private static void AssertViolates(string invariant, Action act) =>
        Assert.Equal(invariant, Assert.Throws<BreachException>(act).Promise);
}
