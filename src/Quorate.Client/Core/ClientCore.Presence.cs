using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Who is there: the member that serves this client hears what it is, and tells everybody.</summary>
internal sealed partial class ClientCore
{
    private Presence? _presence;
    private uint _connections;

    /// <summary>What this client says of itself; null: nothing.</summary>
    public Presence? Presence
    {
        get => _presence;
        set
        {
            _presence = value;
            if (_stage == Stage.Serving) SayPresence();
        }
    }

    /// <summary>Nobody waits for the answer: with the next connection it is said again.</summary>
    private void SayPresence()
    {
        if (_presence is not { } said) return;
        var w = _connection!.Output;
        int frame = TypedFrames.Begin(w, (byte)ClientFrame.Ask);
        w.Int64(++_id);
        w.Int64(0); // as new as the member has it
        w.Bool(false);
        w.Byte((byte)PeerLine.Kind);
        w.Sized(PeerLine.AskedAs);
        w.Byte((byte)PeerOperation.Say);
        w.UInt64(said.Id);
        w.UInt32(_connections);
        w.Text(_settings.Name);
        w.Text(said.Version);
        w.Text(said.Labels);
        w.Byte(said.Load);
        TypedFrames.End(w, frame);
        _connection.Flush();
    }
}
