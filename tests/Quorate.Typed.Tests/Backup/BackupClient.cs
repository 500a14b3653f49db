using Quorate.Primitives;
using Quorate.Runtime.Sessions;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Backup;

/// <summary>Sends the requests of a backup connection, and keeps the latest response.</summary>
internal sealed class BackupClient : IConnectionOwner
{
    private byte[]? _response;

    public BackupClient(Func<string, IConnectionOwner, Connection> connect, string address) => Connection = connect(address, this);

    public Connection Connection { get; }
    public string User { get; init; } = "";
    public bool IsClosed { get; private set; }
    public bool IsWaiting => _response is null && !IsClosed;
    public AnswerCode? Code => (AnswerCode?)_response?[0];
    public ByteReader Fields => new(_response.AsSpan(1));

    public BackupClient Send(BackupFrame kind, params int[] fields) => Send(kind, w => Array.ForEach(fields, w.Int32));

    /// <summary>Restores the slices of the response to a Read. Returns true if the state is complete.</summary>
    public bool RestoreInto(PartitionStateMachine machine)
    {
        Assert.Equal(AnswerCode.Done, Code);
        var r = Fields;
        for (var slice = r.Sized(); !slice.IsEmpty; slice = r.Sized())
            if (slice is [StateSnapshots.MachineSlice, _, ..])
                Assert.True(machine.RestoreSlice(slice[1..]));
        if (!r.Bool())
            return false;
        Assert.True(machine.EndRestore());
        return true;
    }

    public void OnConnected(Connection connection)
    {
        connection.Output.Bytes(BackupWire.Magic);
        Send(BackupFrame.Hello, w =>
        {
            w.UInt16(BackupWire.Version);
            w.Text(User);
            w.Text(Support.TestUsers.Password);
        });
    }

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        if (TypedFrames.Next(bytes, out _) is not { IsEmpty: false } frame)
            return 0;
        _response = frame.ToArray();
        return 4 + frame.Length;
    }

    public void OnClosed(Connection connection, CloseReason reason) => IsClosed = true;

    private BackupClient Send(BackupFrame kind, Action<ByteWriter> fields)
    {
        _response = null;
        if (IsClosed)
            return this;
        int start = TypedFrames.Begin(Connection.Output, (byte)kind);
        fields(Connection.Output);
        TypedFrames.End(Connection.Output, start);
        Connection.Flush();
        return this;
    }
}
