using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>The states of the connection that carries a session.</summary>
internal enum SessionPhase : byte
{
    /// <summary>Waiting for the time of the next connection attempt.</summary>
    Disconnected,
    Dialing,

    /// <summary>Hello was sent.</summary>
    Handshake,
    Serving,

    /// <summary>Bye was sent.</summary>
    Ending,

    /// <summary>The client is closed, and the members have ended its session or cannot be reached.</summary>
    Stopped,
}

/// <summary>
/// The view of the session that requests need: the time, the current connection, and the newest version seen. Only
/// <see cref="ClientCore"/> and <see cref="MemberSession"/> set its properties. All times are monotonic microseconds.
/// </summary>
internal sealed class SessionChannel(ClusterIdentity identity)
{
    /// <summary>Gets or sets the time at which the current turn started.</summary>
    public long Now { get; set; }

    public Connection? Connection { get; set; }
    public SessionPhase Phase { get; set; }

    /// <summary>Gets or sets what the connected member has announced.</summary>
    public TypedFeatures Features { get; set; }

    /// <summary>Gets or sets whether <see cref="ClientCore.Close"/> was called.</summary>
    public bool IsClosed { get; set; }

    /// <summary>Gets or sets the time since which no member has served the client, or <see cref="Instant.Never"/>.</summary>
    public long UnservedSince { get; set; }

    /// <summary>Gets the newest version that the client has seen.</summary>
    public long Zxid { get; private set; }

    /// <summary>Gets a token for the sequence of versions seen so far. Versions of different histories cannot be compared.</summary>
    public object History { get; private set; } = new();

    public bool IsServed => Phase == SessionPhase.Serving;

    /// <summary>Gets the pacing of the connection, or null if its member does not offer it (links.md §4).</summary>
    public PacedFrames? Pacing { get; private set; }

    /// <summary>Gets or sets whether a command is being sent in pieces, and is not submitted yet.</summary>
    public bool IsUploading { get; set; }

    /// <summary>Gets whether the connection accepts more requests.</summary>
    public bool HasCapacity => HasUrgentCapacity && !IsUploading && Pacing is not { HasCapacity: false };

    /// <summary>Gets whether the connection accepts requests that overtake the others.</summary>
    public bool HasUrgentCapacity => Connection!.Unsent < (Pacing is null ? ClientLimits.MaxUnsentBytes : 2 * LinkWindow.MaxBytes);

    public void StartPacing()
    {
        Pacing = new PacedFrames(Connection!, new SpareBuffers());
        Pacing.Enable();
        Connection!.Flush();
    }

    public void StopPacing()
    {
        Pacing?.Close();
        Pacing = null;
        IsUploading = false;
    }

    public void SendPieces()
    {
        if (Pacing?.SendPieces(Now) == true)
            Connection!.Flush();
    }

    public void Observe(long zxid) => Zxid = Math.Max(Zxid, zxid);

    public void ResetHistory()
    {
        Zxid = 0;
        History = new object();
    }

    /// <summary>Determines whether a call depends on the data of a cluster that has been replaced.</summary>
    public bool IsOutdated(Call call) => call.Generation != 0 && call.Generation != identity.Generation;

    /// <summary>Starts a frame. The caller writes the fields and then calls <see cref="Send"/>.</summary>
    public ByteWriter Begin(ClientFrame kind, out int frame)
    {
        var w = Connection!.Output;
        frame = TypedFrames.Begin(w, (byte)kind);
        return w;
    }

    public void Send(ByteWriter w, int frame)
    {
        TypedFrames.End(w, frame);
        Pacing?.Count(w.Length - frame, Now);
        Connection!.Flush();
    }

    /// <summary>Sends a request in pieces if it is too large for the link at the moment. Returns false if it does not need that.</summary>
    public bool TrySendInPieces(ByteWriter w, int frame)
    {
        bool fits = Pacing?.Fits(w.Length - frame, Now) != false;
        Mutants.Swap(Mutant.ClientFramesWhole, ref fits, true);
        if (fits)
            return false;
        TypedFrames.End(w, frame);
        Pacing!.Hold(frame, Now);
        Connection!.Flush();
        return true;
    }

    /// <summary>Cancels a watch or a follow. Both end with their connection, so nothing is sent while no member serves.</summary>
    public void SendUnwatch(long id)
    {
        if (!IsServed)
            return;
        var w = Begin(ClientFrame.Unwatch, out int frame);
        w.Int64(id);
        Send(w, frame);
    }
}
