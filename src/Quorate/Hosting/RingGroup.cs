using System.Globalization;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Protocols.Totem;
using Quorate.Runtime;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Rings;
using Quorate.Storage;

namespace Quorate.Shell;

/// <summary>Runs a member of a Totem ring in this process. The ring delivers messages to its members in a total order.</summary>
/// <remarks>
/// Use this class if the <c>totem</c> setting is <c>agreed</c> or <c>safe</c>. Such a ring has no log and no znode tree, and needs no
/// quorum.
/// </remarks>
/// <param name="options">The member's options.</param>
/// <param name="logger">The logger for the member's events.</param>
public sealed class RingGroup(QuorateOptions options, ILogger logger) : PumpedGroup<RingMember>(options, logger, new RingMember())
{
    // The limit on bytes queued for one listener, and the overhead counted per delivery.
    private const long MaxWaitingBytes = 64 * 1024 * 1024;
    private const long DeliveryBytes = 200;

    internal RingMetrics Metrics => Published as RingMetrics ?? RingMetrics.Empty;

    /// <summary>Sends a message to the ring, and waits until the message is delivered at this member.</summary>
    /// <remarks>
    /// The message has the same position in the delivery order at every member that stays on the same ring as this member.
    /// </remarks>
    /// <exception cref="ArgumentException">The message is too large.</exception>
    /// <exception cref="QuorateException">
    /// The send queue is full, the member stopped, or the call timed out. If the queue was full, the message was not sent. In the other
    /// cases, it may have been sent.
    /// </exception>
    public async Task SendAsync(ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default)
    {
        if (message.Length > Limits.MaxRequestBytes)
            throw new ArgumentException($"A message must not be larger than {Limits.MaxRequestBytes} bytes.", nameof(message));
        var (answered, delivered) = await QueryAsync<bool>(
                (member, answer) => member.Deliveries.Send(message.Span, answer),
                MemberRunner.QueryTimeout,
                cancellationToken
            )
            .ConfigureAwait(false);
        if (!answered)
            throw AdminErrors.Create(ChangeError.Unknown("it is not known whether the message was sent"));
        if (!delivered)
            throw AdminErrors.Create(new ChangeError(ChangeFailure.Busy, "the ring's send queue is full: the message was not sent"));
    }

    /// <summary>Returns the current ring configuration, and then everything that the ring delivers at this member, without gaps.</summary>
    /// <exception cref="QuorateException">The caller reads too slowly, or the member does not respond.</exception>
    public async IAsyncEnumerable<RingDelivery> ListenAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var heard = Channel.CreateUnbounded<RingDelivery>(new UnboundedChannelOptions { SingleReader = true });
        long waiting = 0;
        void Hear(RingDelivery delivery)
        {
            if (Interlocked.Add(ref waiting, delivery.Message.Length + DeliveryBytes) > MaxWaitingBytes)
                heard.Writer.TryComplete(new QuorateException("The listener fell behind and has missed deliveries."));
            else
                heard.Writer.TryWrite(delivery);
        }
        var (begun, _) = await QueryAsync<bool>(
                (member, answer) =>
                {
                    member.Deliveries.Listen(Hear);
                    answer(true);
                },
                MemberRunner.QueryTimeout,
                cancellationToken
            )
            .ConfigureAwait(false);
        if (!begun)
            throw new QuorateException("The member did not respond.");
        _ = Ended.ContinueWith(
            _ => heard.Writer.TryComplete(),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        try
        {
            await foreach (var delivery in heard.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                Interlocked.Add(ref waiting, -delivery.Message.Length - DeliveryBytes);
                yield return delivery;
            }
        }
        finally
        {
            if (!Ended.IsCompleted)
                Post(member => member.Deliveries.Leave(Hear));
        }
    }

    private protected override GroupProtocol Protocol => GroupProtocol.Ring(new TotemOptions { Safe = Options.Totem == "safe" });

    /// <summary>A ring stores nothing.</summary>
    private protected override StorageOptions StorageOf(StorageOptions common) => common with { Level = StorageLevel.Memory };

    private protected override LoopMetrics CollectMetrics(Member member)
    {
        var heard = Kind.Deliveries;
        return new RingMetrics
        {
            Links = MemberLinks.Of(member.Listed, member.Options.Self, member.Mesh, Metrics.Links),
            Members = heard.Ring?.Members.Count ?? 0,
            Messages = heard.Messages,
            Configurations = heard.Configurations,
            Waiting = heard.Waiting,
        };
    }

    private protected override MemberStatus Describe(Member member)
    {
        var heard = Kind.Deliveries;
        var ring = Kind.Deliveries.Ring;
        bool IsOnRing(ReplicaId id) => ring?.Members.Contains(id) == true;
        return StatusOf(member) with
        {
            Protocol = "totem " + Options.Totem,
            Term = ring?.Ring.Number ?? 0,
            Applied = heard.AppliedIndex,
            Cluster = "none",
            Words =
            [
                new("name", ring?.Ring.ToString() ?? "none yet"),
                new("members", ring is null ? "none" : string.Join(' ', ring.Members.Select(m => m.Value))),
                new("messages", heard.Messages.ToString(CultureInfo.InvariantCulture)),
                new("configurations", heard.Configurations.ToString(CultureInfo.InvariantCulture)),
                new("waiting", heard.Waiting.ToString(CultureInfo.InvariantCulture)),
            ],
            Members =
            [
                .. member.Options.Members.Select(m =>
                    m.Id == member.Options.Self
                        ? new MemberView(m.Id.Value, m.Address, IsOnRing(m.Id), true, null, Http)
                        : MemberViews.FromLink(member.Mesh, m.Id, m.Address, IsOnRing(m.Id))
                ),
            ],
        };
    }
}

/// <summary>The metrics snapshot of a ring member.</summary>
internal sealed record RingMetrics : LoopMetrics
{
    public static RingMetrics Empty { get; } = new();

    public int Members { get; init; }
    public long Messages { get; init; }
    public long Configurations { get; init; }
    public int Waiting { get; init; }
}
