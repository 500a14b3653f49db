using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Reports the client's presence to the connected member, which distributes it to the cluster.</summary>
internal sealed class PresenceReporter(SessionChannel channel, PendingReads reads, ClientSettings settings)
{
    private uint _connections;

    /// <summary>Gets what the client reports about itself, or null if it reports nothing.</summary>
    public Presence? Current { get; private set; } = settings.Presence;

    public void Update(Presence? presence)
    {
        Current = presence;
        if (channel.IsServed)
            Send();
    }

    public void OnConnected()
    {
        _connections++;
        Send();
    }

    /// <summary>Sends the report. Its reply is ignored, because the report is repeated on every connection.</summary>
    private void Send()
    {
        if (Current is not { } presence)
            return;
        var w = channel.Begin(ClientFrame.Ask, out int frame);
        w.Int64(reads.NextId());
        w.Int64(0); // no minimum version
        w.Bool(false);
        w.Byte((byte)PeerRecord.Kind);
        w.Sized(PeerRecord.RequestName);
        w.Byte((byte)PeerOperation.Say);
        w.UInt64(presence.Id);
        w.UInt32(_connections);
        w.Text(settings.Name);
        w.Text(presence.Version);
        w.Text(presence.Labels);
        w.Byte(presence.Load);
        channel.Send(w, frame);
    }
}
