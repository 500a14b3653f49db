using Quorate.Kernel.Typed;
using Quorate.Runtime.Faces;
using Quorate.Runtime.Membership;

namespace Quorate.Runtime.Groups;

/// <summary>
/// This member as a client of a partition, mostly of the root: so it tells the catalogue what it has done, by the same way as any other
/// change. A session is opened when there is something to say, and closed behind the last answer. What is lost on the way is said again
/// by whoever wanted it: each word may be repeated.
/// </summary>
internal sealed class OwnClient(ISessions sessions, RulesWatch rules)
{
    private const int TimeoutMillis = 10_000;

    /// <summary>So long nothing is said again that was lost.</summary>
    private const long PauseMicros = 250_000;

    /// <summary>So often it is looked whether this member serves again.</summary>
    private const long LookMicros = 25_000;

    private readonly Queue<Word> _words = new();
    private Link? _link;
    private long _notBefore, _said;

    /// <summary>Something is to be said, or its answer is awaited.</summary>
    public bool IsBusy => _words.Count > 0 || _link is { IsOver: false };

    public long NextWake => _words.Count > 0 && _link is not { IsOver: false } ? _notBefore : Instant.Never;

    /// <summary>
    /// The newest word whose answer came: this member has applied it, and so everything that the catalogue knew when it was said.
    /// </summary>
    public long Answered { get; private set; }

    /// <summary>An operation on the catalogue, with its arguments. The number of this word, which may get lost.</summary>
    public long Say(GroupOperation operation, Action<ByteWriter> arguments) =>
        Say(PrimitiveKind.Groups, GroupRow.CatalogueName, (byte)operation, arguments, null);

    /// <param name="operation">On a transaction that spans partitions.</param>
    /// <param name="arguments">Writes them.</param>
    /// <param name="heard">Hears the answer; never, when the word is lost.</param>
    public void Say(TransactionOperation operation, Action<ByteWriter> arguments, Action<AnswerCode>? heard = null) =>
        Say(PrimitiveKind.Transaction, TransactionLog.Name, (byte)operation, arguments, heard);

    private long Say(PrimitiveKind kind, string name, byte operation, Action<ByteWriter> arguments, Action<AnswerCode>? heard)
    {
        var w = new ByteWriter(256);
        w.Byte((byte)kind);
        w.Text(name);
        w.Byte(operation);
        arguments(w);
        _words.Enqueue(new Word(++_said, w.Written.ToArray(), heard));
        return _said;
    }

    private sealed record Word(long Number, byte[] Bytes, Action<AnswerCode>? Heard);

    public void Pump(Instant now)
    {
        if (_words.Count == 0 || _link is { IsOver: false } || now.Micros < _notBefore) return;
        bool isServed = sessions.Serving && sessions.WindowOpen;
        _notBefore = now.Micros + (isServed ? PauseMicros : LookMicros);
        if (!isServed) return;
        _link = new Link(this);
        sessions.Open(_link, TimeoutMillis);
    }

    /// <summary>One session, as the sessions see its connection.</summary>
    private sealed class Link(OwnClient client) : SessionConnection
    {
        private long _number;
        private Word? _asked;

        public bool IsOver { get; private set; }

        public override void OnHandshake(in HandshakeResult result)
        {
            if (result.Verdict == HandshakeVerdict.Attached) GoOn();
            else IsOver = true;
        }

        public override void BeforeApply()
        {
            // It has no reads in front of a write.
        }

        public override void OnApplied(long zxid, ReadOnlySpan<byte> result)
        {
            if (result.IsEmpty) IsOver = true; // it was closed
            else
            {
                client.Answered = _asked!.Number;
                var r = new ByteReader(result);
                r.Int64();
                _asked.Heard?.Invoke((AnswerCode)r.Byte());
                GoOn();
            }
        }

        public override void OnSynced(long token)
        {
            // It asks for none.
        }

        public override void HangUp(string reason) => IsOver = true;

        /// <summary>Says the next word, or closes.</summary>
        private void GoOn()
        {
            if (!client._words.TryDequeue(out var word))
            {
                client.Close(this);
                return;
            }
            _asked = word;
            var w = new ByteWriter(word.Bytes.Length + 24);
            w.Int32(client.Marker);
            w.Int64(++_number);
            w.Int64(_number - 1);
            w.Bytes(word.Bytes);
            client.Write(this, w.Written);
        }
    }

    private int Marker => SpaceRequest.MarkerOf(rules.Level);

    private void Write(Link link, ReadOnlySpan<byte> request) => sessions.Write(link, request);

    private void Close(Link link) => sessions.CloseSession(link);
}
